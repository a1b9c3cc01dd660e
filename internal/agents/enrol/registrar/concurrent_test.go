package registrar

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"testudo/internal/agents/enrol/enrolment"
	"testudo/internal/agents/enrol/keystore"
	"testudo/internal/testkit/long"
)

// history records the answers that the clients received.
type history struct {
	mu           sync.Mutex
	given        map[string]keystore.Entry // keys that were handed out, by id
	removed      map[string]bool           // ids whose removal was acknowledged
	duplicateIDs []string
}

func (h *history) recordKey(e keystore.Entry) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if _, before := h.given[e.ID]; before {
		h.duplicateIDs = append(h.duplicateIDs, e.ID)
	}
	h.given[e.ID] = e
}

// Many clients enrol and remove agents concurrently through the master, a worker and
// the socket. They draw names and addresses from a small pool, to cause conflicts.
func TestConcurrent(t *testing.T) {
	for name, tt := range map[string]struct {
		force   enrolment.Force
		comings bool // the database fails every other second
	}{
		"no replacement":                    {enrolment.Force{}, false},
		"replacement":                       {replaceAll(), false},
		"no replacement, flapping database": {enrolment.Force{}, true},
		"replacement, flapping database":    {replaceAll(), true},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, w *fixture) {
				h := &history{given: map[string]keystore.Entry{}, removed: map[string]bool{}}
				worker := w.worker(true)
				defer startWorker(worker)()
				var clients, weather sync.WaitGroup
				each := long.Pick(8, 30)
				if testing.Short() {
					each = 8
				}
				for i := range 64 {
					clients.Go(func() { w.client(t, h, worker, rand.New(rand.NewPCG(1, uint64(i))), each) })
				}
				over := make(chan struct{})
				if tt.comings {
					weather.Go(func() { w.flapDatabase(over) })
				}
				clients.Wait()
				close(over)
				weather.Wait()
				advance(time.Minute)
				w.check(t, h, !tt.force.Enabled)
			}, withForce(tt.force))
		})
	}
}

// flapDatabase makes the database fail every other second until over is closed.
func (w *fixture) flapDatabase(over chan struct{}) {
	for away := errDown; ; {
		w.db.setError(away)
		select {
		case <-over:
			w.db.setError(nil)
			return
		case <-time.After(time.Second):
		}
		away = nil
		if w.db.currentError() == nil {
			away = errDown
		}
	}
}

// client performs n random operations in sequence.
func (w *fixture) client(t *testing.T, h *history, worker *Worker, r *rand.Rand, n int) {
	for range n {
		time.Sleep(time.Duration(r.IntN(3)) * time.Second / 4)
		name := fmt.Sprintf("web-%d", r.IntN(150))
		address := "any"
		if r.IntN(2) == 0 {
			address = fmt.Sprintf("10.0.0.%d", r.IntN(100))
		}
		switch r.IntN(8) {
		case 0:
			w.removeAgent(h, fmt.Sprintf("%03d", 1+r.IntN(400)))
		case 1:
			message := enrolment.Message{Function: "add", Arguments: enrolment.Arguments{Name: name, IP: address}}
			if a, err := enrolment.ParseAnswer(w.Answer(context.Background(), message.JSON())); err != nil {
				t.Error(err)
			} else if a.Refusal == nil {
				h.recordKey(keystore.Entry{ID: a.ID, Name: a.Name, Address: a.IP, Secret: a.Key})
			}
		default:
			register := w.Register
			if r.IntN(2) == 0 {
				register = worker.Register
			}
			reg, err := register(context.Background(), request(t, line(name, "IP:'"+address+"'")), "")
			if err != nil {
				continue
			}
			if r.IntN(10) == 0 {
				reg.Lost(context.Background())
				continue
			}
			h.recordKey(reg.Entry)
			reg.Delivered()
		}
	}
}

func (w *fixture) removeAgent(h *history, id string) {
	answer := w.Answer(context.Background(), []byte(`{"function":"remove","arguments":{"id":"`+id+`"}}`))
	if strings.Contains(string(answer), `"error":0`) {
		h.mu.Lock()
		defer h.mu.Unlock()
		h.removed[id] = true
	}
}

// check compares the keys and the database with the history. Pass kept as true if
// agents can't be replaced: every key that was handed out must then exist, unless a
// client removed it.
func (w *fixture) check(t *testing.T, h *history, kept bool) {
	live := w.liveKeys(t)
	if len(h.duplicateIDs) > 0 {
		t.Error("ids given twice:", h.duplicateIDs)
	}
	names, addresses := map[string]string{}, map[string]string{}
	for id, e := range live {
		told, known := h.given[id]
		if !known || !told.Secret.Equal(e.Secret) || told.Name != e.Name {
			t.Errorf("agent %s wasn't handed to any client", id)
		}
		if before, taken := names[e.Name]; taken {
			t.Errorf("%s and %s have the name %s", before, id, e.Name)
		}
		names[e.Name] = id
		if before, taken := addresses[e.Address]; taken && e.Address != enrolment.AnyAddress {
			t.Errorf("%s and %s have the address %s", before, id, e.Address)
		}
		addresses[e.Address] = id
		if row, exists := w.db.row(numericID(e)); !exists || row.Name != e.Name || !row.Key.Equal(e.Secret) {
			t.Errorf("agent %s has the row %v", id, row)
		}
		if h.removed[id] {
			t.Errorf("agent %s is there after its removal", id)
		}
	}
	for id := range h.given {
		if _, exists := live[id]; kept && !exists && !h.removed[id] {
			t.Errorf("agent %s has been given a key that is gone", id)
		}
	}
	if w.db.len() != len(live) || len(w.locks.named) != 0 || w.rows.reserved != 0 || w.holds.len() > 0 && kept {
		t.Errorf("%d rows of %d agents, %d locks, %d reserved, %d held", w.db.len(), len(live),
			len(w.locks.named), w.rows.reserved, w.holds.len())
	}
	if len(h.given) < 100 {
		t.Errorf("only %d keys were given out", len(h.given))
	}
}

// FuzzAnswer checks that every reply to a JSON message is valid JSON and that
// client.keys stays parseable.
func FuzzAnswer(f *testing.F) {
	f.Add([]byte(`{"function":"add","arguments":{"name":"a","ip":"any","id":"7","key":"k","groups":"default"}}`))
	f.Add([]byte(`{"function":"add","arguments":{"name":"a\u0085b","ip":"!10.0.0.1/24","held":true}}`))
	f.Add([]byte(`{"function":"remove","arguments":{"id":"007"}}`))
	f.Add([]byte(`{"function":"confirm","arguments":{"id":",,"}}`))
	f.Add([]byte(`getconfig auth`))
	w := newFixture(f)
	f.Fuzz(func(t *testing.T, message []byte) {
		answer := w.Answer(t.Context(), message)
		if len(message) > 0 && message[0] == '{' && !json.Valid(answer) {
			t.Errorf("%q", answer)
		}
		text, err := os.ReadFile(filepath.Join(w.dir, "etc/client.keys"))
		if err != nil && w.keys.Len() > 0 {
			t.Fatal(err)
		}
		lines := 0
		for l := range strings.Lines(string(text)) {
			if len(strings.Fields(l)) != 4 {
				t.Fatalf("%q", l)
			}
			if !strings.Contains(l, " !") {
				lines++
			}
		}
		if lines != w.keys.Len() {
			t.Errorf("%d lines of %d agents", lines, w.keys.Len())
		}
	})
}
