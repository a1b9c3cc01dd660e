package member

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/cluster/transport/session"
	"testudo/internal/cluster/transport/wire"
	"testudo/internal/installation/errcode"
	"testudo/internal/testkit/peertest"
)

func TestMaster_RemembersWhoLeft(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		w := newWorld(t, nil)
		began := time.Now()
		g := w.join("w1")
		synctest.Wait()
		if _, known := w.Departed("w1"); known {
			t.Error("a connected worker has departed")
		}
		time.Sleep(time.Minute)
		g.Close()
		synctest.Wait()
		d, known := w.Departed("w1")
		if !known || d.Address != "10.0.0.2" || !d.Connected.Equal(began) || !d.Ended.Equal(time.Now()) || d.Numbered != nil || !strings.Contains(d.Reason, "the worker closed the connection") {
			t.Errorf("%+v, %v", d, known)
		}
		w.join("w2")
		time.Sleep(4 * time.Minute)
		if d, known := w.Departed("w2"); !known || d.Reason != "it was silent for more than 2m0s, so the master closed the connection" {
			t.Errorf("%+v, %v", d, known)
		}
		if absent := w.Absent(); len(absent) != 2 || absent[0].Name != "w1" {
			t.Errorf("absent: %+v", absent)
		}
		g = w.join("w1")
		synctest.Wait()
		if absent := w.Absent(); len(absent) != 1 || absent[0].Name != "w2" {
			t.Errorf("absent: %+v", absent)
		}
		g.Raw([]byte(strings.Repeat("x", 100)))
		synctest.Wait()
		if d, known := w.Departed("w1"); !known || d.Reason == "" || strings.Contains(d.Reason, "the worker closed the connection") {
			t.Errorf("after a broken frame: %+v, %v", d, known)
		}
	})
}

func TestMaster_RemembersWhomItRefused(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		w := newWorld(t, nil)
		first := time.Now()
		for range 3 {
			g := w.dial("10.0.0.3")
			g.Ask("hello", "w1 wazuh worker 4.3.11")
			g.Close()
			time.Sleep(time.Second)
		}
		r, known := w.Refused("w1")
		if !known || r.Times != 3 || r.Address != "10.0.0.3" || r.Version != "4.3.11" || r.Cluster != "wazuh" || r.Numbered.Code != errcode.WrongVersion ||
			!r.Since.Equal(first) || !r.Last.Equal(first.Add(2*time.Second)) {
			t.Errorf("%+v, %v", r, known)
		}
		if list := w.Refusals(); len(list) != 1 {
			t.Errorf("%+v", list)
		}
		w.join("w1")
		synctest.Wait()
		if _, known := w.Refused("w1"); known {
			t.Error("it is not refused any more")
		}
	})
}

func TestMaster_RemembersStrangers(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		w := newWorld(t, nil)
		for _, host := range []string{"10.0.0.4", "10.0.0.5", "10.0.0.4"} {
			g := w.dial(host)
			g.UseKey(peertest.NewKey(t, strings.Repeat("x", 32)))
			_ = g.Try(1, "hello", "w1 wazuh worker 4.7.5")
			synctest.Wait()
			g.Close()
			time.Sleep(time.Second)
		}
		list := w.Undecryptable()
		if len(list) != 2 || list[0].Address != "10.0.0.4" || list[0].Times != 2 || list[0].Numbered == nil || list[0].Numbered.Code != errcode.Decrypt {
			t.Errorf("%+v", list)
		}
	})
}

// The master remembers a limited number of departed workers and of each kind of
// rejected peer, and forgets the oldest first.
func TestMemory_Bound(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		m := newHistory()
		for i := range 2 * maxRemembered {
			name := fmt.Sprint("w", i)
			m.left(&member{name: name, session: new(session.Session)}, nil, 0)
			m.refuse(session.Hello{Name: name, Cluster: strings.Repeat("c", 1000)}, "a", errcode.New(errcode.WrongCluster, nil))
			m.stranger(name, errors.New("x"), false)
			m.stranger(name, &wire.RefusedError{Command: "hello", Reason: wire.ReasonToken}, false)
			time.Sleep(time.Millisecond)
		}
		if len(m.undecryptable) != maxRemembered {
			t.Errorf("%d undecryptable peers", len(m.undecryptable))
		}
		if len(m.departed) != maxRemembered || len(m.refused) != maxRemembered || len(m.strangers) != maxRemembered {
			t.Errorf("%d, %d, %d", len(m.departed), len(m.refused), len(m.strangers))
		}
		last := fmt.Sprint("w", 2*maxRemembered-1)
		if _, known := m.departed[last]; !known || len(m.refused[last].Cluster) != 128 || m.strangers[last].Times != 1 {
			t.Error("the last one is not remembered")
		}
		if _, known := m.departed["w0"]; known {
			t.Error("the first one is remembered")
		}
	})
}

func TestWorker_Problem(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		w := newWorld(t, nil)
		worker := w.startWorker("w1", nil)
		synctest.Wait()
		if problem := worker.Problem(); problem.Exists() {
			t.Errorf("%+v", problem)
		}
		w.stop()
		began := time.Now()
		time.Sleep(time.Minute)
		problem := worker.Problem()
		if worker.MasterAddress() != masterAddress || problem.Text != "the connection is refused" || problem.Failures < 3 || problem.Since.Before(began) || problem.Since.After(began.Add(time.Second)) || problem.Remedy == "" {
			t.Errorf("%+v", problem)
		}
	})
}

func TestWorker_ProblemHasItsNumber(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*WorkerConfig)
		code   errcode.Code
		text   string
	}{
		"refused":   {func(c *WorkerConfig) { c.Hello.Version = "4.3.11" }, errcode.WrongVersion, "the master refuses this worker: Error 3031"},
		"other key": {func(c *WorkerConfig) { c.Session.Key, _ = wire.NewKey(strings.Repeat("x", 32)) }, 0, "without a reply"},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T) {
				worker := newWorld(t, nil).startWorker("w1", c.change)
				time.Sleep(3 * time.Second)
				problem := worker.Problem()
				if !strings.Contains(problem.Text, c.text) || problem.Remedy == "" {
					t.Errorf("%+v", problem)
				}
				if c.code != 0 && !errcode.Has(problem.Err, c.code) {
					t.Errorf("%v", problem.Err)
				}
			})
		})
	}
}
