package agentdb

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"testudo/internal/installation/agent"
	"testudo/internal/platform/sqlitedb"
	"testudo/internal/testkit/long"
)

// crashPathEnv names the environment variable that passes the database's path to
// TestCrash's child process.
const crashPathEnv = "AGENTDB_CRASH_PATH"

// writeForever inserts and updates agents from several goroutines, and prints each
// write that the store has acknowledged.
func writeForever(t *testing.T, path string) {
	s := startAt(t, Options{Path: path})
	var mu sync.Mutex
	ack := func(format string, args ...any) {
		mu.Lock()
		defer mu.Unlock()
		if _, err := fmt.Fprintf(os.Stdout, "ack "+format+"\n", args...); err != nil {
			t.Error(err)
		}
	}
	const writers = 4
	highest, _ := s.Select(Selection{After: -1, WithManager: true, Offset: s.Size() - 1})
	first := int(highest[0])/writers + 1
	var all sync.WaitGroup
	for w := range writers {
		all.Go(func() {
			for i := first; ; i++ {
				id := agent.ID(i*writers + w)
				steps := []func(context.Context) error{
					func(ctx context.Context) error {
						return s.InsertAgent(ctx, NewAgent{ID: id, Name: fmt.Sprint("agent-", int(id))})
					},
					func(ctx context.Context) error {
						return s.SetSyncInfo(ctx, fullReport(int(id), int(id), "w1", 1000, agent.Active))
					},
					func(ctx context.Context) error {
						return s.UpdateKeepalive(ctx, id, "active", "syncreq")
					},
					func(ctx context.Context) error {
						return s.UpdateConnectionStatus(ctx, id, "disconnected", "syncreq", 3)
					},
				}
				for step, fn := range steps {
					if err := fn(t.Context()); err != nil {
						t.Error(id, err)
						return
					}
					ack("%d %d", id, step)
				}
				if w == 0 { // one goroutine also keeps flushing the journal
					if err := s.write(t.Context(), false, func(t *tx) error { return t.flushJournalBatch() }); err != nil {
						t.Error(err)
						return
					}
				}
			}
		})
	}
	all.Wait()
}

// TestCrash repeatedly kills a process in the middle of writing. The file must stay
// intact and contain every acknowledged write.
func TestCrash(t *testing.T) {
	if path := os.Getenv(crashPathEnv); path != "" {
		writeForever(t, path)
		return
	}
	bursts := long.Pick(10, 200)
	if testing.Short() {
		bursts = 10
	}
	path := filepath.Join(t.TempDir(), "global.db")
	acked := make(map[agent.ID]int) // each agent's last acknowledged step
	for n := range bursts {
		killAfter(t, path, 1+n*7%40, acked)
		if n%20 == 19 || n == bursts-1 {
			checkAfterCrash(t, path, acked)
		}
	}
}

// killAfter starts a child process and kills it once it has acknowledged the given
// number of writes. It records every acknowledged write in acked.
func killAfter(t *testing.T, path string, acks int, acked map[agent.ID]int) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run", "^TestCrash$")
	cmd.Env = append(os.Environ(), crashPathEnv+"="+path)
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	lines, seen := bufio.NewScanner(out), 0
	for lines.Scan() {
		var id agent.ID
		var step int
		if _, err := fmt.Sscanf(lines.Text(), "ack %d %d", &id, &step); err != nil {
			if !strings.HasPrefix(lines.Text(), "ack") {
				t.Log(lines.Text())
			}
			continue // the last line may be cut off
		}
		acked[id] = step
		seen++
		if seen == acks {
			if err := cmd.Process.Kill(); err != nil {
				t.Fatal(err)
			}
		}
	}
	_ = cmd.Wait() // ignore the error: we killed the process
	if seen < acks {
		t.Fatalf("the writing process ended by itself after %d of %d", seen, acks)
	}
}

func checkAfterCrash(t *testing.T, path string, acked map[agent.ID]int) {
	t.Helper()
	s := startAt(t, Options{Path: path})
	found := ""
	err := s.read(t.Context(), func(c *sqlitedb.Conn) error {
		return sqlitedb.SelectOne(c, "PRAGMA integrity_check", func(st *sqlitedb.Stmt) error {
			found += st.ColumnText(0)
			return nil
		})
	})
	if err != nil || found != "ok" {
		t.Error(found, err)
	}
	for id, step := range acked {
		r, ok := s.roster.get(id)
		want := []agent.Status{agent.NeverConnected, agent.Active, agent.Active, agent.Disconnected}[step]
		// Accept the state of a later step too: the child may have committed that step and
		// been killed before it printed the acknowledgement.
		if !ok || r.status != want && step == 3 || step >= 1 && r.status == agent.NeverConnected ||
			step >= 2 && (r.keepalive <= 1000 || !r.syncreq) {
			t.Fatalf("agent %d was acknowledged as %s: %v %+v", id, want, ok, r)
		}
	}
	checkRoster(t, s)
	if err := s.Close(); err != nil {
		t.Error(err)
	}
}
