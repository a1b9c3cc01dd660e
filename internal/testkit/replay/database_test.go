package replay

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/agents/db/inventory"
	"testudo/internal/agents/db/wdb"
)

// newDatabase opens a node's databases with the three agents of the recordings.
func newDatabase(t testing.TB, home string) *wdb.Server {
	t.Helper()
	dir := filepath.Join(home, "queue/db")
	if err := os.MkdirAll(dir, 0o750); err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(context.WithoutCancel(t.Context()))
	global, err := agentdb.Open(ctx, agentdb.Options{Path: filepath.Join(dir, "global.db"), Master: true})
	if err != nil {
		t.Fatal(err)
	}
	files, err := inventory.Open(inventory.Options{Dir: dir, Registered: global.Has})
	if err != nil {
		t.Fatal(err)
	}
	stopped := make(chan error)
	go func() { stopped <- global.Run(ctx) }()
	t.Cleanup(func() {
		stop()
		if err := errors.Join(<-stopped, files.Close(), global.Close()); err != nil {
			t.Error(err)
		}
	})
	server := wdb.NewServer(global, files, wdb.Options{})
	for i, name := range []string{"web-01", "win-02", "db-03"} {
		request := fmt.Sprintf(`global insert-agent {"id":%d,"name":%q,"register_ip":"any","date_add":1}`, i+1, name)
		if answer, err := server.Query(ctx, request); answer != "ok" {
			t.Fatal(answer, err)
		}
	}
	return server
}
