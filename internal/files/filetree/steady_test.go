package filetree

import (
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	"testudo/internal/files/manifest"
)

func TestScan_RevisitsWhatTheWatchCouldMiss(t *testing.T) {
	for name, c := range map[string]struct {
		add  func(dir string) error
		want bool
	}{
		"files":            {func(string) error { return nil }, true},
		"a linked file":    {func(dir string) error { return os.Symlink("a.xml", filepath.Join(dir, "link.xml")) }, false},
		"a link to none":   {func(dir string) error { return os.Symlink("none", filepath.Join(dir, "link.xml")) }, false},
		"a FIFO":           {func(dir string) error { return unix.Mkfifo(filepath.Join(dir, "fifo"), 0o660) }, false},
		"an excluded link": {func(dir string) error { return os.Symlink("a.xml", filepath.Join(dir, "link.tmp")) }, true},
	} {
		t.Run(name, func(t *testing.T) {
			home := t.TempDir()
			dir := filepath.Join(home, "etc/rules/deep") // the other synchronised directories don't exist
			if err := os.MkdirAll(dir, 0o770); err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(filepath.Join(dir, "a.xml"), []byte("a"), 0o660); err != nil {
				t.Fatal(err)
			}
			if err := c.add(dir); err != nil {
				t.Fatal(err)
			}
			tree, err := Open(home, Options{Items: manifest.DefaultItems()})
			if err != nil {
				t.Fatal(err)
			}
			defer tree.Close()
			if _, err := tree.Scan(t.Context()); err != nil || len(tree.revisit) == 0 {
				t.Errorf("steady right after the files were made, %v", err)
			}
			if steady := becomesSteady(t, tree); steady != c.want {
				t.Errorf("steady %v, want %v", steady, c.want)
			}
		})
	}
}

// becomesSteady scans repeatedly until all directories and readable files are old
// enough for their timestamps to be trusted. It reports whether the next scan has nothing to
// revisit.
func becomesSteady(t *testing.T, tree *Tree) bool {
	t.Helper()
	for {
		if _, err := tree.Scan(t.Context()); err != nil {
			t.Fatal(err)
		}
		settled := true
		var visit func(d *directory)
		visit = func(d *directory) {
			settled = settled && (len(d.files)+len(d.dirs) == 0 || d.stamp != stamp{})
			for _, sub := range d.dirs {
				visit(sub)
			}
		}
		for _, root := range tree.roots {
			visit(root.dir)
			root.dir.eachFile(func(f *file) { settled = settled && (f.settled || f.entry == nil) })
		}
		if settled {
			return len(tree.revisit) == 0
		}
	}
}
