package registrar

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/agents/enrol/enrolment"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/testkit/ledgertest"
)

type askFunc = func(context.Context, string, []byte) ([]byte, error)

// registerFunc is the method Register of a Master or a Worker.
type registerFunc = func(context.Context, enrolment.Request, string) (*Registration, error)

// orderingWorker returns a worker whose master has all features. confirmations may be nil.
func orderingWorker(ask askFunc, confirmations *Confirmations) *Worker {
	yes := func() bool { return true }
	return NewWorker(WorkerConfig{Ask: ask, MasterHolds: yes, Confirmations: confirmations})
}

// arriving returns a request for the agent "aa" whose arrival time is now.
func arriving(t *testing.T) enrolment.Request {
	t.Helper()
	r := request(t, line("aa"))
	r.Origin = enrolment.NewOrigin(time.Now(), nil)
	return r
}

func mustRegister(t *testing.T, register registerFunc, r enrolment.Request) *Registration {
	t.Helper()
	reg, err := register(t.Context(), r, "")
	if err != nil {
		t.Fatal(err)
	}
	return reg
}

func hasCode(err error, code int) bool {
	refusal, is := errors.AsType[*enrolment.Refusal](err)
	return is && refusal.Code == code
}

func TestOrder_WhoReplacesAHeldKey(t *testing.T) {
	for _, tt := range []struct {
		name, request      string
		takeover, replaces bool
	}{
		{"an earlier request", "earlier", false, false},
		{"an earlier request after a takeover", "earlier", true, false},
		{"the same request", "same", false, true},
		{"the same request after a takeover", "same", true, true},
		{"a later request", "later", false, true},
		{"a later request that a new master can't tell from an earlier one", "later", true, false},
		{"a request that is later than the takeover", "last", true, true},
	} {
		for _, at := range []string{"master", "worker"} {
			t.Run(tt.name+" at the "+at, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					var l ledgertest.Ledger
					master, requests := elect(t, &l, 0), map[string]enrolment.Request{}
					for _, name := range []string{"earlier", "same", "later"} {
						requests[name] = arriving(t)
						advance(time.Second)
					}
					held := mustRegister(t, orderingWorker(master.ask, nil).Register, requests["same"])
					if tt.takeover {
						master = elect(t, &l, 1)
					}
					requests["last"] = arriving(t)
					register := master.Register
					if at == "worker" {
						register = orderingWorker(master.ask, nil).Register
					}
					_, err := register(t.Context(), requests[tt.request], "")
					_, kept := master.keys.ByID(held.Entry.ID)
					if kept == tt.replaces || (err == nil) != tt.replaces || err != nil && !hasCode(err, enrolment.CodeSuperseded) {
						t.Errorf("error %v, held key kept = %v", err, kept)
					}
				})
			})
		}
	}
}

// A worker's message is delayed on its way to the master, so the age in it is too low. It
// must not replace the key of a request that arrived later.
func TestOrder_ADelayedMessageReplacesNothing(t *testing.T) {
	bubble(t, func(t *testing.T, w *fixture) {
		var later *Registration
		slow := orderingWorker(func(ctx context.Context, client string, message []byte) ([]byte, error) {
			if later == nil {
				advance(time.Second)
				later = mustRegister(t, w.Register, arriving(t))
				advance(settleTime)
			}
			return w.ask(ctx, client, message)
		}, nil)
		_, err := slow.Register(t.Context(), arriving(t), "")
		if _, kept := w.keys.ByID(later.Entry.ID); !kept || !hasCode(err, enrolment.CodeSuperseded) {
			t.Errorf("error %v, later key kept = %v", err, kept)
		}
	})
}

// A request from a broken connection reaches the master after the worker has retried it.
// The late request must not replace the key that was issued for the retry.
func TestOrder_ALostAttemptDoesNotReplaceTheNext(t *testing.T) {
	bubble(t, func(t *testing.T, w *fixture) {
		var first []byte
		reg := mustRegister(t, orderingWorker(func(ctx context.Context, client string, message []byte) ([]byte, error) {
			if first == nil {
				first = message
				return nil, errDown
			}
			return w.ask(ctx, client, message)
		}, nil).Register, arriving(t))
		answer, err := w.ask(t.Context(), "", first)
		if _, kept := w.keys.ByID(reg.Entry.ID); !kept || err != nil {
			t.Errorf("answer %s, error %v", answer, err)
		}
	})
}

func TestOrder_WazuhMastersSeeNothingOfIt(t *testing.T) {
	bubble(t, func(t *testing.T, w *fixture) {
		r := arriving(t)
		advance(time.Second)
		mustRegister(t, NewWorker(WorkerConfig{
			Ask: func(ctx context.Context, client string, message []byte) ([]byte, error) {
				if !strings.Contains(string(message), `{"name":"aa","ip":"any"}`) {
					t.Errorf("message %s", message)
				}
				return w.ask(ctx, client, message)
			},
		}).Register, r)
	})
}

func TestAbandoned_AWorkerGivesUp(t *testing.T) {
	for _, tt := range []struct {
		name                string
		leaves, answer, end time.Duration // when the client leaves, how long an attempt takes to fail, when the worker stops
	}{
		{"the client leaves", 1500 * time.Millisecond, 0, 2 * time.Second},
		{"the master hangs", time.Hour, time.Hour, enrolment.RequestTime},
	} {
		synctest.Test(t, func(t *testing.T) {
			r := arriving(t)
			r.Origin.Gone = func() bool { return time.Since(r.Origin.Received) >= tt.leaves }
			_, err := orderingWorker(func(ctx context.Context, _ string, _ []byte) ([]byte, error) {
				lifecycle.Sleep(ctx, tt.answer)
				return nil, errDown
			}, nil).Register(t.Context(), r, "")
			if took := time.Since(r.Origin.Received); err == nil || took != tt.end {
				t.Errorf("%s: error %v after %v", tt.name, err, took)
			}
		})
	}
}

func TestAbandoned_AMasterReplacesNothing(t *testing.T) {
	bubble(t, func(t *testing.T, w *fixture) {
		held := mustRegister(t, w.Register, arriving(t))
		r := arriving(t)
		r.Origin.Gone = func() bool { return time.Since(r.Origin.Received) > time.Second } // the client disconnects while its request waits for the first key to be confirmed
		_, err := w.Register(t.Context(), r, "")
		if _, kept := w.keys.ByID(held.Entry.ID); !kept || err == nil {
			t.Errorf("error %v, held key kept = %v", err, kept)
		}
	})
}

// A node delivers a key just as the master is deposed. The node must confirm the delivery
// in its next role, and the confirmation must survive another change of master.
func TestConfirmations_OutliveMastersAndRoles(t *testing.T) {
	for _, tt := range []struct{ before, after string }{{"worker", "worker"}, {"worker", "master"}, {"master", "worker"}, {"master", "master"}} {
		t.Run(tt.before+" then "+tt.after, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var l ledgertest.Ledger
				queue := NewConfirmations()
				// begin starts a term in which the node has the given role.
				begin := func(role string, known agent.ID) (registerFunc, func()) {
					if role == "master" {
						master := elect(t, &l, known, func(c *MasterConfig) { c.Confirmations = queue })
						return master.Register, master.stop
					}
					worker := orderingWorker(elect(t, &l, known).ask, queue)
					return worker.Register, startWorker(worker)
				}
				register, stop := begin(tt.before, 0)
				reg := mustRegister(t, register, arriving(t))
				l.Elect()
				reg.Delivered()
				advance(2 * confirmDelay) // the deposed master fails to commit the confirmation
				stop()
				_, stop = begin(tt.after, 1)
				advance(2 * confirmDelay)
				stop()
				if held := elect(t, &l, 1).holds.len(); held != 0 {
					t.Errorf("%d keys are still held", held)
				}
			})
		})
	}
}
