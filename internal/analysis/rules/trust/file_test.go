package trust

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/status"
	"testudo/internal/testkit/check"
)

// After each edit, a restarted node has the same addresses as one that has kept running.
func TestFile_KeepsTheLastGoodEntries(t *testing.T) {
	home := t.TempDir()
	path := filepath.Join(home, layout.TrustedList)
	check.Must(t, os.MkdirAll(filepath.Dir(path), 0o750), os.MkdirAll(filepath.Join(home, layout.DatabaseDir), 0o750))
	write := func(text string) func() error {
		return func() error {
			check.Must(t, os.WriteFile(path+".new", []byte(text), 0o640))
			return os.Rename(path+".new", path)
		}
	}
	dangle := func() error {
		check.Must(t, os.Remove(path))
		return os.Symlink("unmounted", path)
	}
	w := &Watcher{File: NewFile(home), Health: status.NewBoard(), Log: check.NewLog().Logger()}
	for _, step := range []struct {
		name     string
		edit     func() error
		want     string
		isBroken bool
	}{
		{"no file", func() error { return nil }, "", false},
		{"too large at once", write(strings.Repeat("#", MaxBytes+1)), "", true},
		{"good", write("192.0.2.1\n192.0.2.2\n"), "192.0.2.1 192.0.2.2", false},
		{"too large", write(strings.Repeat("192.0.2.7\n", MaxBytes/8)), "192.0.2.1 192.0.2.2", true},
		{"a link to nothing", dangle, "192.0.2.1 192.0.2.2", true},
		{"emptied", write(""), "192.0.2.1 192.0.2.2", true},
		{"an error page", write("<html>Bad gateway</html>\n"), "192.0.2.1 192.0.2.2", true},
		{"a typo", write("192.0.2.1\n192.0.2,2\n192.0.2.3\n"), "192.0.2.1 192.0.2.3 192.0.2.2", true},
		{"a removal beside the typo", write("192.0.2,2\n192.0.2.3\n"), "192.0.2.3 192.0.2.2", true},
		{"repaired", write("192.0.2.3\n"), "192.0.2.3", false},
		{"an invalid new line", write("192.0.2.3\noffice\n"), "192.0.2.3", false},
		{"cleared on purpose", write(header + "\n"), "", false},
		{"good again", write("192.0.2.4\n"), "192.0.2.4", false},
		{"deleted", func() error { return os.Remove(path) }, "", false},
	} {
		check.Must(t, step.edit())
		for _, f := range []*File{NewFile(home), w.File} {
			list, err := f.List()
			if list == nil {
				t.Fatalf("%s: no list: %v", step.name, err)
			}
			var got []string
			for _, e := range list.Entries {
				got = append(got, e.Address())
			}
			w.report(list, err)
			if strings.Join(got, " ") != step.want || (len(w.Health.All()) > 0) != step.isBroken {
				t.Errorf("%s: got %q, and the conditions %+v", step.name, got, w.Health.All())
			}
		}
		check.Must(t, w.File.Save())
	}
}
