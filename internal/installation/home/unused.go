package home

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"

	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/wazuhversion"
	"testudo/internal/platform/atomicfile"
)

// lostAndFound is the directory that even a freshly formatted file system contains.
const lostAndFound = "lost+found"

// CheckUnused returns an error that wraps ErrNotEmpty if dir holds more than an
// interrupted Init leaves behind. A directory that doesn't exist is unused.
func CheckUnused(dir string) error {
	files, err := Spec{}.files()
	if err != nil {
		return err
	}
	auth := config.Default(dir).Auth
	known := map[string]bool{
		auth.Certificate: true, auth.CertificateKey: true, layout.EnrolPassword: true, wazuhversion.FirstPath: true,
		layout.Overrides: true,
	}
	for _, f := range append(files, examples()...) {
		known[f.path] = f.path != config.ConfPath
	}
	for _, d := range skeleton() {
		known[d.path] = true
	}
	for _, d := range skeleton() {
		entries, err := os.ReadDir(filepath.Join(dir, d.path))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		for _, entry := range entries {
			name := path.Join(d.path, entry.Name())
			isAPI := strings.HasPrefix(name, "api/") // Init writes the API's files, its users included
			if !known[name] && !isAPI && !isShipped(name) && entry.Name() != lostAndFound && !atomicfile.IsTemporary(entry.Name()) {
				return fmt.Errorf("%w: it holds %s", ErrNotEmpty, name)
			}
		}
	}
	return nil
}
