//go:build interop

package interop

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"testudo/internal/installation/agent"
	"testudo/internal/lab/fakeagent"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/keyhistory"
	"testudo/internal/testkit/need"
)

// A Testudo master wipes removed keys in place once client.keys exceeds 16 KiB. Workers of both
// kinds follow that, a compaction, and the changes that they have missed.
func TestEnrolment_LargeFile(t *testing.T) {
	each(t, func(t *testing.T, p plan) {
		s := newEnrolTest(newCluster(t, p))
		s.explain(shutdownErrors()...)
		s.atOnce = true
		keys := s.addMany("first", 300)
		s.verdict()

		s.removeAll(true, keys[0], keys[150], keys[299])
		s.removeAll(false, keys[1])
		s.verdict()
		s.waitInStep()
		for _, w := range s.workers {
			if p.master == ours && !strings.Contains(w.read(keysFile), wipedLine) {
				t.Errorf("%s has no wiped line", w)
			}
			s.accepted(enrolClients()[1], w, enrolRequest{name: "through-" + w.name})
		}
		s.waitInStep()

		for _, w := range s.workers {
			w.stop()
		}
		s.removeAll(true, keys[10:110]...) // more than a quarter, which compacts the file
		s.addMany("second", 20)
		for _, w := range s.workers {
			w.start()
		}
		s.verdict()
		s.verify()
	}, enrolling(mixedUnder(ours)), enrolling(mixedUnder(theirs)))
}

// wazuh-remoted refuses an agent whose line is wiped, and still knows the agents after it.
func TestEnrolment_WipedLinesAtRemoted(t *testing.T) {
	each(t, func(t *testing.T, p plan) {
		c := newCluster(t, p)
		if !c.offers("listener") {
			need.Reference.Skip(t, "the reference has no listener")
		}
		s, w := newEnrolTest(c), c.workers[0]
		keys := s.addMany("agent", 300)
		s.waitEqual()
		s.startListeners("listener", "default")
		w.awaitAdmission(keys[150], true)
		s.removeAll(true, keys[0], keys[150])
		w.awaitAdmission(keys[150], false)
		w.awaitAdmission(keys[1], true)
		w.awaitAdmission(keys[151], true)
		s.waitEqual()
		if !strings.Contains(w.read(keysFile), wipedLine) {
			t.Errorf("%s has no wiped line", w)
		}
		if log := w.read("logs/ossec.log"); strings.Contains(log, "(1401)") { // an invalid line of client.keys
			t.Errorf("%s can't read a key:\n%s", w, log)
		}
	}, enrolling(theirsUnderOurs))
}

// firstAttempt stops a simulated agent after its first attempt to connect.
type firstAttempt struct {
	fakeagent.NopWatcher
	stop     func()
	admitted bool
}

func (f *firstAttempt) Connected(fakeagent.Server, time.Duration) { f.admitted = true; f.stop() }
func (f *firstAttempt) Refused(fakeagent.Server, error)           { f.stop() }

// awaitAdmission waits until the node admits an agent, or refuses it if want is false.
func (n *node) awaitAdmission(e keyhistory.Entry, want bool) {
	t := n.cluster.t
	t.Helper()
	check.Within(t, waitTimeout, func() string {
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		attempt := &firstAttempt{stop: stop}
		a, err := fakeagent.New(fakeagent.Config{
			Key:     agent.Key{Text: e.ID, Name: e.Name, Address: e.Address, Secret: agent.NewSecret(e.Key)},
			Servers: []fakeagent.Server{{Address: fmt.Sprint("127.0.0.1:", n.agentPort)}}, Watcher: attempt,
		})
		if err != nil {
			t.Fatal(err)
		}
		// The node must have refused the id, and not only a second connection of the agent.
		a.Run(ctx)
		if attempt.admitted != want || !want && !strings.Contains(n.read("logs/ossec.log"), "Invalid ID "+e.ID) {
			return fmt.Sprintf("%s admits agent %s: %t", n, e.ID, attempt.admitted)
		}
		return ""
	})
}

// wipedLine is how a wiped line of client.keys begins.
const wipedLine = "#      "

func (s *enrolTest) authSocket() string { return filepath.Join(s.master.home, "queue/sockets/auth") }

// addMany enrols count agents at the master.
func (s *enrolTest) addMany(prefix string, count int) (keys []keyhistory.Entry) {
	s.t.Helper()
	for i := range count {
		keys = append(keys, s.accepted(enrolClients()[0], s.master, enrolRequest{name: fmt.Sprintf("%s-%d", prefix, i)}))
	}
	return keys
}

// removeAll removes agents through the master's socket.
func (s *enrolTest) removeAll(purge bool, keys ...keyhistory.Entry) {
	s.t.Helper()
	for _, key := range keys {
		if r := s.h.RemoveAt(s.t.Context(), s.authSocket(), key.ID, purge); r.Outcome != keyhistory.Done {
			s.t.Errorf("removal of %s: %v", key.ID, r.Outcome)
		}
	}
}
