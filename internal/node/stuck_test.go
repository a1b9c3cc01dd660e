package node

import (
	"context"
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"testudo/internal/agents/db/wdb"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/sqlitedb"
	"testudo/internal/testkit/freeport"
)

// get_nodes, get_health, t_why and get_config are answered while writes to the agent
// database are blocked.
func TestHealth_WhileTheDatabaseIsStuck(t *testing.T) {
	t.Parallel()
	port := freeport.New(t)
	c := homeOf(t, "m", config.Master, port)
	run(t, c)
	ask := localClient(t, c)
	file := filepath.Join(c.Home, layout.GlobalDB)
	other, err := sqlitedb.Open(t.Context(), sqlitedb.Options{Path: file, Setup: func(*sqlitedb.Conn) error { return nil }})
	if err != nil {
		t.Fatal(err)
	}
	client := wdb.Dial(filepath.Join(c.Home, layout.DatabaseSocket), wdb.ClientOptions{})
	t.Cleanup(func() { _ = errors.Join(client.Close(), other.Close()) })
	written := make(chan error, 1)
	err = other.Write(t.Context(), func(*sqlitedb.Conn) error { // holds the write lock until it returns
		go func() {
			_, _, err := client.Call(context.Background(), `global insert-agent {"id":1,"name":"a","ip":"any","date_add":1}`)
			written <- err
		}()
		for command, argument := range map[string]string{"get_nodes": "{}", "get_health": "null", "t_why": "m", "get_config": ""} {
			if answer, err := ask(command, argument); err != nil || !strings.Contains(answer, `"m"`) {
				t.Errorf("%s: %q, %v", command, answer, err)
			}
		}
		select {
		case err := <-written:
			t.Errorf("the database is not stuck: %v", err)
		default:
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	if err := <-written; err != nil {
		t.Errorf("once the database is free: %v", err)
	}
}
