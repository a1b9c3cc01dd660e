package home

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/fileowner"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/need"
)

// ChownToNode changes the owner of the node's own files, but not of unrelated files or the
// targets of links.
func TestChownToNode(t *testing.T) {
	need.Root.Require(t)
	dir := t.TempDir()
	elsewhere := filepath.Join(t.TempDir(), "shadow")
	write := func(name string) string {
		t.Helper()
		if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, nil, 0o600); err != nil {
			t.Fatal(err)
		}
		return name
	}
	write(elsewhere)
	mine := write(filepath.Join(dir, "queue/db/cluster.db"))
	wal := write(filepath.Join(dir, "queue/db/cluster.db-wal"))
	lock := write(filepath.Join(dir, layout.Lock))
	other := write(filepath.Join(dir, "queue/db/mitre.db"))
	if err := os.Link(elsewhere, filepath.Join(dir, "queue/db/testudo-linked")); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(elsewhere, filepath.Join(dir, "queue/db/testudo-link")); err != nil {
		t.Fatal(err)
	}
	counter := write(filepath.Join(dir, "queue/rids/sender_counter"))
	copied := write(filepath.Join(dir, "queue/db/testudo-released/etc/client.keys"))
	previous := write(filepath.Join(dir, "backup/shared/web/agent.conf"))
	program := write(filepath.Join(dir, "bin/program"))
	if err := os.Symlink("../../../bin", filepath.Join(dir, "queue/db/testudo-released/bin")); err != nil {
		t.Fatal(err)
	}
	root, err := Open(dir)
	check.Must(t, err)
	defer root.Close()
	h := chowner{root: root, to: fileowner.Owner{UID: 4711, GID: 4712}}
	if err := h.giveRows(false); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]uint32{
		mine: 4711, wal: 4711, lock: 4711, counter: 4711, copied: 4711, filepath.Dir(copied): 4711,
		previous: 4711, filepath.Join(dir, "backup/shared"): 4711, filepath.Join(dir, "backup"): 0,
		other: 0, elsewhere: 0, program: 0, filepath.Dir(program): 0,
	} {
		info, err := os.Stat(name)
		if err != nil {
			t.Fatal(err)
		}
		if got := info.Sys().(*syscall.Stat_t).Uid; got != want {
			t.Errorf("%s belongs to %d, want %d", name, got, want)
		}
	}
}
