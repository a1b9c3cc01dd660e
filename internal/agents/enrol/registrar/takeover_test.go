package registrar

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/agents/db/agentrecord"
	"testudo/internal/agents/enrol/enrolment"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/layout"
	"testudo/internal/testkit/ledgertest"
)

// elect starts a term with a new master in a new home directory. The master's database has
// agents with ids from 1 up to the parameter known, all marked as never connected.
func elect(t *testing.T, l *ledgertest.Ledger, known agent.ID, tweaks ...option) *fixture {
	t.Helper()
	db := newFakeDatabase()
	for id := agent.ID(1); id <= known; id++ {
		db.setState(id, enrolment.Existing{Known: true, Status: agent.NeverConnected, AddedAt: ago(24 * time.Hour)})
	}
	return openElected(t, newHome(t), db, l.Elect(), tweaks...)
}

func TestElected_AnEnrolmentIsOneCommit(t *testing.T) {
	var l ledgertest.Ledger
	lease := l.Elect()
	w := openElected(t, newHome(t), newFakeDatabase(), lease)
	before := l.Commits()
	w.enrol(t, line("aa", "G:'web,default'"))
	row, _ := w.db.row(1)
	if n := l.Commits() - before; n != 1 || agentrecord.Groups(lease, 1) != "web,default" || !row.Committed {
		t.Errorf("%d commits, groups %q, row %+v", n, agentrecord.Groups(lease, 1), row)
	}
}

func TestElected_ADeposedMasterSaysToRepeat(t *testing.T) {
	var l ledgertest.Ledger
	w := elect(t, &l, 0)
	w.enrol(t, line("aa"))
	l.Elect()
	const text = "The master has changed; repeat the request"
	for _, request := range []string{line("new"), line("aa"), line("new", "G:'nowhere'")} {
		if got := w.refused(t, request); got != text {
			t.Errorf("%s: %s", request, got)
		}
	}
	for _, message := range []string{
		`{"function":"add","arguments":{"name":"aa","ip":"any"}}`, `{"function":"remove","arguments":{"id":"001"}}`,
		`{"function":"remove","arguments":{"id":"009"}}`, `{"function":"get","arguments":{"id":"009"}}`,
	} {
		if got := w.send(t, message); got != `{"error":9090,"message":"`+text+`"}` {
			t.Errorf("%s: %s", message, got)
		}
	}
}

// The first master commits a key but can't answer. The worker asks the next master, which
// replaces that key.
func TestElected_AWorkerRepeatsItsRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var l ledgertest.Ledger
		lease := l.Elect()
		master := openElected(t, newHome(t), newFakeDatabase(), lease)
		lease.LoseNextAnswer()
		asked := 0
		worker := NewWorker(WorkerConfig{Ask: func(ctx context.Context, _ string, _ []byte) ([]byte, error) {
			asked++
			if asked == 2 {
				master = elect(t, &l, 1)
			}
			return master.AnswerWorker(ctx, "w1", []byte(`{"function":"add","arguments":{"name":"aa","ip":"any"}}`)), nil
		}})
		reg, err := worker.Register(t.Context(), request(t, line("aa")), "192.0.2.7")
		if err != nil || reg.Entry.ID != "002" || master.keys.Len() != 1 {
			t.Errorf("registration %+v, error %v, %d keys", reg, err, master.keys.Len())
		}
	})
}

func TestElected_ProtectsAgentsOfUnknownState(t *testing.T) {
	never := enrolment.Existing{Status: agent.NeverConnected}
	stale := enrolment.Existing{Status: agent.Disconnected, DisconnectedAt: 1}
	impatient := enrolment.Force{Enabled: true, DisconnectedEnabled: true}
	for _, tt := range []struct {
		name, agent string
		state       enrolment.Existing
		force       enrolment.Force
		after       time.Duration // time since the takeover
		replaced    bool
	}{
		{"never seen here", "old", never, enrolment.DefaultForce(), 59 * time.Minute, false},
		{"left this node long ago", "old", stale, enrolment.DefaultForce(), 59 * time.Minute, false},
		{"unseen for disconnected_time", "old", never, enrolment.DefaultForce(), time.Hour, true},
		{"its worker may still report", "old", never, impatient, 0, false},
		{"no worker has reported it", "old", never, impatient, reportTime, true},
		{"the operator forces it", "old", never, replaceAll(), 0, true},
		{"an old unconfirmed key, before the reports", "lost", never, enrolment.DefaultForce(), 0, false},
		{"an old unconfirmed key, after the reports", "lost", never, enrolment.DefaultForce(), reportTime, true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var l ledgertest.Ledger
				first := elect(t, &l, 0)
				first.enrol(t, line("old"))
				first.send(t, addHeld("lost"))
				time.Sleep(2*crashWindow + time.Second) // simulated time
				first.stop()
				next := elect(t, &l, 2, withForce(tt.force))
				tt.state.Known = true
				next.db.setState(1, tt.state)
				time.Sleep(tt.after)
				if _, err := next.Register(t.Context(), request(t, line(tt.agent)), "192.0.2.7"); (err == nil) != tt.replaced {
					t.Errorf("error %v, want replaced = %v", err, tt.replaced)
				}
			})
		})
	}
}

func addHeld(name string) string {
	return string(enrolment.Message{Function: enrolment.FunctionAdd, Arguments: enrolment.Arguments{Name: name, IP: "any", Held: true}}.JSON())
}

func TestElected_ReplacesOnlyKeysThatMayBeUndelivered(t *testing.T) {
	const add = `{"function":"add","arguments":{"name":"aa","ip":"any"}}`
	for _, tt := range []struct {
		name     string
		local    []string // messages on the local socket
		worker   []string // messages from a worker
		before   time.Duration
		replaced bool
	}{
		{name: "added by the operator", local: []string{add}},
		{name: "confirmed", worker: []string{addHeld("aa"), string(confirmation("001").JSON())}},
		{name: "unconfirmed", worker: []string{addHeld("aa")}, before: time.Minute, replaced: true},
		{name: "renewed", worker: []string{addHeld("aa"), `{"function":"confirm","arguments":{"id":"001","held":true}}`}, replaced: true},
		{name: "unconfirmed for too long", worker: []string{addHeld("aa")}, before: holdTime + 2*gaugeInterval},
		{name: "just sent to a 4.7.5 worker", worker: []string{add}, replaced: true},
		{name: "sent to a 4.7.5 worker earlier", worker: []string{add}, before: settleTime},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var l ledgertest.Ledger
				first := elect(t, &l, 0)
				for _, message := range tt.local {
					first.send(t, message)
				}
				for _, message := range tt.worker {
					if answer := string(first.AnswerWorker(t.Context(), "w1", []byte(message))); !strings.HasPrefix(answer, `{"error":0`) {
						t.Fatal(answer)
					}
				}
				time.Sleep(tt.before)      // simulated time
				first.enrol(t, line("bb")) // this commit also clears the "undelivered" marks that are due
				first.stop()
				next := elect(t, &l, 2)
				time.Sleep(reportTime)
				if _, err := next.Register(t.Context(), request(t, line("aa")), "192.0.2.7"); (err == nil) != tt.replaced {
					t.Errorf("error %v, want replaced = %v", err, tt.replaced)
				}
			})
		})
	}
}

func TestElected_AWorkerAsksAsSoonAsItHasAMaster(t *testing.T) {
	for _, tt := range []struct {
		name        string
		serves, end time.Duration // when a master starts answering, and when the request finishes
	}{
		{"a master comes", 1250 * time.Millisecond, 1400 * time.Millisecond},
		{"each connection breaks", time.Hour, 9 * time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			const reconnect = 700 * time.Millisecond
			master, began := newFixture(t), time.Now()
			worker := NewWorker(WorkerConfig{
				NextMaster: func() <-chan struct{} {
					connected := make(chan struct{})
					time.AfterFunc(reconnect-time.Since(began)%reconnect, func() { close(connected) })
					return connected
				},
				Ask: func(ctx context.Context, _ string, _ []byte) ([]byte, error) {
					if time.Since(began) < tt.serves {
						return nil, errDown
					}
					return master.AnswerWorker(ctx, "w1", []byte(addHeld("aa"))), nil
				},
			})
			_, err := worker.Register(t.Context(), request(t, line("aa")), "192.0.2.7")
			if took := time.Since(began); took != tt.end || (err == nil) != (tt.serves < tt.end) {
				t.Errorf("%s: error %v after %v", tt.name, err, took)
			}
		})
	}
}

func TestElected_IgnoresWhatItSavedInAnEarlierTerm(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var l ledgertest.Ledger
		first := elect(t, &l, 0)
		first.enrol(t, line("aa"))
		time.Sleep(2 * crashWindow) // simulated time
		first.enrol(t, line("bb"))
		first.stop()
		saved := map[string]string{
			layout.UnwrittenGroups: `[{"id":"001","groups":["web"]}]`,
			layout.UnconfirmedKeys: `[{"id":"001","since":"` + time.Now().Format(time.RFC3339) + `"}]`,
		}
		for name, text := range saved {
			if err := os.WriteFile(filepath.Join(first.dir, name), []byte(text), heldMode); err != nil {
				t.Fatal(err)
			}
		}
		again := openElected(t, first.dir, first.db, l.Elect())
		time.Sleep(reportTime)
		if row, _ := again.db.row(1); len(row.Groups) > 0 || !strings.HasPrefix(again.refused(t, line("aa")), "Duplicate agent name") {
			t.Errorf("row %+v", row)
		}
		for name := range saved {
			if _, err := again.root.Stat(name); !errors.Is(err, fs.ErrNotExist) {
				t.Errorf("%s: %v", name, err)
			}
		}
	})
}
