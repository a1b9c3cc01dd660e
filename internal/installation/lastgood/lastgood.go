// Package lastgood remembers a node's last good files of settings. It finds the files that were
// emptied since, and gives a node settings to start with
// (docs/reference/configuration.md#last-good-settings).
package lastgood

import (
	"bytes"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/sorted"
	"testudo/internal/platform/statefile"
)

// paths lists the files of settings.
var paths = []string{
	config.ConfPath, config.OptionsPath, config.OwnJSONPath, config.APIConfPath, layout.LocalInternalOptions, layout.Settings, layout.Overrides,
}

// maxBytes is the limit of ossec.conf, the largest of these files.
const maxBytes = 16 << 20

// Covers reports whether a path of the home is a file of settings.
func Covers(name string) bool { return slices.Contains(paths, name) }

// Files maps the paths of the files that config.Load reads to their contents, like
// config.LoadOptions.Files.
type Files map[string][]byte

// Read returns the present contents of cfg's files. It omits unreadable and oversized files; a
// missing file is nil.
func Read(cfg *config.Config) Files {
	files := Files{}
	for _, name := range paths {
		file := locate(cfg, name)
		if info, err := os.Stat(file); err == nil && info.Size() > maxBytes {
			continue
		}
		if content, err := os.ReadFile(file); err == nil || errors.Is(err, fs.ErrNotExist) {
			files[name] = content
		}
	}
	return files
}

// Locations returns the full paths of the files that Read reads.
func Locations(cfg *config.Config) []string {
	full := make([]string, len(paths))
	for i, name := range paths {
		full[i] = locate(cfg, name)
	}
	return full
}

func locate(cfg *config.Config, name string) string {
	if name == config.ConfPath && cfg.ConfFile != "" {
		return cfg.ConfFile
	}
	return filepath.Join(cfg.Home, name)
}

// Equal reports whether both have the same files, with the same contents.
func (f Files) Equal(other Files) bool { return maps.EqualFunc(f, other, bytes.Equal) }

// Changed returns the names of the files that differ in other.
func (f Files) Changed(other Files) []string {
	names := sorted.Keys(f)
	return slices.DeleteFunc(names, func(name string) bool { return bytes.Equal(f[name], other[name]) })
}

// Saved is the content of layout.LastGoodSettings.
type Saved struct {
	Version int `json:"version"`
	// Proven holds the files that were last wholly in force.
	Proven Files `json:"files"`
	// Accepted holds the last valid files that the node has read. They may await a restart.
	Accepted Files `json:"accepted"`
}

var savedFile = statefile.File[Saved]{Name: layout.LastGoodSettings, Mode: 0o600, Version: 1}

// Exists reports whether a node has saved its settings in the home dir.
func Exists(dir string) bool {
	_, err := os.Lstat(filepath.Join(dir, savedFile.Name))
	return err == nil
}

// Load returns the saved files of the home dir. They are nil if none are saved, and after an error.
func Load(dir string) (Saved, error) {
	saved, err := statefile.LoadFrom(dir, savedFile)
	if errors.Is(err, fs.ErrNotExist) {
		return Saved{}, nil
	}
	if saved.Accepted == nil { // Testudo 0.3 wrote the file
		saved.Accepted = maps.Clone(saved.Proven)
	}
	return saved, err
}

// Update lets change edit the saved files of the home dir. It writes them only if they differ afterwards.
func Update(dir string, change func(*Saved)) error {
	old, _ := Load(dir) // an unusable file is replaced
	next := Saved{Version: savedFile.Version, Proven: maps.Clone(old.Proven), Accepted: maps.Clone(old.Accepted)}
	change(&next)
	if next.Proven.Equal(old.Proven) && next.Accepted.Equal(old.Accepted) {
		return nil
	}
	root, err := home.Open(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	return statefile.Save(root, savedFile, next)
}
