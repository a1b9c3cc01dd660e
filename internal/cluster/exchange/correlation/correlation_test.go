package correlation

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/platform/status"
	"testudo/internal/testkit/pairtest"
)

// pair holds a master, a worker and the records that the master has counted.
type pair struct {
	t      *testing.T
	master *Master
	worker *Worker
	health *status.Board

	mu      sync.Mutex
	counted []string
	skew    time.Duration
}

// newPair returns a master and a worker that aren't connected yet. If the hook "before"
// is set, the master calls it ahead of counting each batch.
func newPair(t *testing.T, before func() error) *pair {
	p := &pair{t: t, health: status.NewBoard()}
	p.worker = NewWorker(p.health, slog.New(slog.DiscardHandler))
	p.master = NewMaster(func(records [][]byte, skew time.Duration) error {
		if before != nil {
			if err := before(); err != nil {
				return err
			}
		}
		p.mu.Lock()
		defer p.mu.Unlock()
		for _, record := range records {
			p.counted, p.skew = append(p.counted, string(bytes.TrimSpace(record))), skew
		}
		return nil
	})
	return p
}

func (p *pair) connect() (worker *pairtest.End, stop func()) {
	_, worker, stop = pairtest.Connect(p.t, "w1", false, pairtest.Of(p.master.Offer), pairtest.Of(p.worker.Offer))
	return worker, stop
}

// expect checks that the master has counted exactly the given space-separated records.
// It also checks that the worker's health warning contains the text "condition", or
// that there is no warning if that text is empty.
func (p *pair) expect(counted, condition string) {
	p.t.Helper()
	pairtest.Quiet(2 * retryTime)
	p.mu.Lock()
	defer p.mu.Unlock()
	if got := strings.Join(p.counted, " "); got != counted {
		p.t.Errorf("counted %q, want %q", got, counted)
	}
	if all := p.health.All(); (len(all) == 0) != (condition == "") || !strings.Contains(fmt.Sprint(all), condition) {
		p.t.Errorf("conditions %v, want %q", all, condition)
	}
}

func TestExchange_LostReplyCountsOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		proceed := make(chan error)
		p := newPair(t, func() error { return <-proceed })
		end, stop := p.connect()
		p.worker.Send([]byte("a"))
		p.expect("", "")
		if _, err := end.Request(t.Context(), command, (&batch{id: 1}).payload()); err == nil {
			t.Error("the master takes two batches of a worker at once")
		}
		end.Close(errors.New("cut"))
		close(proceed)
		stop()
		p.worker.Send([]byte("b"))
		p.connect()
		p.expect("a b", "")
	})
}

func TestExchange_RefusedBatchIsRepeated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ready := time.Now().Add(3 * retryTime)
		p := newPair(t, func() error {
			if time.Now().Before(ready) {
				return errors.New("no ruleset yet")
			}
			return nil
		})
		p.connect()
		p.worker.Send([]byte("a"))
		p.expect("", "no ruleset yet")
		p.expect("a", "")
	})
}

func TestExchange_MasterWithoutTheFeature(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPair(t, nil)
		_, _, stop := pairtest.Connect(t, "w1", true, pairtest.Of(), pairtest.Of(p.worker.Offer))
		p.worker.Send([]byte("a"))
		p.expect("", "doesn't offer it")
		stop()
		p.connect()
		p.expect("a", "")
	})
}

func TestExchange_FullQueueDropsTheOldest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPair(t, nil)
		for i := range 20 {
			p.worker.Send(fmt.Appendf(bytes.Repeat([]byte(" "), maxBatchBytes-2), "%2d", i))
		}
		p.worker.Send(make([]byte, maxBatchBytes+1))
		p.expect("", "send queue is full")
		p.connect()
		p.expect("4 5 6 7 8 9 10 11 12 13 14 15 16 17 18 19", "")
		if sent, dropped := p.worker.Counts(); sent != 16 || dropped != 5 {
			t.Errorf("%d sent, %d dropped", sent, dropped)
		}
	})
}

// The master treats a single batch with an old timestamp as a network delay. Only if
// all batches have old timestamps does it conclude that the worker's clock is behind.
func TestMaster_MeasuresSkew(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPair(t, nil)
		_, end, _ := pairtest.Connect(t, "w1", false, pairtest.Of(p.master.Offer), pairtest.Of())
		for i, step := range []struct{ behind, want time.Duration }{
			{-time.Hour, -time.Hour}, {-time.Hour + 8*time.Second, -time.Hour}, {-time.Hour, -time.Hour},
			{0, -time.Hour}, {0, 0},
		} {
			b := batch{id: uint64(i), sent: time.Now().Add(-step.behind), records: [][]byte{[]byte("a")}}
			if _, err := end.Request(t.Context(), command, b.payload()); err != nil || p.skew.Round(time.Second) != step.want {
				t.Errorf("batch %d: skew %v, %v", i, p.skew, err)
			}
			pairtest.Quiet(clockPeriod)
		}
	})
}

func TestMaster_BoundsNames(t *testing.T) {
	m := newPair(t, nil).master
	for i := range maxWorkers + 1 {
		if _, err := m.take(fmt.Sprint(i), &batch{records: [][]byte{nil}}, 0); err != nil || len(m.lastBatch) > maxWorkers {
			t.Fatalf("%d names, %v", len(m.lastBatch), err)
		}
	}
}

func FuzzParseBatch(f *testing.F) {
	f.Add((&batch{id: 7, records: [][]byte{[]byte("a"), nil}}).payload())
	f.Add((&batch{records: make([][]byte, maxBatchRecords+1)}).payload())
	f.Fuzz(func(t *testing.T, payload []byte) {
		if b, err := parseBatch(payload); err == nil && (len(b.records) > maxBatchRecords || !bytes.Equal(b.payload(), payload)) {
			t.Errorf("%d records from %q", len(b.records), payload)
		}
	})
}
