package dapi

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/installation/errcode"
	"testudo/internal/testkit/pairtest"
)

// askResult is the result and duration of a background request.
type askResult struct {
	answer []byte
	err    error
	took   time.Duration
}

// askAsync runs ask in a goroutine and returns a channel for its result.
func askAsync(ask func() ([]byte, error)) <-chan askResult {
	done := make(chan askResult, 1)
	began := time.Now()
	go func() {
		answer, err := ask()
		done <- askResult{answer, err, time.Since(began)}
	}()
	return done
}

// checkIdle checks that the engine has released all requests, slots and answers.
func (e *engine) checkIdle(t *testing.T) {
	t.Helper()
	synctest.Wait()
	if open := e.gate.Total(); open.Requests != 0 || open.Bytes != 0 {
		t.Errorf("%s: still open: %+v", e.cfg.Node, open)
	}
	if running, waiting := e.slots.Load(); running != 0 || waiting != 0 {
		t.Errorf("%s: %d run, %d wait", e.cfg.Node, running, waiting)
	}
	if held := e.answers.Total(); held.Requests != 0 || held.Bytes != 0 {
		t.Errorf("%s: answers are held: %+v", e.cfg.Node, held)
	}
}

// When a connection breaks at any hop, a request in flight fails at once with the right
// error.
func TestCut(t *testing.T) {
	for name, c := range map[string]struct {
		ask  func(w *world) ([]byte, error)
		cut  string
		want errcode.Code
		ran  string // the node that runs the function
	}{
		"worker to master": {
			func(w *world) ([]byte, error) {
				return w.workers["w3"].Ask(w.t.Context(), "7", ask{"test.sleep", `{"seconds": 9}`, LocalMaster, allNodes}.JSON())
			}, "w3", errcode.NotConnected, "m3",
		},
		"master to worker, forwarded": {
			func(w *world) ([]byte, error) {
				return w.AskNode(w.t.Context(), "7", "w4", ask{"test.sleep", `{"seconds": 9}`, LocalAny, allNodes}.JSON())
			}, "w4", errcode.UnknownNode, "w4",
		},
		"master to worker, routed": {
			func(w *world) ([]byte, error) {
				return w.Ask(w.t.Context(), "7", ask{"test.sleep", `{"seconds": 9, "node_id": "w4"}`, DistributedMaster, allNodes}.JSON())
			}, "w4", errcode.UnknownNode, "w4",
		},
		"worker to worker, the asker": {
			func(w *world) ([]byte, error) {
				return w.workers["w3"].Ask(w.t.Context(), "7", ask{"test.sleep", `{"seconds": 9, "node_id": "w4"}`, DistributedMaster, allNodes}.JSON())
			}, "w3", errcode.NotConnected, "w4",
		},
		"worker to worker, the answerer": {
			func(w *world) ([]byte, error) {
				return w.workers["w3"].Ask(w.t.Context(), "7", ask{"test.sleep", `{"seconds": 9, "node_id": "w4"}`, DistributedMaster, allNodes}.JSON())
			}, "w4", errcode.UnknownNode, "w4",
		},
	} {
		t.Run(name, func(t *testing.T) {
			forBothPeers(t, func(t *testing.T, plain bool) {
				w := newWorld(t, nil)
				w.join("w3", plain, nil)
				w.join("w4", plain, nil)
				done := askAsync(func() ([]byte, error) { return c.ask(w) })
				time.Sleep(2 * time.Second)
				if n := sleeping.of(c.ran); n != 1 {
					t.Fatalf("%s runs %d", c.ran, n)
				}
				w.workers[c.cut].cut()
				synctest.Wait()
				got := <-done
				if got.took != 2*time.Second {
					t.Errorf("answered after %v", got.took)
				}
				e := errcode.From(got.err)
				if got.err == nil {
					e = read(t, got.answer).Err
				}
				if e == nil || e.Code != c.want {
					t.Errorf("got %s %v", got.answer, got.err)
				}
				// The function must have stopped, unless it runs on a Wazuh 4.7.5 node
				// that is still connected: such a node can't be told to cancel.
				if !plain || c.cut == c.ran || c.ran == "m3" {
					synctest.Wait()
					if n := sleeping.of(c.ran); n != 0 {
						t.Errorf("%s still runs it", c.ran)
					}
				}
				time.Sleep(10 * time.Second)
				for _, n := range []*engine{w.engine, w.workers["w3"].engine, w.workers["w4"].engine} {
					n.checkIdle(t)
				}
			})
		})
	}
}

// When the client cancels a request, the work stops on all nodes.
func TestAskerGone(t *testing.T) {
	forBothPeers(t, func(t *testing.T, plain bool) {
		w := newWorld(t, nil)
		w3 := w.join("w3", plain, nil)
		w4 := w.join("w4", plain, nil)
		ctx, leave := context.WithCancel(t.Context())
		done := askAsync(func() ([]byte, error) {
			return w3.Ask(ctx, "7", ask{"test.sleep", `{"seconds": 9, "node_list": ["m3", "w4"]}`, DistributedMaster, allNodes}.JSON())
		})
		time.Sleep(time.Second)
		if sleeping.of("m3") != 1 || sleeping.of("w4") != 1 {
			t.Fatal("it does not run")
		}
		leave()
		synctest.Wait()
		if got := <-done; !errors.Is(got.err, context.Canceled) || got.took != time.Second {
			t.Errorf("got %s %v after %v", got.answer, got.err, got.took)
		}
		running := sleeping.of("m3") + sleeping.of("w4")
		if plain { // a 4.7.5 node can't cancel the function; its late answer is dropped
			if running != 2 {
				t.Errorf("%d run", running)
			}
			time.Sleep(10 * time.Second)
		} else if running != 0 {
			t.Errorf("%d still run", running)
		}
		for _, n := range []*engine{w.engine, w3.engine, w4.engine} {
			n.checkIdle(t)
		}
	})
}

// A forwarded request includes the time left until its deadline, so no node works on it
// for longer than the client waits.
func TestDeadlineTravels(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		w := newWorld(t, func(c *Config) { c.Timeout = 30 * time.Second })
		w3 := w.join("w3", false, nil)
		w.join("w4", false, func(c *Config) { c.Timeout = time.Hour })
		done := askAsync(func() ([]byte, error) {
			return w3.Ask(t.Context(), "7", ask{"test.sleep", `{"seconds": 500, "node_id": "w4"}`, DistributedMaster,
				allNodes + `, "wait_for_complete": true`}.JSON())
		})
		time.Sleep(29 * time.Second)
		if n := sleeping.of("w4"); n != 1 {
			t.Fatalf("%d run", n)
		}
		time.Sleep(time.Second)
		synctest.Wait()
		if n := sleeping.of("w4"); n != 0 {
			t.Errorf("%d still run", n)
		}
		got := <-done
		if e := errcode.From(got.err); got.err == nil && code(t, got.answer) != errcode.APITimeout || got.err != nil && e.Code != errcode.APITimeout {
			t.Errorf("got %s %v", got.answer, got.err)
		}
	})
}

// An answer that arrives after the timeout is rejected and leaks no resources.
func TestLateAnswer(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		w := newWorld(t, func(c *Config) { c.Timeout = 5 * time.Second })
		requests := make(chan string, 1)
		var far *pairtest.End
		_, far, _ = pairtest.Connect(t, "w3", true, pairtest.Of(w.Offer), pairtest.ByHand(requests, "dapi"))
		synctest.Wait()
		_, err := w.AskNode(t.Context(), "7", "w3", ask{function: "test.sleep"}.JSON())
		if e := errcode.From(err); e.Code != errcode.APITimeout || e.Class != errcode.ClassCluster {
			t.Errorf("got %v", err)
		}
		id := idOf(<-requests)
		sid := far.SendText(t, `{"__wazuh_result__": {}}`)
		_, err = far.Request(t.Context(), "dapi_res", []byte(id+" "+sid))
		if !errcode.Has(err, errcode.NoForwarding) {
			t.Errorf("got %v", err)
		}
		if _, err := far.Request(t.Context(), "dapi_err", []byte(id+" too late")); !errcode.Has(err, errcode.NoForwarding) {
			t.Errorf("got %v", err)
		}
		w.checkIdle(t)
	})
}

// idOf returns the ID from a request that pairtest.ByHand recorded as "dapi ID
// request".
func idOf(noted string) string {
	var id string
	for i, n := len("dapi "), 0; i < len(noted) && n < 1; i++ {
		if noted[i] == ' ' {
			n++
			continue
		}
		id += string(noted[i])
	}
	return id
}

// A plain-text dapi_err from a 4.7.5 node becomes error 3000; a JSON error keeps its
// number.
func TestErrorOfANode(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		w := newWorld(t, nil)
		requests := make(chan string, 1)
		_, far, _ := pairtest.Connect(t, "w3", true, pairtest.Of(w.Offer), pairtest.ByHand(requests, "dapi"))
		synctest.Wait()
		for text, want := range map[string]errcode.Code{
			"No module named 'nope'":                                 errcode.RemoteText,
			string(errcode.New(errcode.NodeAbsent, nil).JSON()):      errcode.NodeAbsent,
			string(errcode.New(errcode.DatabaseRead, "gone").JSON()): errcode.DatabaseRead,
		} {
			done := askAsync(func() ([]byte, error) { return w.AskNode(t.Context(), "7", "w3", []byte("{}")) })
			id := idOf(<-requests)
			if _, err := far.Request(t.Context(), "dapi_err", []byte(id+" "+text)); err != nil {
				t.Fatal(err)
			}
			if got := <-done; !errcode.Has(got.err, want) {
				t.Errorf("%s: got %s %v", text, got.answer, got.err)
			}
		}
		if _, err := far.Request(t.Context(), "dapi_err", []byte("nospace")); !errcode.Has(err, errcode.Unspecified) {
			t.Errorf("got %v", err)
		}
	})
}
