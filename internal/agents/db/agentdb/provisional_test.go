package agentdb

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"testudo/internal/installation/agent"
)

func asMaster(o *Options) { o.Master = true }

// Enrolment writes a key to client.keys and then calls InsertAgent. That call must
// succeed even if the node has noticed the new key in between and has already added the
// agent with FollowAgents.
func TestInsertAgent_AfterFollowAgents(t *testing.T) {
	s := start(t, asMaster)
	add := func(f func(NewAgent) error, a NewAgent, taken bool) {
		t.Helper()
		err := f(a)
		if broken := new(QueryError); errors.As(err, &broken) != taken || err != nil && !taken {
			t.Errorf("agent %v: %v", a.ID, err)
		}
	}
	follow := func(a NewAgent) error { return s.FollowAgents(t.Context(), []NewAgent{a}) }
	insert := func(a NewAgent) error { return s.InsertAgent(t.Context(), a) }
	a := NewAgent{ID: 1, Name: "web", RegisterIP: ptr("any"), InternalKey: ptr("k1")}
	add(follow, a, false)
	if err := s.UpdateKeepalive(t.Context(), 1, string(agent.Active), syncReq); err != nil {
		t.Fatal(err)
	}
	a.Name, a.DateAdd, a.RegisterIP = "web-01", 1700000000, ptr("10.0.0.0")
	add(insert, a, false)
	add(insert, a, true) // a second insert fails
	want := `[{"id":1,"name":"web-01","register_ip":"10.0.0.0","internal_key":"k1","date_add":1700000000,"connection_status":"active"}]`
	if got := dump(t, s, "SELECT id, name, register_ip, internal_key, date_add, connection_status FROM agent WHERE id = 1"); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	add(follow, NewAgent{ID: 1, Name: "late"}, false) // the agent exists, so nothing changes
	if got := dump(t, s, "SELECT name FROM agent WHERE id = 1"); got != `[{"name":"web-01"}]` {
		t.Errorf("a late FollowAgents changed the row to %s", got)
	}

	add(follow, NewAgent{ID: 2, Name: "db"}, false)
	if err := s.DeleteAgent(t.Context(), 2); err != nil {
		t.Fatal(err)
	}
	add(insert, NewAgent{ID: 2, Name: "db"}, false)
	add(insert, NewAgent{ID: 2, Name: "db"}, true)
	if left := dump(t, s, "SELECT id FROM t_foreseen"); left != "[]" {
		t.Errorf("still provisional: %s", left)
	}
}

// provisionalPathEnv names the environment variable that passes the database's path to
// TestProvisional_Crash's child process.
const provisionalPathEnv = "AGENTDB_PROVISIONAL_PATH"

// If a master is killed between FollowAgents and InsertAgent, InsertAgent must still
// succeed for that agent after the restart, but only once.
func TestProvisional_Crash(t *testing.T) {
	if path := os.Getenv(provisionalPathEnv); path != "" {
		s := startAt(t, Options{Path: path, Master: true})
		for id := agent.ID(1); ; id++ {
			if err := s.FollowAgents(t.Context(), []NewAgent{{ID: id, Name: fmt.Sprint("agent-", int(id))}}); err != nil {
				t.Fatal(err)
			}
			if _, err := fmt.Printf("ack %d\n", id); err != nil {
				t.Fatal(err)
			}
		}
	}
	path := filepath.Join(t.TempDir(), "global.db")
	last := followUntilKilled(t, path, 20)
	s := startAt(t, Options{Path: path, Master: true})
	enrol := func(id agent.ID) error {
		return s.InsertAgent(t.Context(), NewAgent{ID: id, Name: "enrolled", InternalKey: ptr("key")})
	}
	for id := agent.ID(1); id <= last; id++ {
		if err := enrol(id); err != nil {
			t.Errorf("agent %v: %v", id, err)
		}
		if broken := new(QueryError); !errors.As(enrol(id), &broken) {
			t.Errorf("agent %v was enrolled twice", id)
		}
	}
	if left := dump(t, s, "SELECT id FROM t_foreseen WHERE id <= ?1", int64(last)); left != "[]" {
		t.Errorf("still provisional: %s", left)
	}
	checkRoster(t, s)
}

// followUntilKilled starts a child process that calls FollowAgents in a loop, and kills
// it once it has acknowledged the given number of agents. It returns the last
// acknowledged id.
func followUntilKilled(t *testing.T, path string, acks int) (last agent.ID) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run", "^TestProvisional_Crash$")
	cmd.Env = append(os.Environ(), provisionalPathEnv+"="+path)
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	for lines := bufio.NewScanner(out); lines.Scan(); {
		var id agent.ID
		if _, err := fmt.Sscanf(lines.Text(), "ack %d", &id); err != nil || id <= last {
			continue // the last line may be cut off
		}
		if last = id; int(last) == acks {
			if err := cmd.Process.Kill(); err != nil {
				t.Fatal(err)
			}
		}
	}
	_ = cmd.Wait() // ignore the error: we killed the process
	if int(last) < acks {
		t.Fatalf("the process ended by itself after %d of %d", last, acks)
	}
	return last
}

// FollowAgents marks an agent as provisional, which lets one later InsertAgent succeed
// for the same id. Deleting the agent with an SQL statement must remove that mark, or
// the id could be inserted twice.
func TestProvisional_DeletedBySQL(t *testing.T) {
	s := start(t, asMaster, func(o *Options) { o.AllowWrites = true })
	if err := s.FollowAgents(t.Context(), []NewAgent{{ID: 1, Name: "a"}}); err != nil {
		t.Fatal(err)
	}
	if _, err := s.SQL(t.Context(), "DELETE FROM agent WHERE id = 1", true); err != nil {
		t.Fatal(err)
	}
	if err := s.InsertAgent(t.Context(), NewAgent{ID: 1, Name: "a"}); err != nil {
		t.Error(err)
	}
	if broken := new(QueryError); !errors.As(s.InsertAgent(t.Context(), NewAgent{ID: 1, Name: "a"}), &broken) {
		t.Error("it was enrolled twice")
	}
}

// The "provisional" mark that FollowAgents sets ends when the agent is deleted, or after
// provisionalTTL.
func TestProvisional_Expires(t *testing.T) {
	path := filepath.Join(t.TempDir(), "global.db")
	s := startAt(t, Options{Path: path, Master: true})
	for id := range agent.ID(3) {
		if err := s.FollowAgents(t.Context(), []NewAgent{{ID: id + 1, Name: "a"}}); err != nil {
			t.Fatal(err)
		}
	}
	if err := s.DeleteAgent(t.Context(), 3); err != nil {
		t.Fatal(err)
	}
	if got := dump(t, s, "SELECT id FROM t_foreseen"); got != `[{"id":1},{"id":2}]` {
		t.Errorf("provisional: %s", got)
	}
	long := int64(provisionalTTL / time.Second)
	err := s.write(t.Context(), true, func(t *tx) error {
		return t.exec("UPDATE t_foreseen SET since = since - ?1 WHERE id = 1", long)
	})
	if err != nil {
		t.Fatal(err)
	}
	again := func(context.Context) error { return s.reopen(t.Context(), func() error { return nil }) }
	if err := s.runExclusive(t.Context(), again); err != nil {
		t.Fatal(err)
	}
	if broken := new(QueryError); !errors.As(s.InsertAgent(t.Context(), NewAgent{ID: 1, Name: "a"}), &broken) {
		t.Error("an expired agent is still provisional")
	}
	if got := dump(t, s, "SELECT id FROM t_foreseen"); got != `[{"id":2}]` {
		t.Errorf("provisional after a restart: %s", got)
	}
}

// On a master, InsertAgent may complete an agent that FollowAgents has added from
// client.keys. Workers don't enrol agents, so there the same call must fail.
func TestFollowAgent_OnAWorker(t *testing.T) {
	s := start(t)
	if err := s.FollowAgents(t.Context(), []NewAgent{{ID: 1, Name: "web"}}); err != nil {
		t.Fatal(err)
	}
	if broken := new(QueryError); !errors.As(s.InsertAgent(t.Context(), NewAgent{ID: 1, Name: "web"}), &broken) {
		t.Error("a second agent 1 was added")
	}
}

func TestSignals(t *testing.T) {
	s := start(t)
	insert(t, s, 3)
	signalled := func(c <-chan struct{}) bool {
		select {
		case <-c:
			return true
		default:
			return false
		}
	}
	signalled(s.InfoChanged()) // discard the signals from the setup
	signalled(s.GroupsChanged())
	for _, c := range []struct {
		name         string
		change       func() error
		info, groups bool
	}{
		{"a keep-alive to be reported", func() error { return s.UpdateKeepalive(t.Context(), 1, "active", syncReq) }, true, false},
		{"a keep-alive on the master", func() error { return s.UpdateKeepalive(t.Context(), 2, "active", synced) }, false, false},
		{"groups to be sent", func() error {
			return errors.Join(s.InsertGroup(t.Context(), "web"),
				s.SetGroups(t.Context(), GroupChange{Mode: "override", Sync: syncReq, Data: []AgentGroups{{ID: 3, Groups: []string{"web"}}}}))
		}, false, true},
	} {
		if err := c.change(); err != nil {
			t.Fatalf("%s: %v", c.name, err)
		}
		if info, groups := signalled(s.InfoChanged()), signalled(s.GroupsChanged()); info != c.info || groups != c.groups {
			t.Errorf("%s: agents %v, groups %v; want %v, %v", c.name, info, groups, c.info, c.groups)
		}
	}
}
