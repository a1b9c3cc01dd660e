package keyhistory

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/agents/enrol/enrolment"
	"testudo/internal/agents/enrol/registrar"
	"testudo/internal/testkit/long"
)

// simAgent is a simulated agent that enrols, and may be removed and enrol again.
type simAgent struct {
	*site
	agent, name, address string
	shared               bool // other agents may ask for the same name or address
	entries              []Entry
}

// attempt sends one request to a random node. The result "has" reports whether the
// agent got a key, and "final" whether it should stop retrying.
func (a *simAgent) attempt() (has, final bool) {
	at := a.below(3)
	node := []string{"m", "w1", "w2"}[at]
	r := a.Ask(Registration{Agent: a.agent, Node: node, Name: a.name, Address: a.address})
	a.tracef("%s asks %s for %s at %s", a.agent, node, a.name, a.address)
	defer func() { a.tracef("%s hears from %s: id %q, refusal %q", a.agent, node, r.Entry.ID, r.Text) }()
	request := enrolment.Request{Name: a.name, Address: a.address}
	var reg *registrar.Registration
	var err error
	lost := false
	if at == 0 {
		lost = a.withMaster(func(p *process) { reg, err = p.Register(p.life, request, "test") })
	} else {
		reg, err = a.workers[at-1].Register(a.t.Context(), request, "test")
	}
	switch refusal, is := errors.AsType[*enrolment.Refusal](err); {
	case lost:
		a.Answer(r, "")
		return false, false
	case is:
		a.Answer(r, "ERROR: "+refusal.Text)
		return false, r.Outcome == Refused && a.shared
	case err != nil:
		a.t.Error(err)
	}
	return a.deliver(r, reg)
}

// deliver passes the answer to the agent, or simulates a failure to do so.
func (a *simAgent) deliver(r *Registration, reg *registrar.Registration) (has, final bool) {
	a.sleepUpTo(50 * time.Millisecond)
	fate := a.below(100)
	switch atMaster := r.Node == "m"; {
	case fate < 7: // the write to the agent failed
		a.Answer(r, "")
		reg.Lost(a.t.Context())
		return false, false
	case fate < 14 && atMaster: // the write succeeded, but the agent had already disconnected
		a.Answer(r, "")
		r.Broken = true
		return false, true
	case fate < 14: // the worker died
		defer a.Disturb(r.Node)()
		a.Answer(r, "")
		return false, false
	case fate < 17: // the node delivered the key, but died before confirming the delivery
		defer a.Disturb(r.Node)()
		a.Answer(r, string(reg.Answer()))
	default:
		a.Answer(r, string(reg.Answer()))
		reg.Delivered()
	}
	a.entries = append(a.entries, r.Entry)
	return true, true
}

// run retries until the agent has a key. Half of the time the agent is then removed and
// starts over.
func (a *simAgent) run() {
	a.sleepUpTo(5 * time.Second)
	for {
		has, final := a.attempt()
		for tries := 1; !has && !final; tries++ {
			if tries > 40 {
				a.t.Errorf("%s does not get a key", a.agent)
				return
			}
			a.sleepUpTo(4 * time.Second)
			has, final = a.attempt()
		}
		if !has || a.chance(50) {
			return
		}
		a.sleepUpTo(5 * time.Second)
		a.removeOne(a.entries[len(a.entries)-1].ID)
	}
}

// removeOne removes an agent through the master's socket.
func (s *site) removeOne(id string) {
	purge := s.chance(30)
	r := s.Remove(id, purge)
	data, err := s.answer(enrolment.Message{Function: enrolment.FunctionRemove, Arguments: enrolment.Arguments{ID: id, Purge: purge}}.JSON())
	answer, bad := enrolment.ParseAnswer(data)
	switch {
	case err != nil:
		s.Removed(r, Unknown)
	case bad != nil:
		s.t.Errorf("%s: %v", data, bad)
	case answer.Refusal == nil:
		s.Removed(r, Done)
	case answer.Refusal.Code == enrolment.CodeUnknownID:
		s.Removed(r, Refused)
	default:
		s.Removed(r, Unknown)
	}
}

// force adds an agent through the master's socket, replacing any agent of that name.
func (s *site) force(name string) {
	s.sleepUpTo(10 * time.Second)
	always := enrolment.Force{Enabled: true}
	r := s.Ask(Registration{Agent: "administrator", Node: "m", Name: name, Forced: true})
	data, err := s.answer(enrolment.Message{
		Function: enrolment.FunctionAdd, Arguments: enrolment.Arguments{Name: name, IP: "any", Force: &always},
	}.JSON())
	answer, bad := enrolment.ParseAnswer(data)
	switch {
	case err != nil || bad != nil || answer.Refusal != nil && answer.Refusal.Code == enrolment.CodeInternal:
		s.AnswerAs(r, Unknown, Entry{}, "")
	case answer.Refusal != nil:
		s.AnswerAs(r, Refused, Entry{}, answer.Refusal.Text)
	default:
		s.AnswerAs(r, Done, Entry{answer.ID, answer.Name, answer.IP, answer.Key.Reveal()}, "")
	}
}

// simulate runs random agents, forced additions and restarts of the master
// concurrently, and waits for them to finish.
func (s *site) simulate() (restarted bool) {
	var all sync.WaitGroup
	for i := range 2 + s.below(6) {
		a := &simAgent{site: s, agent: fmt.Sprintf("a%d", i), name: fmt.Sprintf("name%d", i), address: "any", shared: i < 2}
		if s.chance(20) {
			a.name, a.shared = "shared", true
		}
		if s.chance(20) {
			a.address, a.shared = fmt.Sprintf("10.0.0.%d", s.below(3)), true
		}
		all.Go(a.run)
	}
	for range s.below(3) {
		name := []string{"shared", "name0", "name1"}[s.below(3)]
		all.Go(func() { s.force(name) })
	}
	if restarted = s.chance(40); restarted {
		all.Go(func() {
			for range 1 + s.below(3) {
				s.sleepUpTo(8 * time.Second)
				s.restart(s.chance(70))
			}
		})
	}
	all.Wait()
	return restarted
}

// runHistory runs the simulation for one seed and checks its history.
func runHistory(t *testing.T, seed uint64) (Counts, []Finding) {
	s := newSite(t, seed)
	restarted := s.simulate()
	s.rows.failing.Store(0)
	// Give the master time to retry failed database writes. If the master was
	// restarted, those writes are left to package reconcile, which doesn't run in this
	// test. In that case the database rows are not checked.
	if !restarted {
		time.Sleep(time.Minute) //nolint:forbidigo // simulated time in a synctest bubble
	}
	for _, w := range s.workers {
		w.end()
		w.runs.Wait()
	}
	s.stop(false)
	keys, err := os.ReadFile(filepath.Join(s.dir, "etc/client.keys"))
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		t.Fatal(err)
	}
	final := Final{Node: "m", Keys: keys}
	if !restarted {
		final.Rows = s.rows.entries()
	}
	findings := s.Check(final)
	if len(findings) > 0 {
		t.Logf("history of seed %d:\n%s", seed, strings.Join(s.trace, "\n"))
	}
	return s.Count(), findings
}

// TestRegistrars checks random histories of a master and two workers, with lost
// answers, broken connections, database failures, restarts and crashes.
// TESTUDO_HISTORIES sets the number of histories.
func TestRegistrars(t *testing.T) {
	histories := long.Pick(20, 100)
	if testing.Short() {
		histories = 20
	}
	if text := os.Getenv("TESTUDO_HISTORIES"); text != "" {
		if _, err := fmt.Sscan(text, &histories); err != nil {
			t.Fatal(err)
		}
	}
	seed := uint64(time.Now().UnixNano())
	var sum Counts
	for i := range histories {
		seed := seed + uint64(i)
		synctest.Test(t, func(t *testing.T) {
			counts, findings := runHistory(t, seed)
			for _, f := range findings {
				t.Error(f)
			}
			sum.add(counts)
		})
		if t.Failed() {
			t.Fatalf("in history %d", i)
		}
	}
	t.Logf("%d histories: %+v", histories, sum)
}

func (c *Counts) add(o Counts) {
	c.Done, c.Refused, c.Unknown = c.Done+o.Done, c.Refused+o.Refused, c.Unknown+o.Unknown
	c.Removals, c.Disturbances = c.Removals+o.Removals, c.Disturbances+o.Disturbances
}
