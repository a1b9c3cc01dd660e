package registrar

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"testudo/internal/agents/enrol/keystore"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/status"
)

// A registration is unconfirmed until its key is known to have reached the agent. A
// master remembers its unconfirmed registrations across a restart.
func TestMaster_HoldsAfterRestart(t *testing.T) {
	bubble(t, func(t *testing.T, w *fixture) {
		w.addUnconfirmed(t, line("web-01"))
		w.enrol(t, line("web-02"))
		w.stop()
		w = openFixture(t, w.dir, w.db, noReplacing)
		w.refused(t, line("web-02"))
		w.enrol(t, line("web-01"))
		w.stop()
		w = openFixture(t, w.dir, w.db, noReplacing)
		w.refused(t, line("web-01"))
		if left, err := os.ReadFile(filepath.Join(w.dir, layout.UnconfirmedKeys)); err == nil {
			t.Errorf("left behind: %s", left)
		}

		w.addUnconfirmed(t, line("web-03"))
		w.stop()
		if err := os.WriteFile(filepath.Join(w.dir, layout.UnconfirmedKeys), []byte(`{"ids":`), 0o600); err != nil {
			t.Fatal(err)
		}
		w = openFixture(t, w.dir, w.db, noReplacing)
		w.refused(t, line("web-03"))
		if !strings.Contains(w.log.String(), "read the list of unconfirmed registrations") {
			t.Error(w.log)
		}
	}, noReplacing)
}

// If the database rows of new agents are still unwritten at shutdown, they are inserted
// after the next start. Their groups must survive too: client.keys doesn't have them,
// so they come from the file at layout.UnwrittenGroups.
func TestMaster_SavesPendingRows(t *testing.T) {
	bubble(t, func(t *testing.T, w *fixture) {
		w.db.setError(errDown)
		w.enrol(t, line("web-01", "G:'web,default'", "IP:'10.0.0.0/8'"))
		w.enrol(t, line("gone", "G:'web'"))
		w.enrol(t, line("without"))
		w.send(t, `{"function":"remove","arguments":{"id":"002"}}`)
		w.stop()
		w.db.setError(nil)
		w = openFixture(t, w.dir, w.db)
		advance(time.Minute)
		row, exists := w.db.row(1)
		if !exists || row.RegisterIP != "10.0.0.0" || agent.GroupsText(row.Groups) != "web,default" || w.db.len() != 1 {
			t.Error(row, exists, w.db.rows)
		}
		w.stop()
		w = openFixture(t, w.dir, newFakeDatabase())
		advance(time.Minute)
		if w.db.len() != 0 || w.rows.hasBacklog() {
			t.Error("the journal was replayed twice")
		}
		w.stop()
		if err := os.WriteFile(filepath.Join(w.dir, layout.UnwrittenGroups), []byte("[{"), 0o600); err != nil {
			t.Fatal(err)
		}
		w = openFixture(t, w.dir, newFakeDatabase())
		if !strings.Contains(w.log.String(), "read the saved groups") {
			t.Error(w.log)
		}
	})
}

// kill stops the master and restores the journal to its state before the shutdown, as
// if the process had been killed.
func (w *fixture) kill(t *testing.T) {
	t.Helper()
	left, err := os.ReadFile(filepath.Join(w.dir, layout.UnwrittenGroups))
	if err != nil {
		t.Fatal(err)
	}
	w.stop()
	if err := os.WriteFile(filepath.Join(w.dir, layout.UnwrittenGroups), left, 0o600); err != nil {
		t.Fatal(err)
	}
}

// Requested groups survive if the master is killed twice while the database is down.
// The last journal entry for an agent wins.
func TestMaster_KilledWithGroupsUnwritten(t *testing.T) {
	bubble(t, func(t *testing.T, w *fixture) {
		w.db.setError(errDown)
		w.enrol(t, line("web-01", "G:'web,default'"))
		for _, groups := range []string{`,"groups":"web"`, ""} {
			w.send(t, `{"function":"add","arguments":{"name":"again","ip":"any","id":"002"`+groups+`}}`)
			w.send(t, `{"function":"remove","arguments":{"id":"002"}}`)
		}
		w.send(t, `{"function":"add","arguments":{"name":"again","ip":"any","id":"002"}}`)
		w.kill(t)
		w = openFixture(t, w.dir, w.db)
		w.enrol(t, line("web-03", "G:'web'"))
		w.kill(t)
		db := newFakeDatabase()
		w = openFixture(t, w.dir, db)
		advance(time.Minute)
		for id, want := range map[agent.ID]string{1: "web,default", 3: "web"} {
			if row, _ := db.row(id); agent.GroupsText(row.Groups) != want {
				t.Errorf("agent %s is in %v, want %s", id, row.Groups, want)
			}
		}
		if row, exists := db.row(2); exists {
			t.Errorf("a removed agent has the groups %v", row.Groups)
		}
		if _, err := os.Stat(filepath.Join(w.dir, layout.UnwrittenGroups)); !errors.Is(err, os.ErrNotExist) {
			t.Errorf("the list stays when all is written: %v", err)
		}
	})
}

// A failed write of client.keys raises a health condition until a write succeeds.
func TestMaster_KeysCannotBeWritten(t *testing.T) {
	w := newFixture(t)
	broken := &brokenKeys{Store: w.keys, err: errors.New("no space left on device")}
	w.cfg.Keys = broken
	if got := w.refused(t, line("web-01")); got != "Internal manager error adding agent: web-01" {
		t.Error(got)
	}
	all := w.health.All()
	if len(all) != 1 || all[0].Severity != status.Critical || !strings.Contains(all[0].Detail, "no space left") {
		t.Error(all)
	}
	if got := w.rows.slotsUsed(); got != 0 {
		t.Errorf("%d queue slots are still in use", got)
	}
	broken.err = keystore.ErrBusy
	w.refused(t, line("web-01"))
	broken.err = nil
	w.enrol(t, line("web-01"))
	if all := w.health.All(); len(all) != 0 || !strings.Contains(w.log.String(), "Writing client.keys works again.") {
		t.Error(all, w.log)
	}
}

// When the ids are exhausted, the health condition doesn't blame the disk.
func TestMaster_NoIDIsLeft(t *testing.T) {
	w := newFixture(t)
	w.send(t, `{"function":"add","arguments":{"name":"last","ip":"any","id":"99999999"}}`)
	w.refused(t, line("web-01"))
	all := w.health.All()
	if len(all) != 1 || !strings.Contains(all[0].Detail, "no ids are left") || strings.Contains(all[0].Remedy, "disk") {
		t.Error(all)
	}
}

type brokenKeys struct {
	*keystore.Store
	err error
}

func (b *brokenKeys) Add(ctx context.Context, a keystore.Addition) (keystore.Entry, error) {
	if b.err != nil {
		return keystore.Entry{}, b.err
	}
	return b.Store.Add(ctx, a)
}

// If the key store reports a conflict on every attempt, the master eventually refuses
// the request.
func TestMaster_EndlessConflicts(t *testing.T) {
	w := newFixture(t)
	broken := &brokenKeys{Store: w.keys, err: &keystore.ConflictError{Err: keystore.ErrDuplicateAddress, Present: keystore.Entry{ID: "007"}}}
	w.cfg.Keys = broken
	if got := w.refused(t, line("web-01", "IP:'10.0.0.7'")); got != "Duplicate IP: 10.0.0.7" {
		t.Error(got)
	}
	broken.err = &keystore.ConflictError{Err: keystore.ErrDuplicateName}
	if got := w.refused(t, line("web-01")); got != "Duplicate agent name: web-01" {
		t.Error(got)
	}
	broken.err = &keystore.ConflictError{Err: keystore.ErrDuplicateID}
	if got := w.send(t, `{"function":"add","arguments":{"name":"a","ip":"any","id":"007"}}`); got != `{"error":9012,"message":"Duplicate ID"}` {
		t.Error(got)
	}
	if got := w.rows.slotsUsed(); got != 0 {
		t.Errorf("%d queue slots are still in use", got)
	}
}

// After a crash, the master assumes that the agents added just before it may not have
// received their keys. It must not assume that of any other agent.
func TestMaster_AfterUncleanStart(t *testing.T) {
	bubble(t, func(t *testing.T, w *fixture) {
		entries := []keystore.Entry{
			{ID: "001", Name: "long-ago", Secret: agent.NewSecret("aaa"), Added: time.Now().Add(-2 * crashWindow)},
			{ID: "002", Name: "just-now", Secret: agent.NewSecret("bbb"), Added: time.Now().Add(-time.Second)},
			{ID: "004", Name: "by hand since", Secret: agent.NewSecret("ddd"), Added: time.Now().Add(2 * clockSlack)},
			{ID: "003", Name: "unknown", Secret: agent.NewSecret("ccc")},
		}
		m := NewMaster(MasterConfig{Keys: crashedKeys{w.keys, entries}, Agents: w.db, Home: w.root})
		for _, e := range entries {
			if is, want := m.holds.find(e) != nil, e.Name == "just-now"; is != want {
				t.Errorf("%s is held: %t", e.Name, is)
			}
		}
	})
}

// At a clean shutdown, the master saves the registrations whose keys may not have
// reached their agents. Every later start restores exactly these until they expire,
// even if the process before it was killed and saved nothing.
func TestMaster_SavesHolds(t *testing.T) {
	bubble(t, func(t *testing.T, w *fixture) {
		lost := w.addUnconfirmed(t, line("web-01"))
		gone := w.addUnconfirmed(t, line("web-02"))
		w.enrol(t, line("web-03"))
		w.saveHolds()
		if _, err := w.keys.Remove(t.Context(), gone.ID, true); err != nil {
			t.Fatal(err)
		}
		for _, test := range []struct {
			after time.Duration
			want  string
		}{{0, lost.ID}, {holdTime / 2, lost.ID}, {holdTime / 2, ""}} {
			time.Sleep(test.after)
			m := NewMaster(MasterConfig{Keys: w.keys, Agents: w.db, Home: w.root})
			var got string
			for _, one := range m.holds.snapshot() {
				got += one.ID
			}
			if got != test.want {
				t.Errorf("held: %q, want %q", got, test.want)
			}
		}
		w.saveHolds()
		if left, err := readHolds(w.root); err != nil || len(left) > 0 {
			t.Error(left, err)
		}
	})
}

type crashedKeys struct {
	*keystore.Store
	entries []keystore.Entry
}

func (u crashedKeys) Unclean() (time.Time, bool) { return time.Now(), true }

func (u crashedKeys) Each(f func(keystore.Entry) bool) {
	for _, e := range u.entries {
		f(e)
	}
}

// hangingUpKeys ends a request's session just before its key is written.
type hangingUpKeys struct {
	*keystore.Store
	hangUp context.CancelCauseFunc
}

func (k hangingUpKeys) Add(ctx context.Context, a keystore.Addition) (keystore.Entry, error) {
	k.hangUp(io.EOF)
	return k.Store.Add(ctx, a)
}

func TestRegister_AnEndedSessionIsNoFailedWrite(t *testing.T) {
	w := newFixture(t)
	ctx, hangUp := context.WithCancelCause(t.Context())
	defer hangUp(nil)
	cfg := w.cfg
	cfg.Metrics = status.NewRegistry("testudo")
	cfg.Keys = hangingUpKeys{w.keys, hangUp}
	_, err := NewMaster(cfg).Register(ctx, request(t, line("web")), "192.0.2.7")
	if err == nil || len(w.health.All()) > 0 || w.log.Count("Can't write") > 0 {
		t.Errorf("error %v, conditions %v, log:\n%s", err, w.health.All(), w.log)
	}
}
