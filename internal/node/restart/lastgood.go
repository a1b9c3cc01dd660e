package restart

import (
	"bytes"
	"cmp"
	"errors"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/statefile"
)

// Files maps the paths of the files that config.Load reads to their contents, like
// config.LoadOptions.Files.
type Files map[string][]byte

type lastGood struct {
	Version int   `json:"version"`
	Files   Files `json:"files"`
}

var lastGoodFile = statefile.File[lastGood]{Name: layout.LastGoodSettings, Mode: 0o600, Version: 1}

// Read returns the present contents of cfg's files. It omits unreadable files; a missing file is
// nil.
func Read(cfg *config.Config) Files {
	files := Files{}
	for _, name := range []string{
		config.ConfPath, config.OptionsPath, config.OwnJSONPath, config.APIConfPath, layout.LocalInternalOptions, layout.Settings, layout.Overrides,
	} {
		at := filepath.Join(cfg.Home, name)
		if name == config.ConfPath {
			at = cfg.ConfFile
		}
		if content, err := os.ReadFile(at); err == nil || errors.Is(err, fs.ErrNotExist) {
			files[name] = content
		}
	}
	return files
}

// Equal reports whether both have the same files, with the same contents.
func (f Files) Equal(other Files) bool { return maps.EqualFunc(f, other, bytes.Equal) }

// changed returns the names of the files that differ in other.
func (f Files) changed(other Files) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(f)), func(name string) bool { return bytes.Equal(f[name], other[name]) })
}

// readLastGood returns the saved files, or nil if there are none. It warns about a file that it
// can't use.
func readLastGood(dir string, log *slog.Logger) Files {
	saved, err := lastGoodFile.LoadFrom(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		log.Warn("Can't read the last good settings, so the node can't return to them. It saves them again once it has started.", "error", err)
	}
	return saved.Files
}

func saveLastGood(dir string, files Files) error {
	if old, err := lastGoodFile.LoadFrom(dir); err == nil && len(files.changed(old.Files)) == 0 {
		return nil
	}
	root, err := home.Open(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	return lastGoodFile.Save(root, lastGood{lastGoodFile.Version, files})
}

// LastGood returns the configuration with which the node last ran, for a node that can't start with
// the configuration failed. It returns nil if none is saved, or if the files haven't changed since.
// It changes no file.
func LastGood(failed *config.Config, log *slog.Logger) *config.Config {
	o := failed.ReloadOptions()
	if o.Files = readLastGood(o.Home, log); o.Files == nil || len(Read(failed).changed(o.Files)) == 0 {
		return nil
	}
	o.ConfText = o.Files[config.ConfPath] // also if the node reads another file than etc/ossec.conf
	cfg, problems := config.Load(o)
	if config.HasErrors(problems) {
		return nil
	}
	cfg.Cluster.Key = cmp.Or(failed.Cluster.Key, cfg.Cluster.Key) // it may have been rotated since
	return cfg
}
