package registrar

import (
	"context"
	"errors"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"testudo/internal/agents/enrol/enrolment"
	"testudo/internal/agents/enrol/keystore"
)

// The connection breaks after the master has added the agent, so its answer is lost.
// The worker repeats the request and gets a valid key for the agent.
func TestWorker_AnswerLost(t *testing.T) {
	bubble(t, func(t *testing.T, w *fixture) {
		cut := true
		worker := NewWorker(WorkerConfig{
			Ask: func(ctx context.Context, client string, question []byte) ([]byte, error) {
				answer, err := w.ask(ctx, client, question)
				if cut {
					cut = false
					return nil, errors.New("connection lost")
				}
				return answer, err
			},
			MasterHolds: func() bool { return true },
		})
		reg, err := worker.Register(t.Context(), request(t, line("web-01")), "")
		if err != nil {
			t.Fatal(err)
		}
		if live := w.liveKeys(t); len(live) != 1 || !live[reg.Entry.ID].Secret.Equal(reg.Entry.Secret) {
			t.Error(live)
		}
	}, noReplacing)
}

// If the master's answer takes longer than maxAnswerAge, the worker asks the master for
// more time before it delivers the key. If the agent was replaced meanwhile, the worker
// refuses the agent.
func TestWorker_LateAnswer(t *testing.T) {
	for name, stolen := range map[string]bool{"not replaced": false, "replaced": true} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, w *fixture) {
				slow := true
				worker := NewWorker(WorkerConfig{
					Ask: func(ctx context.Context, client string, question []byte) ([]byte, error) {
						answer, err := w.ask(ctx, client, question)
						if slow {
							slow = false
							time.Sleep(settleTime)
							if stolen {
								w.enrol(t, line("web-01"))
							}
						}
						return answer, err
					},
					MasterHolds: func() bool { return true }, Attempts: 2,
				})
				defer startWorker(worker)()
				reg, err := worker.Register(t.Context(), request(t, line("web-01")), "")
				if stolen {
					if refusal, is := errors.AsType[*enrolment.Refusal](err); !is || refusal.Text != "Duplicate name" {
						t.Error(reg, err)
					}
					return
				}
				if err != nil {
					t.Fatal(err)
				}
				var confirming sync.WaitGroup
				ctx, end := context.WithCancel(t.Context())
				confirming.Go(func() { _ = worker.Run(ctx) })
				reg.Delivered()
				w.refused(t, line("web-01"))
				end()
				confirming.Wait()
			}, noReplacing)
		})
	}
}

// If the master always answers too late, the worker eventually refuses the agent.
func TestWorker_AlwaysLate(t *testing.T) {
	bubble(t, func(t *testing.T, w *fixture) {
		asked := 0
		worker := NewWorker(WorkerConfig{
			Ask: func(ctx context.Context, client string, question []byte) ([]byte, error) {
				asked++
				if asked > 20 {
					return nil, errors.New("asked for ever")
				}
				answer, err := w.ask(ctx, client, question)
				time.Sleep(maxAnswerAge + time.Second)
				return answer, err
			},
			MasterHolds: func() bool { return true }, Attempts: 5,
		})
		_, err := worker.Register(t.Context(), request(t, line("web-01")), "")
		if refusal, is := errors.AsType[*enrolment.Refusal](err); !is || refusal.Text != enrolment.NoMaster().Text || asked != 6 {
			t.Error(err, asked)
		}
		w.enrol(t, line("web-01")) // the agent's retry succeeds
	}, noReplacing)
}

// Confirmations are batched and retried after a failure. None is sent to a Wazuh 4.7.5
// master.
func TestWorker_Confirms(t *testing.T) {
	bubble(t, func(t *testing.T, w *fixture) {
		testudo, away := true, false
		var confirmed []string
		var mu sync.Mutex // guards the variables above
		worker := NewWorker(WorkerConfig{
			Ask: func(ctx context.Context, client string, question []byte) ([]byte, error) {
				mu.Lock()
				defer mu.Unlock()
				if away {
					return nil, errDown
				}
				if strings.Contains(string(question), `"confirm"`) {
					confirmed = append(confirmed, string(question))
				}
				return w.ask(ctx, client, question)
			},
			MasterHolds: func() bool {
				mu.Lock()
				defer mu.Unlock()
				return testudo
			},
		})
		set := func(b *bool, to bool) {
			mu.Lock()
			defer mu.Unlock()
			*b = to
		}
		defer startWorker(worker)()
		register := func(name string) *Registration {
			reg, err := worker.Register(t.Context(), request(t, line(name)), "")
			if err != nil {
				t.Fatal(err)
			}
			return reg
		}
		a, b := register("web-01"), register("web-02")
		a.Delivered()
		b.Delivered()
		a.Delivered()
		advance(time.Second)
		const both = `{"daemon_name":"authd","message":{"arguments":{"id":"001,002"},"function":"confirm"}}`
		if len(confirmed) != 1 || confirmed[0] != both || w.holds.len() != 0 {
			t.Error(confirmed, w.holds.len())
		}
		c := register("web-03")
		set(&away, true)
		c.Delivered()
		advance(time.Minute)
		set(&away, false)
		advance(confirmPause)
		if len(confirmed) != 2 || w.holds.len() != 0 {
			t.Error(confirmed, w.holds.len())
		}
		set(&testudo, false)
		register("web-04").Delivered()
		advance(time.Minute)
		if len(confirmed) != 2 || w.holds.len() != 0 {
			t.Error(confirmed, w.holds.len())
		}
	}, noReplacing)
}

// A worker that can't deliver a key asks the master to remove it.
func TestWorker_Lost(t *testing.T) {
	bubble(t, func(t *testing.T, w *fixture) {
		var last string
		failures := 0
		worker := NewWorker(WorkerConfig{Ask: func(ctx context.Context, client string, question []byte) ([]byte, error) {
			last = string(question)
			if failures > 0 {
				failures--
				return nil, errDown
			}
			return w.ask(ctx, client, question)
		}})
		for range 2 {
			reg, err := worker.Register(t.Context(), request(t, line("web-01")), "")
			if err != nil {
				t.Fatal(err)
			}
			reg.Lost(t.Context())
			if want := `{"daemon_name":"authd","message":{"arguments":{"id":"` + reg.Entry.ID + `","purge":true},"function":"remove"}}`; last != want {
				t.Error(last)
			}
			if w.keys.Len() != 0 {
				t.Error(w.liveKeys(t))
			}
			failures = 3
		}
	}, noReplacing)
}

// A worker installs a new key locally before it delivers the key.
func TestWorker_Learns(t *testing.T) {
	w := newFixture(t)
	var learnt []keystore.Entry
	worker := NewWorker(WorkerConfig{Ask: w.ask, Learn: func(e keystore.Entry) error {
		learnt = append(learnt, e)
		return errors.New("disk full") // the registration must succeed despite this error
	}})
	reg, err := worker.Register(t.Context(), request(t, line("web-01", "IP:'10.0.0.0/255.0.0.0'")), "")
	if err != nil {
		t.Fatal(err)
	}
	if len(learnt) != 1 || !learnt[0].Secret.Equal(reg.Entry.Secret) || learnt[0].Address != "10.0.0.0/8" || reg.Address != "10.0.0.0/255.0.0.0" {
		t.Error(learnt, reg.Address)
	}
	if !strings.Contains(w.log.String(), `from="worker w1"`) {
		t.Error(w.log)
	}
}

func TestConfirmer_IsBounded(t *testing.T) {
	c := NewConfirmations()
	for i := range maxConfirms + 10 {
		c.enqueue(strconv.Itoa(i))
	}
	if len(c.waiting) != maxConfirms || c.waiting[0] != "10" {
		t.Error(len(c.waiting), c.waiting[0])
	}
	c.putBack(c.take())
	c.putBack([]string{"x"})
	if len(c.waiting) != maxConfirms {
		t.Error(len(c.waiting))
	}
}
