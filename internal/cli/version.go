package cli

import (
	"fmt"
	"runtime"

	"testudo/internal/installation/config"
	"testudo/internal/platform/buildinfo"
)

// versionCmd prints the version.
type versionCmd struct {
	JSON bool `name:"json" help:"Write JSON."`
}

// versionReport is the JSON output of "testudo version".
type versionReport struct {
	buildinfo.Info
	Protocol string `json:"protocol"` // the version announced to other nodes; etc/testudo.yaml can override it
	Platform string `json:"platform"`
}

// Run prints the version and build information.
func (c *versionCmd) Run(e *env) error {
	r := versionReport{
		Info: buildinfo.Read(), Protocol: config.Default("").Testudo.Version, Platform: runtime.GOOS + "/" + runtime.GOARCH,
	}
	if c.JSON {
		return writeJSON(e.out, r)
	}
	_, err := fmt.Fprintf(e.out, "testudo %s, cluster protocol %s, %s, %s\n", r.Info, r.Protocol, r.Go, r.Platform)
	return err
}
