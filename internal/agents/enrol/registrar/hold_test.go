package registrar

import (
	"context"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/agents/enrol/enrolment"
	"testudo/internal/agents/enrol/keystore"
	"testudo/internal/installation/agent"
)

// bubble runs test with a new fixture in a synctest bubble, where time is simulated.
func bubble(t *testing.T, test func(t *testing.T, w *fixture), tweaks ...option) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) { test(t, newFixture(t, tweaks...)) })
}

// advance moves the simulated clock by d and waits until all goroutines are blocked.
func advance(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

// startWorker runs w in the background and returns a function that stops it.
func startWorker(w *Worker) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- w.Run(ctx) }()
	return func() {
		cancel()
		<-ended
	}
}

// addUnconfirmed registers an agent as a worker would, but never confirms delivery.
func (w *fixture) addUnconfirmed(t testing.TB, line string) enrolment.Answer {
	t.Helper()
	m := request(t, line).Addition()
	m.Arguments.Held = true
	answer, err := enrolment.ParseAnswer(w.Answer(t.Context(), m.JSON()))
	if err != nil || answer.Refusal != nil {
		t.Fatal(answer, err)
	}
	return answer
}

// A worker dies before it delivers the master's answer. The agent enrols again and gets
// a key, although replacement is disabled.
func TestHeld_RetrySucceeds(t *testing.T) {
	for name, wait := range map[string]time.Duration{"at once": 0, "later": time.Minute, "just in time": holdTime - time.Minute} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, w *fixture) {
				lost := w.addUnconfirmed(t, line("web-01", "IP:'10.0.0.7'"))
				advance(wait)
				start := time.Now()
				e := w.enrol(t, line("web-01", "IP:'10.0.0.7'"))
				if took := time.Since(start); took != max(0, settleTime-wait) {
					t.Error("took", took)
				}
				if live := w.liveKeys(t); len(live) != 1 || w.db.len() != 1 || e.ID == lost.ID {
					t.Error(live, w.db.rows)
				}
				w.refused(t, line("web-01")) // this key was delivered, so the name is taken
			}, noReplacing)
		})
	}
}

func TestHeld_Expires(t *testing.T) {
	bubble(t, func(t *testing.T, w *fixture) {
		w.addUnconfirmed(t, line("web-01"))
		advance(holdTime)
		w.refused(t, line("web-01"))
	}, noReplacing)
}

// A request for the name of an unconfirmed agent waits until that agent's key is
// confirmed as delivered or the agent is removed.
func TestHeld_WaitedFor(t *testing.T) {
	tests := map[string]struct {
		happens func(w *fixture, id string)
		gets    bool
	}{
		"confirmed": {func(w *fixture, id string) {
			w.Answer(context.Background(), []byte(`{"function":"confirm","arguments":{"id":"`+id+`"}}`))
		}, false},
		"taken back": {func(w *fixture, id string) {
			w.Answer(context.Background(), []byte(`{"function":"remove","arguments":{"id":"`+id+`","purge":true}}`))
		}, true},
	}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, w *fixture) {
				id := w.addUnconfirmed(t, line("web-01")).ID
				start := time.Now()
				time.AfterFunc(time.Second, func() { tt.happens(w, id) })
				_, err := w.Register(t.Context(), request(t, line("web-01")), "")
				if got := err == nil; got != tt.gets || time.Since(start) != time.Second {
					t.Error(err, time.Since(start))
				}
			}, noReplacing)
		})
	}
}

// An agent has received its key, but the master never gets the confirmation. A new
// request for the same name must not replace that agent if it has connected, or if the
// request carries the hash of its key.
func TestHeld_AgentHasItsKey(t *testing.T) {
	bubble(t, func(t *testing.T, w *fixture) {
		w.addUnconfirmed(t, line("web-01"))
		advance(settleTime)
		w.db.setState(1, enrolment.Existing{Status: agent.Active, AddedAt: time.Now().Unix()})
		w.refused(t, line("web-01"))

		a := w.addUnconfirmed(t, line("web-02"))
		w.refused(t, line("web-02", "K:'"+enrolment.KeyHash(a.ID, a.Name, a.Key)+"'"))
		w.refused(t, line("web-02"))

		w.addUnconfirmed(t, line("web-03"))
		advance(settleTime)
		w.db.setError(errDown)
		w.refused(t, line("web-03")) // refused, because without the database the master can't tell whether the agent has connected
	}, noReplacing)
}

// While the database is down, a new agent's row waits in the queue. An agent without a
// row can't have connected, so it may be replaced if the delivery of its key is
// unconfirmed.
func TestHeld_WithoutDatabase(t *testing.T) {
	bubble(t, func(t *testing.T, w *fixture) {
		w.db.setError(errDown)
		w.addUnconfirmed(t, line("web-01"))
		e := w.enrol(t, line("web-01"))
		w.db.setError(nil)
		advance(time.Minute)
		if row, exists := w.db.row(numericID(e)); !exists || w.db.len() != 1 {
			t.Error(row, w.db.rows)
		}
	}, noReplacing)
}

// An unconfirmed agent may also be replaced while the insertion of its row is being
// retried.
func TestHeld_DuringRowRetry(t *testing.T) {
	bubble(t, func(t *testing.T, w *fixture) {
		w.db.setError(errDown)
		w.addUnconfirmed(t, line("web-01"))
		gate := make(chan struct{})
		defer close(gate)
		w.db.mu.Lock()
		w.db.gate = gate
		w.db.mu.Unlock()
		advance(settleTime)
		for !w.rows.isRetrying() {
			time.Sleep(time.Second)
		}
		w.enrol(t, line("web-01"))
	}, noReplacing)
}

// If the key can't be delivered, the agent is removed completely and may enrol again.
func TestRegistration_Lost(t *testing.T) {
	bubble(t, func(t *testing.T, w *fixture) {
		reg, err := w.Register(t.Context(), request(t, line("web-01")), "")
		if err != nil {
			t.Fatal(err)
		}
		reg.Lost(t.Context())
		reg.Delivered()
		if w.keys.Len() != 0 || w.db.len() != 0 || w.removedLines(t) != "" {
			t.Error(w.liveKeys(t), w.db.rows)
		}
		e := w.enrol(t, line("web-01"))
		reg.Lost(t.Context()) // only the first call has an effect
		w.revoke(t.Context(), keystore.Entry{ID: e.ID, Name: e.Name, Secret: agent.NewSecret("another")})
		if w.keys.Len() != 1 {
			t.Error("an entry with a different key was removed")
		}
	}, noReplacing)
}

// If delivery is neither confirmed nor reported as failed, the agent may enrol again.
func TestRegistration_NeitherDeliveredNorLost(t *testing.T) {
	bubble(t, func(t *testing.T, w *fixture) {
		if _, err := w.Register(t.Context(), request(t, line("web-01")), ""); err != nil {
			t.Fatal(err)
		}
		w.enrol(t, line("web-01"))
	}, noReplacing)
}

// A request for a name whose registration is still unconfirmed waits for the outcome.
// The number of waiting requests is limited, per registration and in total. Further
// requests are answered at once, as if the registration had been confirmed.
func TestHeld_WaitersAreBounded(t *testing.T) {
	bubble(t, func(t *testing.T, w *fixture) {
		names := maxWaiters/maxWaitersPerHold + 10
		for i := range names {
			w.addUnconfirmed(t, line("web-"+strconv.Itoa(i)))
		}
		var all sync.WaitGroup
		var answered, waited, succeeded atomic.Int32
		for i := range names {
			for range 2 * maxWaitersPerHold {
				all.Go(func() {
					start := time.Now()
					reg, err := w.Register(t.Context(), request(t, line("web-"+strconv.Itoa(i))), "")
					if time.Since(start) == 0 {
						answered.Add(1)
					} else {
						waited.Add(1)
						if err == nil {
							succeeded.Add(1)
							reg.Delivered()
						}
					}
				})
			}
		}
		all.Wait()
		if answered.Load() != int32(2*maxWaitersPerHold*names-maxWaiters) || waited.Load() != maxWaiters {
			t.Error(answered.Load(), "were answered at once,", waited.Load(), "waited")
		}
		if n := succeeded.Load(); n < maxWaiters/maxWaitersPerHold || w.holds.waiters != 0 || w.keys.Len() != names {
			t.Error(n, w.holds.waiters, w.keys.Len())
		}
	}, noReplacing)
}

func TestHoldSet_IsBounded(t *testing.T) {
	h := newHoldSet(3)
	for i := range 10 {
		h.add(keystore.Entry{ID: strconv.Itoa(i)}, time.Now(), time.Now())
	}
	if h.len() != 3 || len(h.byID) != 3 || h.find(keystore.Entry{ID: "6"}) != nil || h.find(keystore.Entry{ID: "7"}) == nil {
		t.Error(h.byID)
	}
}

// Without etc/shared, every group is unknown.
func TestRegister_NoShared(t *testing.T) {
	w := newFixture(t)
	if err := os.RemoveAll(filepath.Join(w.dir, "etc/shared")); err != nil {
		t.Fatal(err)
	}
	if got := w.refused(t, line("a1", "G:'default'")); got != "Invalid group: default" {
		t.Error(got)
	}
}
