package keysync

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/keytable"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/status"
	"testudo/internal/platform/status/export"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/pairtest"
)

func keyLines(first, last int) string {
	var text strings.Builder
	for id := first; id <= last; id++ {
		fmt.Fprintf(&text, "%03d host-%d any %064x\n", id, id, id)
	}
	return text.String()
}

// node is a home with its table of keys.
type node struct {
	*keytable.Table
	t    *testing.T
	root *os.Root
}

func newNode(t *testing.T, keys string) node {
	root, err := os.OpenRoot(t.TempDir())
	check.Must(t, err, root.Mkdir("etc", 0o750), root.WriteFile(layout.Keys, []byte(keys), 0o640))
	t.Cleanup(func() { root.Close() })
	return node{keytable.Open(keytable.File{Home: root, NoSync: true}), t, root}
}

func (n node) edit(e keytable.Edit) { check.Must(n.t, n.Apply(n.Checksum(), []keytable.Edit{e})) }
func (n node) add(first, last int)  { n.edit(keytable.Edit{Append: []byte(keyLines(first, last))}) }

func (n node) remove(id int) {
	l, _ := n.Text().Find(keytable.ID, fmt.Sprint(id), nil)
	n.edit(keytable.Edit{Wipe: []keytable.Span{l.Span()}})
}

// overwrite replaces client.keys as another program would.
func (n node) overwrite(keys string) {
	check.Must(n.t, n.root.WriteFile("etc/new", []byte(keys), 0o640), n.root.Rename("etc/new", layout.Keys))
	n.Refresh()
}

func (n node) file() []byte {
	data, err := n.root.ReadFile(layout.Keys)
	check.Must(n.t, err)
	return data
}

// pair is a master and a worker.
type pair struct {
	master, worker node
	m              *Master
	w              *Worker
	health         *status.Board
	masterEnd      *pairtest.End
	stop           func()

	mu      sync.Mutex
	repairs []Repair
	refusal error
}

func newPair(t *testing.T, masters, workers string) *pair {
	p := &pair{master: newNode(t, masters), worker: newNode(t, workers), health: status.NewBoard()}
	p.m = NewMaster(p.master.Table)
	p.m.Release(p.master.Text())
	p.w = NewWorker(WorkerConfig{Table: p.worker.Table, Wait: maxWait, Health: p.health, Rescue: func(_ context.Context, _ *session.Session, r Repair) error {
		p.mu.Lock()
		defer p.mu.Unlock()
		r.Checksum = 0
		p.repairs = append(p.repairs, r)
		return p.refusal
	}})
	p.w.cfg.Metrics = status.NewRegistry("testudo")
	p.w.cfg.Metrics.Declare(Metrics)
	return p
}

// fetched returns the number of bytes that repairs have fetched.
func (p *pair) fetched() (size float64) {
	page := httptest.NewRecorder()
	export.Metrics(p.w.cfg.Metrics).ServeHTTP(page, httptest.NewRequest(http.MethodGet, "/metrics", nil))
	_, value, _ := strings.Cut(page.Body.String(), "\ntestudo_key_repair_bytes_total ")
	_, err := fmt.Sscan(value, &size)
	check.Must(p.master.t, err)
	return size
}

func (p *pair) connect() {
	p.masterEnd, _, p.stop = pairtest.Connect(p.master.t, "w", false, pairtest.Of(p.m.Offer), pairtest.Of(p.w.Offer))
}

// wantEqual lets a moment pass, and checks that the files are equal after the given repairs.
func (p *pair) wantEqual(repairs ...Repair) {
	t := p.master.t
	t.Helper()
	pairtest.Quiet(200 * time.Millisecond)
	p.mu.Lock()
	defer p.mu.Unlock()
	if !bytes.Equal(p.master.file(), p.worker.file()) || fmt.Sprint(p.repairs) != fmt.Sprint(repairs) || !p.w.InStep(t.Context()) {
		t.Errorf("files of %d and %d bytes after the repairs %+v, want %+v", len(p.master.file()), len(p.worker.file()), p.repairs, repairs)
	}
	p.repairs = nil
}

func TestExchange_SendsEdits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPair(t, keyLines(1, 2000), "")
		p.connect()
		p.wantEqual(Repair{First: true})
		before, _ := p.worker.root.Stat(layout.Keys)
		p.master.add(2001, 2001)
		reached := p.m.Reached()
		if reached(p.masterEnd.Session) || !p.w.Await(2001, agent.NewSecret(fmt.Sprintf("%064x", 2001))) {
			t.Error("the new key is confirmed too early, or doesn't arrive")
		}
		p.master.remove(7)
		p.wantEqual()
		if after, _ := p.worker.root.Stat(layout.Keys); !os.SameFile(before, after) || !reached(p.masterEnd.Session) {
			t.Error("the worker's file was replaced, or the key isn't confirmed")
		}
		pairtest.Quiet(time.Hour)
		p.master.edit(keytable.Edit{Compact: true})
		p.wantEqual()
	})
}

func TestExchange_ANewWorkerReplaysNoHistory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPair(t, "", "")
		p.master.add(1, 2)
		p.master.remove(1)
		p.connect()
		p.wantEqual(Repair{First: true})
	})
}

func TestExchange_ContinuesAfterAnAbsenceAndAtAnotherMaster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPair(t, keyLines(1, 100), keyLines(1, 100))
		p.master.remove(3)
		p.master.edit(keytable.Edit{Compact: true})
		p.master.add(101, 110)
		p.connect()
		p.wantEqual()
		p.stop()

		// The worker becomes the master of a node that has missed all of this.
		next := newPair(t, "", keyLines(1, 100))
		next.master, next.m = p.worker, NewMaster(p.worker.Table)
		next.m.Release(p.worker.Text())
		next.connect()
		next.wantEqual()
	})
}

func TestExchange_RepairFetchesOnlyWhatDiffers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all := keyLines(1, 20_000)
		p := newPair(t, keyLines(1, 49)+keyLines(51, 20_001), all)
		p.connect()
		p.wantEqual(Repair{Keys: 20_000, Lost: 1, First: true})
		if fetched := p.fetched(); fetched == 0 || fetched > float64(len(all)/20) {
			t.Errorf("fetched %v of %d bytes", fetched, len(all))
		}
		for _, edited := range []string{"", all + "030000 own any k\n", "\xff\xfe0\x00", strings.ReplaceAll(string(p.master.file()), "\n", "\r\n")} {
			p.worker.overwrite(edited)
			pairtest.Quiet(200 * time.Millisecond)
			if !bytes.Equal(p.master.file(), p.worker.file()) {
				t.Errorf("an edit of %d bytes isn't undone at once", len(edited))
			}
		}
	})
}

func TestExchange_AnotherProgramsVersionWaitsForItsRelease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPair(t, keyLines(1, 10), "")
		p.master.overwrite("")
		p.m.Hold(func() *keytable.Text { return nil })
		p.connect()
		pairtest.Quiet(time.Minute)
		if string(p.worker.file()) != keyLines(1, 10) {
			t.Errorf("a new worker has %q, want the last released keys", p.worker.file())
		}
		p.repairs = nil
		p.m.Release(p.master.Text())
		p.wantEqual(Repair{Keys: 10, Lost: 10})
	})
}

func TestExchange_WaitsQuietlyWhileTheMasterHasNoVersion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPair(t, keyLines(1, 3), strings.ReplaceAll(keyLines(1, 2), "\n", "\r\n"))
		p.m = NewMaster(p.master.Table)
		p.m.Hold(func() *keytable.Text { return nil })
		p.connect()
		pairtest.Quiet(time.Second)
		p.m.mu.Lock()
		clear(p.m.workers) // each request fills it again
		p.m.mu.Unlock()
		pairtest.Quiet(time.Second)
		p.m.mu.Lock()
		if len(p.m.workers) > 0 {
			t.Error("the worker polls instead of waiting")
		}
		p.m.mu.Unlock()
		p.m.Release(p.master.Text())
		p.wantEqual(Repair{Keys: 2, First: true})
	})
}

func TestExchange_KeepsTheFileWhileItCannotBeSaved(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPair(t, "", keyLines(1, 10))
		p.refusal = errors.New("no space")
		p.connect()
		pairtest.Quiet(time.Minute)
		if p.w.InStep(t.Context()) || string(p.worker.file()) != keyLines(1, 10) || !strings.Contains(fmt.Sprint(p.health.All()), "no space") {
			t.Errorf("file %q, conditions %v", p.worker.file(), p.health.All())
		}
		p.mu.Lock()
		p.refusal = nil
		p.mu.Unlock()
		pairtest.Quiet(followRetries.Max)
		if !p.w.InStep(t.Context()) || len(p.worker.file()) > 0 || len(p.health.All()) > 0 {
			t.Errorf("file %q, conditions %v", p.worker.file(), p.health.All())
		}
	})
}

func TestExchange_AFailingRepairRepeatsLittle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all := keyLines(1, 10)
		p := newPair(t, all, all)
		p.refusal = errors.New("no space")
		p.connect()
		p.wantEqual()
		p.worker.overwrite(keyLines(11, 11))
		pairtest.Quiet(time.Minute)
		p.mu.Lock()
		defer p.mu.Unlock()
		if len(p.repairs) != 7 || !p.repairs[0].Edited || p.repairs[1].Edited || int(p.fetched()) != len(all) {
			t.Errorf("fetched %v bytes for a file of %d, in the repairs %+v", p.fetched(), len(all), p.repairs)
		}
	})
}

func TestAwait_LeavesTheKeyToTheCallerOnlyWithoutTheFeature(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPair(t, keyLines(1, 2), "")
		secret := agent.NewSecret(fmt.Sprintf("%064x", 2))
		repairing := make(chan struct{})
		p.w.cfg.Rescue = func(context.Context, *session.Session, Repair) error {
			<-repairing
			return nil
		}
		p.connect()
		synctest.Wait()
		time.AfterFunc(awaitTime/2, func() { close(repairing) })
		if !p.w.Await(2, secret) || string(p.worker.file()) != keyLines(1, 2) {
			t.Error("Await doesn't wait for the repair")
		}
		if !p.w.Await(3, secret) {
			t.Error("the caller is to add a key that the master holds back")
		}
		p.stop()
		pairtest.Connect(t, "w", false, pairtest.Of(), pairtest.Of(p.w.Offer))
		synctest.Wait()
		if p.w.Await(3, secret) {
			t.Error("the caller isn't to add the key under a Wazuh master")
		}
	})
}

func TestAwaitRescue_FailsOnlyWithKeysToLose(t *testing.T) {
	for _, own := range []string{"", keyLines(2, 3)} {
		synctest.Test(t, func(t *testing.T) {
			p := newPair(t, keyLines(1, 1), own)
			p.refusal = errors.New("no space")
			p.connect()
			synctest.Wait()
			if err := p.w.AwaitRescue(t.Context()); (err == nil) != (own == "") {
				t.Errorf("with the keys %q: %v", own, err)
			}
		})
	}
}

func TestMaster_BoundsAWorkersRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPair(t, keyLines(1, 30_000), "")
		_, w, _ := pairtest.Connect(t, "w", false, pairtest.Of(p.m.Offer), pairtest.Of())
		for name, payload := range map[string]message{
			"too many bytes":  message(nil).spans([]keytable.Span{{Len: maxFetch}, {Len: 1}}),
			"too many pieces": message(nil).spans(make([]keytable.Span, 16*maxPieces)),
			"half a piece":    message(nil).size(1),
		} {
			if _, err := w.Request(t.Context(), cmdFetch, payload); err == nil {
				t.Errorf("%s: no error", name)
			}
		}
		// Each request for changes ends the one before, and the last one ends after maxWait.
		began := time.Now()
		var asking sync.WaitGroup
		for range 3 * maxRequests {
			asking.Go(func() {
				if _, err := w.Request(t.Context(), cmdFollow, message(nil).number(p.master.Checksum()).number(1<<62).flag(true)); err != nil {
					t.Error(err)
				}
			})
			synctest.Wait()
		}
		asking.Wait()
		if time.Since(began) != maxWait {
			t.Errorf("answered after %v", time.Since(began))
		}
	})
}

// FuzzReader checks that a master's edits and chunks are refused or harmless.
func FuzzReader(f *testing.F) {
	f.Add([]byte(message(nil).edit(keytable.Edit{Wipe: []keytable.Span{{At: 0, Len: 79}}, Append: []byte(keyLines(4, 4))}).edit(keytable.Edit{Compact: true})))
	f.Add([]byte(message(nil).number(7).size(minChunk).number(8).size(1)))
	f.Fuzz(func(t *testing.T, payload []byte) {
		text := keytable.Of([]byte(keyLines(1, 3)))
		for _, e := range (&reader{rest: payload}).edits() {
			if text.Check(e) == nil {
				text.Apply(e)
			}
		}
		if got, want := text.Summary().Checksum, keytable.Of(text.Bytes()).Summary().Checksum; got != want {
			t.Errorf("checksum %x, want %x", got, want)
		}
		if list, _ := (&reader{rest: payload}).chunks(0); len(list) > len(payload) {
			t.Errorf("%d chunks", len(list))
		}
	})
}
