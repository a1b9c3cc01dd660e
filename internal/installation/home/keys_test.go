package home

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"testudo/internal/installation/layout"
)

func TestOpenKeys(t *testing.T) {
	sparse := func(size int64) func(string) error {
		return func(path string) error { return errors.Join(os.WriteFile(path, nil, 0o600), os.Truncate(path, size)) }
	}
	for name, c := range map[string]struct {
		create func(path string) error
		ok     bool
		want   error // the expected error; nil accepts any error
	}{
		"largest":   {sparse(MaxKeysSize), true, nil},
		"too large": {sparse(MaxKeysSize + 1), false, ErrKeysTooLarge},
		"missing":   {func(string) error { return nil }, false, fs.ErrNotExist},
		"pipe":      {func(path string) error { return syscall.Mkfifo(path, 0o600) }, false, nil},
	} {
		t.Run(name, func(t *testing.T) {
			root, err := os.OpenRoot(t.TempDir())
			if err != nil {
				t.Fatal(err)
			}
			defer root.Close()
			if err := errors.Join(root.Mkdir("etc", 0o700), c.create(filepath.Join(root.Name(), layout.Keys))); err != nil {
				t.Fatal(err)
			}
			f, _, err := OpenKeys(root)
			if err == nil {
				f.Close()
			}
			if (err == nil) != c.ok || c.want != nil && !errors.Is(err, c.want) {
				t.Errorf("got %v", err)
			}
		})
	}
}
