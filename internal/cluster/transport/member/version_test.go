package member

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sort"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/wazuhversion"
	"testudo/internal/testkit/peertest"
)

// newChooser returns the Chooser of a node that starts in dir.
func newChooser(t *testing.T, dir, setting string) *wazuhversion.Chooser {
	t.Helper()
	if err := os.MkdirAll(filepath.Join(dir, filepath.Dir(layout.SavedVersion)), 0o700); err != nil {
		t.Fatal(err)
	}
	c, err := wazuhversion.NewChooser(wazuhversion.ChooserConfig{Home: dir, Setting: setting, Log: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func pass(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

func wantPresented(t *testing.T, c *wazuhversion.Chooser, want string) {
	t.Helper()
	if got := c.Presented.Get().String(); got != want {
		t.Errorf("the node presents %s, want %s", got, want)
	}
}

// joinAs connects a Wazuh worker.
func (w *world) joinAs(name, version string) *peertest.Peer {
	w.t.Helper()
	g := w.dial("10.0.0.2")
	g.OK("hello", name+" wazuh worker "+version)
	return g
}

func (w *world) startChoosing(name, setting string) (*testWorker, *wazuhversion.Chooser) {
	c := newChooser(w.t, w.t.TempDir(), setting)
	return w.startWorker(name, func(cfg *WorkerConfig) { cfg.Chooser = c }), c
}

func (w *world) wantVersions(want string) {
	w.t.Helper()
	var list []string
	for _, m := range w.Members() {
		list = append(list, m.Name+"="+m.Version)
	}
	sort.Strings(list)
	if strings.Join(list, " ") != want {
		w.t.Errorf("the master lists %v, want %s", list, want)
	}
}

// autoWorld starts a master without a fixed version in dir.
func autoWorld(t *testing.T, dir string) (*world, *wazuhversion.Chooser) {
	c := newChooser(t, dir, wazuhversion.Auto)
	return newWorld(t, func(cfg *MasterConfig) { cfg.Chooser, cfg.MaxSilence = c, time.Hour }), c
}

func TestMaster_AcceptsEverySupportedRelease(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		c := newChooser(t, t.TempDir(), "4.9.2")
		w := newWorld(t, func(cfg *MasterConfig) { cfg.Chooser = c })
		w.joinAs("a", "4.15.0")
		w.joinAs("b", "4.16.0")
		pass(time.Minute)
		w.joinAs("c", "4.4.0")
		w.wantVersions("a=4.15.0 b=4.16.0 c=4.4.0")
		wantPresented(t, c, "4.9.2")
		if n := w.lines.Count("wasn't tested with"); n != 1 {
			t.Errorf("%d warnings:\n%s", n, w.lines)
		}
	})
}

func TestMaster_NamesWazuhWorkersWithLongHashes(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		w, _ := autoWorld(t, t.TempDir())
		w.joinAs("short", "4.14.9")
		w.joinAs("long", "4.14.10")
		w.startChoosing("testudo", "4.14.12")
		pass(time.Minute)
		if got := w.WorkersWithLongHashes(); len(got) != 1 || got[0].Name != "long" {
			t.Errorf("got %+v", got)
		}
	})
}

func TestMaster_OfANewHomeNamesOlderWorkers(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		dir := t.TempDir()
		if err := errors.Join(os.Mkdir(filepath.Join(dir, "etc"), 0o700), os.WriteFile(filepath.Join(dir, wazuhversion.FirstPath), wazuhversion.First(dir), 0o600)); err != nil {
			t.Fatal(err)
		}
		w, c := autoWorld(t, dir)
		w.joinAs("first", "4.7.5")
		w.joinAs("admits-all", "4.4.5")
		w.joinAs("same-series", "4.14.1")
		w.startChoosing("follower", wazuhversion.Auto)
		pass(time.Minute)
		w.joinAs("late", "4.13.1")
		pass(time.Minute)
		wantPresented(t, c, "4.14.7")
		w.wantVersions("admits-all=4.4.5 first=4.7.5 follower=4.14.7 late=4.13.1 same-series=4.14.1")
		const text = "newer than itself: "
		if w.lines.Count(text) != 2 || w.lines.Count(text+"first (4.7.5)") != 1 || w.lines.Count(text+"late (4.13.1)") != 1 {
			t.Errorf("wrong warnings:\n%s", w.lines)
		}
	})
}

func TestMaster_RisesWithItsLastWorker(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		w, c := autoWorld(t, t.TempDir())
		a := w.joinAs("a", "4.9.2")
		wantPresented(t, c, "4.9.2")
		follower, followed := w.startChoosing("t", wazuhversion.Auto)
		gone := w.joinAs("gone", "4.9.2")
		w.joinAs("b", "4.14.7")
		pass(time.Minute)
		w.wantVersions("a=4.9.2 b=4.14.7 gone=4.9.2 t=4.9.2")
		since := follower.Connected()

		a.Close()
		gone.Close()
		synctest.Wait()
		w.joinAs("a", "4.14.7")
		pass(time.Minute)
		wantPresented(t, c, "4.9.2")
		if got := w.HeldBackBy(); len(got) != 1 || got[0].Name != "gone" || !got[0].Absent {
			t.Errorf("held back by %v", got)
		}

		if err := w.Forget("gone", func() error { return nil }); err != nil {
			t.Fatal(err)
		}
		pass(2 * riseEvery)
		wantPresented(t, c, "4.14.7")
		wantPresented(t, followed, "4.14.7")
		w.joinAs("old", "4.7.5")
		pass(time.Minute)
		wantPresented(t, c, "4.14.7")
		w.wantVersions("a=4.14.7 b=4.14.7 old=4.7.5 t=4.14.7")
		if !follower.Connected().Equal(since) || len(w.HeldBackBy()) > 0 {
			t.Errorf("the follower has reconnected, or %v hold the version back", w.HeldBackBy())
		}
	})
}

// A Testudo worker raises the master's version only if the worker's own version is fixed.
func TestMaster_IgnoresItsFollowers(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		w, c := autoWorld(t, t.TempDir())
		w.startChoosing("first", wazuhversion.Auto)
		synctest.Wait()
		newer := newChooser(t, t.TempDir(), wazuhversion.Auto)
		newer.Learn(wazuhversion.Newest, wazuhversion.FromMaster)
		w.startWorker("newer", func(cfg *WorkerConfig) { cfg.Chooser = newer })
		pass(time.Minute)
		wantPresented(t, c, "4.7.5")
		wantPresented(t, newer, "4.7.5")
		w.startChoosing("pinned", "4.11.2")
		pass(2 * riseEvery)
		_, older := w.startChoosing("older", "4.9.2")
		pass(time.Minute)
		w.wantVersions("first=4.11.2 newer=4.11.2 older=4.9.2 pinned=4.11.2")
		if got := older.Choice(); got.Master.String() != "4.11.2" || got.Refused {
			t.Errorf("the pinned worker knows %+v", got)
		}
	})
}

// usedWorld starts a master in a home that Testudo 0.1 has already used. It sets a
// long CheckEvery, so that few timers fire.
func usedWorld(t *testing.T) (*world, *wazuhversion.Chooser) {
	dir := t.TempDir()
	if err := os.MkdirAll(filepath.Join(dir, "queue/db/cluster.db"), 0o700); err != nil {
		t.Fatal(err)
	}
	c := newChooser(t, dir, wazuhversion.Auto)
	return newWorld(t, func(cfg *MasterConfig) { cfg.Chooser, cfg.CheckEvery = c, 2*probation }), c
}

func TestMaster_DoesNotRiseForAVisitor(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		w, c := usedWorld(t)
		visitor := w.joinAs("visitor", "4.14.7")
		pass(time.Hour)
		if next := w.PendingRise(); next.Worker != "visitor" || time.Until(next.At) != probation-time.Hour {
			t.Errorf("the next rise is %+v", next)
		}
		visitor.Close()
		pass(time.Minute)
		w.joinAs("visitor", "4.14.7")
		pass(probation - time.Minute)
		wantPresented(t, c, "4.7.5")
		if n := w.lines.Count("if the worker visitor stays connected, the cluster rises to version 4.14.7"); n != 1 {
			t.Errorf("%d warnings:\n%s", n, w.lines)
		}
		pass(2 * time.Minute)
		wantPresented(t, c, "4.14.7")
	})
}

func TestMaster_RisesAtOnceWithAnUpgradedWorker(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		w, c := usedWorld(t)
		w.joinAs("a", "4.7.5").Close()
		synctest.Wait()
		w.joinAs("a", "4.14.9")
		pass(introductionTime + 2*riseEvery)
		wantPresented(t, c, "4.14.9")
	})
}

func TestMaster_DoesNotRiseToAnUnknownSeries(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		w, c := autoWorld(t, t.TempDir())
		w.joinAs("a", "4.99.0")
		pass(time.Minute)
		wantPresented(t, c, "4.7.5")
		w.lines.Want(t, "the worker a asks for version 4.99.0")
	})
}

func TestMaster_AfterARestart(t *testing.T) {
	dir := t.TempDir()
	inBubble(t, func(t *testing.T) {
		w, _ := autoWorld(t, dir)
		w.joinAs("old", "4.9.2")
		w.startChoosing("follower", wazuhversion.Auto)
		synctest.Wait()
	})
	// Restart the master without its full list of workers, as after an election.
	inBubble(t, func(t *testing.T) {
		w, c := autoWorld(t, dir)
		w.Expect([]Departure{{Name: "follower", Version: "4.9.2"}})
		w.joinAs("new", "4.14.7")
		pass(20 * time.Second)
		w.joinAs("old", "4.11.2")
		wantPresented(t, c, "4.9.2")
		pass(time.Minute)
		wantPresented(t, c, "4.11.2") // the absent follower's old version is ignored
	})
}

func TestMaster_CommitsItsVersionFirst(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		var works atomic.Bool
		c := newChooser(t, t.TempDir(), wazuhversion.Auto)
		w := newWorld(t, func(cfg *MasterConfig) {
			cfg.Chooser, cfg.Commit = c, func(context.Context, wazuhversion.Release) error {
				if !works.Load() {
					return errors.New("no majority")
				}
				return nil
			}
		})
		w.joinAs("a", "4.14.7")
		pass(time.Minute)
		wantPresented(t, c, "4.7.5")
		works.Store(true)
		pass(2 * riseEvery)
		wantPresented(t, c, "4.14.7")
	})
}

// strictMaster accepts only its own version, and keeps a refused connection open, like Wazuh's.
type strictMaster struct {
	tells bool // whether it answers get_nodes after a refusal

	mu      sync.Mutex
	version string
	open    *peertest.Peer
	hellos  []string // the versions in the hellos received
}

func newStrictMaster(t *testing.T, version string, tells bool) (*world, *strictMaster) {
	w, m := newWorldWithoutMaster(t), &strictMaster{version: version, tells: tells}
	arrived := newFakeMaster(t, w).arrived
	go func() {
		for {
			select {
			case g := <-arrived:
				m.serve(g)
				if len(arrived) > 0 {
					t.Error("two connections at once")
				}
			case <-t.Context().Done():
				return
			}
		}
	}()
	return w, m
}

func (m *strictMaster) serve(g *peertest.Peer) {
	defer g.Close()
	for {
		f, err := g.Dec.Next()
		if err != nil {
			return
		}
		reply := session.Reply{Command: "err", Payload: []byte("unknown command")}
		m.mu.Lock()
		switch {
		case f.Command == "hello":
			version := strings.Fields(string(f.Payload))[3]
			m.open, m.hellos = g, append(m.hellos, version)
			reply = session.OK("Client added")
			if strings.Contains(strings.Fields(string(f.Payload))[0], ".") {
				reply = session.ErrorReply(errcode.New(errcode.InvalidNodeName, nil))
			} else if version != m.version {
				reply = session.ErrorReply(errcode.New(errcode.WrongVersion, nil))
			}
		case f.Command == "get_nodes" && m.tells:
			reply = session.OK(`{"totalItems": 1, "items": [{"name": "m", "type": "master", "version": "` + m.version + `", "ip": "10.0.0.1"}]}`)
		case f.Command == "echo-c":
			reply.Command = "ok-m"
		}
		m.mu.Unlock()
		_ = g.Try(f.Counter, reply.Command, string(reply.Payload))
	}
}

// become restarts the master with another version.
func (m *strictMaster) become(version string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.version = version
	m.open.Close()
}

func (m *strictMaster) tried() []string {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Clone(m.hellos)
}

func TestWorker_AsksForTheVersion(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		w, m := newStrictMaster(t, "4.11.2", true)
		worker, c := w.startChoosing("w1", wazuhversion.Auto)
		for _, version := range []string{"4.11.2", "4.14.9", "4.9.2"} {
			if version != "4.11.2" {
				m.become(version)
			}
			pass(15 * time.Second)
			wantPresented(t, c, version)
		}
		if got := strings.Join(m.tried(), " "); got != "4.7.5 4.11.2 4.11.2 4.14.9 4.14.9 4.9.2" || worker.lines.Count("level=ERROR") > 0 {
			t.Errorf("tried %s:\n%s", got, worker.lines)
		}
	})
}

func TestWorker_TriesTheKnownReleases(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		w, m := newStrictMaster(t, "4.8.1", false)
		worker, c := w.startChoosing("w1", wazuhversion.Auto)
		pass(10 * time.Second)
		if p := worker.Problem(); len(m.tried()) > 11 || !strings.Contains(p.Text, "looking for the master's version") {
			t.Errorf("after 10 s: tried %v; %+v", m.tried(), p)
		}
		pass(time.Minute)
		wantPresented(t, c, "4.8.1")
		if stored := c.Stored.Get().String(); stored != "4.8.1" || worker.lines.Count("level=ERROR") > 0 {
			t.Errorf("stored %s, although %v were only tried:\n%s", stored, m.tried(), worker.lines)
		}

		m.become("4.99.0")
		pass(2 * time.Minute)
		before := len(m.tried())
		pass(5 * time.Minute)
		if n := len(m.tried()) - before; n > 90 || worker.lines.Count("level=ERROR") != 1 {
			t.Errorf("%d attempts in five minutes:\n%s", n, worker.lines)
		}
		worker.lines.Want(t, "accepts none of the releases")
		wantPresented(t, c, "4.8.1")
	})
}

func TestWorker_ExplainsARefusedName(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		w, _ := newStrictMaster(t, "4.14.7", true)
		worker, c := w.startChoosing("w1.example", wazuhversion.Auto)
		pass(time.Minute)
		const remedy = "without a dot, such as w1-example"
		worker.lines.Want(t, "Error 3060", remedy)
		if p := worker.Problem(); !strings.Contains(p.Remedy, remedy) || c.Choice().RefusedName != "w1.example" {
			t.Errorf("%+v, %+v", p, c.Choice())
		}
	})
}

func TestWorker_SaysWhichVersionTheMasterHas(t *testing.T) {
	for _, tt := range []struct{ setting, master, remedy string }{
		{"4.7.5", "4.14.7", "to auto or 4.14.7"},
		{wazuhversion.Auto, "5.0.0", "a master that Testudo supports"},
	} {
		inBubble(t, func(t *testing.T) {
			w, m := newStrictMaster(t, tt.master, true)
			worker, c := w.startChoosing("w1", tt.setting)
			pass(time.Minute)
			worker.lines.Want(t, "Error 3031", "the master has version "+tt.master, tt.remedy)
			if p := worker.Problem(); !strings.Contains(p.Text, tt.master) || !strings.Contains(p.Remedy, tt.remedy) || !c.Choice().Refused {
				t.Errorf("%+v, %+v", p, c.Choice())
			}
			if tried := slices.Compact(m.tried()); !slices.Equal(tried, []string{"4.7.5"}) {
				t.Errorf("tried %v", tried)
			}
			m.become("4.7.5")
			pass(time.Minute)
			if c.Choice().Refused {
				t.Error("the refusal is still on record")
			}
		})
	}
}
