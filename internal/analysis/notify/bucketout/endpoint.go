package bucketout

import (
	"cmp"
	"os"
	"strings"

	"testudo/internal/analysis/notify/forward"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/statefile"
)

// endpoint is the server that the node's environment names. Commands may have another environment.
type endpoint struct {
	Version int    `json:"version"`
	URL     string `json:"url"`
}

var endpointFile = statefile.File[endpoint]{Name: layout.BucketStates + "/endpoint.json", Mode: 0o640, Version: 1}

func (s Settings) usesEnvironment() bool {
	return s.Store.Endpoint == "" && !strings.HasPrefix(s.Store.URL, "file:")
}

func endpointOfEnvironment() string {
	return cmp.Or(os.Getenv("AWS_ENDPOINT_URL_S3"), os.Getenv("AWS_ENDPOINT_URL"))
}

func recordedEndpoint(home string) string {
	e, _ := statefile.LoadFrom(home, endpointFile) // zero after an error
	return e.URL
}

func (u *Uploader) recordEndpoint() error {
	current := endpointOfEnvironment()
	if !u.o.usesEnvironment() || current == recordedEndpoint(u.o.Dir) {
		return nil
	}
	if err := atomicfile.MakeDirs(u.o.Home, layout.BucketStates, 0o750); err != nil {
		return err
	}
	return statefile.Save(u.o.Home, endpointFile, endpoint{endpointFile.Version, current})
}

// Inspect implements forward.Mirror. Commands call it, so it goes by the recorded endpoint.
func (u *Uploader) Inspect() (forward.Waiting, error) {
	return CatalogueOf(u.o.Settings, u.folder.Archives).Inspect()
}
