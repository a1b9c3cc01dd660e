package member

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/testkit/peertest"
)

func TestMaster_ExpectKeepsTheNewest(t *testing.T) {
	var workers []Departure
	for i := range 2 * maxRemembered {
		workers = append(workers, Departure{Name: fmt.Sprint("w", i), Ended: time.Unix(int64(1000-i), 0)})
	}
	m := NewMaster(MasterConfig{})
	m.Expect(workers)
	if absent := m.Absent(); len(absent) != maxRemembered || absent[0].Name != "w0" || !absent[0].BeforeStart {
		t.Errorf("%d absent, first %+v", len(absent), absent[0])
	}
}

func TestMaster_Forget(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		w := newWorld(t, nil)
		g := w.join("w1")
		failing := func() error { return errFiles }
		if err := w.Forget("w1", failing); !errors.Is(err, ErrConnected) {
			t.Errorf("connected: %v", err)
		}
		g.Close()
		synctest.Wait()
		if err := w.Forget("w1", failing); !errors.Is(err, errFiles) || len(w.Absent()) != 1 {
			t.Errorf("not erased: %v, %v", err, w.Absent())
		}
		if err := w.Forget("w1", func() error { return nil }); err != nil || len(w.Absent()) != 0 {
			t.Errorf("erased: %v, %v", err, w.Absent())
		}
	})
}

// A node with a wrong key is listed as long as it keeps trying. Neither port scans nor
// other workers at the same address remove it from the list.
func TestMaster_Undecryptable(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		w := newWorld(t, nil)
		w.join("w2").Close()
		g := w.dial("10.0.0.2")
		g.UseKey(peertest.NewKey(t, strings.Repeat("x", 32)))
		_ = g.Try(1, "hello", "w2 wazuh worker 4.7.5")
		w.dial("10.0.0.3").Ask("hello", "w3 other worker 4.7.5")
		synctest.Wait()
		w.join("w1")
		probes := []string{"GET / HTTP/1.1\r\nHost: x\r\n\r\n", string(make([]byte, 64)), "\r\n"}
		for i := range 2 * maxRemembered {
			scan := w.dial(fmt.Sprintf("10.0.%d.%d", i/200, i%200))
			scan.Raw([]byte(probes[i%len(probes)]))
			scan.Close()
			synctest.Wait()
		}
		if peers := w.Undecryptable(); len(peers) != 1 || peers[0].Address != "10.0.0.2" || len(w.Refusals()) != 1 {
			t.Errorf("%+v, %+v", peers, w.Refusals())
		}
		time.Sleep(retryWindow + time.Second)
		if n := len(w.Undecryptable()) + len(w.Refusals()); n > 0 {
			t.Errorf("%d peers are reported that have stopped trying", n)
		}
	})
}
