package dapi

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/errcode"
	"testudo/internal/testkit/long"
	"testudo/internal/testkit/pairtest"
)

// frozen connects a node that hangs on the first request it receives, until the
// returned function is called.
func (w *world) frozen(name string) (thaw func()) {
	w.t.Helper()
	block := make(chan struct{})
	thaw = sync.OnceFunc(func() { close(block) })
	_, _, stop := pairtest.Connect(w.t, name, true, pairtest.Of(w.Offer), func(e *pairtest.End) {
		e.Mux.Handle("dapi", func(context.Context, *session.Session, []byte) (session.Reply, error) {
			<-block
			return session.OK("ok"), nil
		})
	})
	w.t.Cleanup(func() { thaw(); stop() })
	w.mu.Lock()
	w.names = append(w.names, name)
	w.mu.Unlock()
	synctest.Wait()
	return thaw
}

// A node that hangs delays only the requests sent to it, and these fail no later than
// their deadline.
func TestThousandCallsWithOneNodeFrozen(t *testing.T) {
	forBothPeers(t, func(t *testing.T, plain bool) {
		w := newWorld(t, nil)
		w3 := w.join("w3", plain, nil)
		w.join("w4", plain, nil)
		w.frozen("w9")
		nodes := `, "nodes": ["m3", "w3", "w4", "w9"]`

		var toFrozen []<-chan askResult
		for i := range 300 {
			toFrozen = append(toFrozen, askAsync(func() ([]byte, error) {
				request := ask{"test.sleep", `{"node_id": "w9"}`, DistributedMaster, nodes}.JSON()
				switch i % 3 {
				case 0:
					return w.AskNode(t.Context(), fmt.Sprint(i), "w9", request)
				case 1:
					return w.Ask(t.Context(), fmt.Sprint(i), request)
				}
				return w3.Ask(t.Context(), fmt.Sprint(i), request)
			}))
		}
		synctest.Wait()

		var others []<-chan askResult
		for i := range 1000 {
			others = append(others, askAsync(func() ([]byte, error) {
				switch i % 4 {
				case 0:
					return w.Ask(t.Context(), fmt.Sprint(i), ask{"wazuh.cluster.get_node_wrapper", "", LocalMaster, nodes}.JSON())
				case 1:
					return w3.Ask(t.Context(), fmt.Sprint(i), ask{"wazuh.cluster.get_node_wrapper", "", LocalMaster, nodes}.JSON())
				case 2:
					return w.AskNode(t.Context(), fmt.Sprint(i), "w4", ask{"wazuh.cluster.get_node_wrapper", "", LocalAny, nodes}.JSON())
				}
				return w3.Ask(t.Context(), fmt.Sprint(i), ask{restart, `{"agent_list": ["001", "005", "009"]}`, DistributedMaster, nodes}.JSON())
			}))
		}
		for i, done := range others {
			got := <-done
			if got.err != nil || code(t, got.answer) != 0 {
				t.Errorf("%d: %s %v", i, got.answer, got.err)
			}
			if got.took > time.Second {
				t.Errorf("%d took %v", i, got.took)
			}
		}
		for i, done := range toFrozen {
			got := <-done
			c := errcode.From(got.err)
			if got.err == nil {
				c = read(t, got.answer).Err
			}
			if c == nil || c.Code != errcode.RequestTimeout && c.Code != errcode.APITimeout {
				t.Errorf("%d of the frozen one: %s %v", i, got.answer, got.err)
			}
			if got.took > 200*time.Second {
				t.Errorf("%d of the frozen one took %v", i, got.took)
			}
		}
		w.checkIdle(t)
		w3.checkIdle(t)
	})
}

// Many slow calls of one function don't delay a call of another function.
func TestSlowFunctionDelaysNobody(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		w := newWorld(t, nil)
		for range 200 {
			go func() { _, _ = w.Ask(t.Context(), "7", ask{function: "test.sleep", args: `{"seconds": 9}`}.JSON()) }()
		}
		synctest.Wait()
		began := time.Now()
		answer, err := w.Ask(t.Context(), "7", ask{function: "wazuh.cluster.get_node_wrapper"}.JSON())
		items(t, mustAsk(t, answer, err))
		if time.Since(began) != 0 {
			t.Errorf("took %v", time.Since(began))
		}
		time.Sleep(time.Hour)
		w.checkIdle(t)
	})
}

// Users of one worker's API take turns: a call waits for at most one of another user's
// queued calls, not for all of them.
func TestUsersOfOneWorkerTakeTurns(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		w := newWorld(t, nil)
		w3 := w.join("w3", false, nil)
		sleepAs := func(user, seconds string) ([]byte, error) {
			return w3.Ask(t.Context(), "7", ask{function: "test.sleep", args: `{"seconds": ` + seconds + `}`, extra: `, "current_user": "` + user + `"`}.JSON())
		}
		for range 10 * w.cfg.Queue.Function {
			go func() { _, _ = sleepAs("pager", "1") }()
		}
		synctest.Wait()
		began := time.Now()
		answer, err := sleepAs("ada", "0")
		items(t, mustAsk(t, answer, err))
		if time.Since(began) > 2*time.Second {
			t.Errorf("took %v", time.Since(began))
		}
		time.Sleep(time.Hour)
		w.checkIdle(t)
	})
}

// A request that exceeds the queue limit fails at once with error 3090, whether it
// starts on the master or on a worker.
func TestBusy(t *testing.T) {
	forBothPeers(t, func(t *testing.T, plain bool) {
		w := newWorld(t, func(c *Config) { c.Queue = QueueConfig{Running: 2, Open: 20, OpenAll: 40} })
		w3 := w.join("w3", plain, nil)
		slow := ask{function: "test.sleep", args: `{"seconds": 2}`}.JSON()
		for where, again := range map[string]func(context.Context) ([]byte, error){
			"master": func(ctx context.Context) ([]byte, error) { return w.Ask(ctx, "7", slow) },
			"worker": func(ctx context.Context) ([]byte, error) { return w3.Ask(ctx, "7", slow) },
		} {
			ctx, cancel := context.WithCancel(t.Context())
			for range 20 {
				go func() { _, _ = again(ctx) }()
			}
			synctest.Wait()
			began := time.Now()
			if answer, err := again(ctx); !errcode.Has(err, errcode.Busy) || time.Since(began) > 0 {
				t.Errorf("%s: got %s %v after %v", where, answer, err, time.Since(began))
			}
			cancel()
			time.Sleep(time.Minute)
		}
		w.checkIdle(t)
		w3.checkIdle(t)
	})
}

// The master sends no more requests to a worker that has left too many unanswered.
func TestBusy_TooManyUnanswered(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		w := newWorld(t, func(c *Config) { c.Owed = 10 })
		w.frozen("w9")
		ctx, cancel := context.WithCancel(t.Context())
		for range 10 {
			go func() { _, _ = w.AskNode(ctx, "7", "w9", []byte("{}")) }()
		}
		synctest.Wait()
		if _, err := w.AskNode(t.Context(), "7", "w9", []byte("{}")); !errcode.Has(err, errcode.Busy) {
			t.Errorf("got %v", err)
		}
		cancel()
		synctest.Wait()
		l := w.link("w9")
		l.mu.Lock()
		defer l.mu.Unlock()
		if len(l.owed) != 0 || l.bytes != 0 {
			t.Errorf("%d requests of %d bytes are owed", len(l.owed), l.bytes)
		}
	})
}

// An answer of 50 MiB passes from worker to worker, and all nodes release it.
func TestLargeAnswer(t *testing.T) {
	if testing.Short() {
		t.Skip("moves 50 MiB several times")
	}
	forBothPeers(t, func(t *testing.T, plain bool) {
		w := newWorld(t, nil)
		w3 := w.join("w3", plain, nil)
		w4 := w.join("w4", plain, nil)
		size := long.Pick(12, 50) << 20
		answer, err := w3.Ask(t.Context(), "7", ask{"test.large", fmt.Sprintf(`{"bytes": %d, "node_id": "w4"}`, size), DistributedMaster, allNodes}.JSON())
		if len(mustAsk(t, answer, err)) < size {
			t.Errorf("got %d bytes", len(answer))
		}
		if !strings.HasSuffix(string(answer[len(answer)-8:]), `xx"}}}}`) {
			t.Errorf("ends %s", answer[len(answer)-8:])
		}
		for _, n := range []*engine{w.engine, w3.engine, w4.engine} {
			n.checkIdle(t)
		}
	})
}

// Many concurrent large answers all arrive, although a session allows only a few
// chunked transfers at a time.
func TestManyLongAnswers(t *testing.T) {
	forBothPeers(t, func(t *testing.T, plain bool) {
		w := newWorld(t, nil)
		w3 := w.join("w3", plain, nil)
		w4 := w.join("w4", plain, nil)
		const size = maxInline + 1
		var all []<-chan askResult
		for range 60 {
			all = append(all, askAsync(func() ([]byte, error) {
				return w3.Ask(t.Context(), "7", ask{"test.large", fmt.Sprintf(`{"bytes": %d, "node_id": "w4"}`, size), DistributedMaster, allNodes}.JSON())
			}))
		}
		for i, done := range all {
			if got := <-done; got.err != nil || len(got.answer) < size {
				t.Errorf("%d: %.200s %v", i, got.answer, got.err)
			}
		}
		for _, n := range []*engine{w.engine, w3.engine, w4.engine} {
			n.checkIdle(t)
		}
	})
}

// A Wazuh 4.7.5 node that keeps sending to a full queue gets an immediate reply to each
// request, even if it never acknowledges the master's dapi_err messages.
func TestBusy_Flood(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		w := newWorld(t, func(c *Config) { c.Queue = QueueConfig{Open: 1} })
		held := make(chan struct{})
		_, far, _ := pairtest.Connect(t, "w3", true, pairtest.Of(w.Offer), func(e *pairtest.End) {
			e.Mux.Handle("dapi_err", func(context.Context, *session.Session, []byte) (session.Reply, error) {
				<-held
				return session.OK("ok"), nil
			})
		})
		defer close(held)
		synctest.Wait()
		told, refused := 0, 0
		for i := range 300 {
			_, err := far.Request(t.Context(), "dapi", append([]byte(fmt.Sprint(i, " ")), ask{function: "test.sleep", args: `{"seconds": 1e6}`, extra: `, "wait_for_complete": true`}.JSON()...))
			switch {
			case err == nil:
				told++
			case errcode.Has(err, errcode.Busy):
				refused++
			default:
				t.Fatal(err)
			}
		}
		if told != 1+maxNotices || refused != 300-told {
			t.Errorf("%d are told later, %d at once", told, refused)
		}
	})
}

// An answer is replaced by error 3090 if it exceeds Config.AnswerBytes on any node that
// it passes through.
func TestTooLargeAnswer(t *testing.T) {
	forBothPeers(t, func(t *testing.T, plain bool) {
		w := newWorld(t, func(c *Config) { c.AnswerBytes = 1 << 20 })
		w3 := w.join("w3", plain, nil)
		w4 := w.join("w4", plain, func(c *Config) { c.AnswerBytes = 2 << 20 })
		large := func(n int) []byte {
			return ask{"test.large", fmt.Sprintf(`{"bytes": %d, "node_id": "w4"}`, n), DistributedMaster, allNodes}.JSON()
		}
		for name, n := range map[string]int{"of the node that runs it": 3 << 20, "of the node between": 3 << 19} {
			answer, err := w3.Ask(t.Context(), "7", large(n))
			if err == nil {
				err = read(t, answer).Err
			}
			if !errcode.Has(err, errcode.Busy) {
				t.Errorf("%s: got %.200s %v", name, answer, err)
			}
		}
		for _, n := range []*engine{w.engine, w3.engine, w4.engine} {
			n.checkIdle(t)
		}
	})
}
