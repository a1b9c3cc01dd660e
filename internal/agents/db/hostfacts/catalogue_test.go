package hostfacts

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/agents/db/agenttable"
	"testudo/internal/agents/db/datamove"
	"testudo/internal/agents/db/inventory"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/throttle"
	"testudo/internal/testkit/check"
)

const (
	debian  = `dbsync osinfo INSERTED {"os_name":"Debian","os_platform":"debian","checksum":"c"}`
	server  = `dbsync osinfo INSERTED {"os_name":"Microsoft Windows Server 2019","checksum":"c"}`
	onlyZip = `syscollector_packages integrity_check_global {"id":1,"begin":"zip","end":"zip","checksum":"84a516841ba77a5b4648de2cd0dfcb30ea46dbb4"}`
	failed  = `sca insert {"id":1,"policy_id":"cis","check":{"id":7,"title":"Locked","result":"failed"}}`
	summary = "sca insert_scan_info 1|1|1|cis|0|1|0|1|0|h"
)

func install(name string) string {
	return fmt.Sprintf(`dbsync packages INSERTED {"name":%q,"version":"1.2.3-4","architecture":"amd64","format":"deb","source":" ",`+
		`"vendor":"Maintainers <team@example.org>","item_id":%[1]q,"checksum":"c"}`, name)
}

func scanned(scan, name string) string {
	return "package save " + scan + "|t|deb|" + name + "|p|s|1|v|t|1|amd64|m|s|d|l|" + name
}

func socket(protocol, state string, local, remote int) string {
	return fmt.Sprintf(`dbsync ports INSERTED {"protocol":%q,"state":%q,"local_ip":"::","local_port":%d,"remote_port":%d,"inode":1,"checksum":"c"}`,
		protocol, state, local, remote)
}

type world struct {
	*Catalogue
	t       testing.TB
	dir     string
	store   *inventory.Store
	stale   atomic.Uint32 // the stale parts
	hasLeft atomic.Bool
}

func newWorld(t testing.TB) *world {
	w := &world{t: t, dir: t.TempDir()}
	var err error
	w.store, err = inventory.Open(inventory.Options{Dir: w.dir, Writable: true})
	check.Must(t, err)
	t.Cleanup(func() { w.store.Close() })
	w.Catalogue = New(Config{
		Databases: w.store, Pacer: &throttle.Pacer{},
		Agents: func(context.Context) []agent.ID {
			if w.hasLeft.Load() {
				return nil
			}
			return []agent.ID{agent.Manager, 1}
		},
		IsOwn:    func(context.Context, agent.ID) bool { return !w.hasLeft.Load() },
		Platform: func(context.Context, agent.ID) string { return "rocky" },
		Standing: func(_ context.Context, _ agent.ID, parts agenttable.Parts) datamove.Standing {
			return datamove.Standing{IsStale: w.stale.Load()&uint32(parts) != 0}
		},
	})
	return w
}

func (w *world) post(id agent.ID, commands ...string) {
	for _, command := range commands {
		check.Must(w.t, w.store.Post(w.t.Context(), id, command))
	}
}

func (w *world) query(command string) {
	_, err := w.store.Query(w.t.Context(), 1, command)
	check.Must(w.t, err)
}

func (w *world) sql(statement string) {
	_, err := w.store.SQL(w.t.Context(), 1, statement)
	check.Must(w.t, err)
}

func (w *world) entryOf(id agent.ID, topic Topics) Entry {
	return w.Entries(w.t.Context(), topic, []agent.ID{id}, time.Now().Add(time.Minute))[0]
}

func (w *world) expect(id agent.ID, topic Topics, facts string, gap Gap) *Host {
	w.t.Helper()
	e := w.entryOf(id, topic)
	if got := describe(e.Host); got != facts || e.Gap != gap {
		w.t.Errorf("agent %s has %q and the gap %q, want %q and %q", id, got, e.Gap, facts, gap)
	}
	return e.Host
}

func describe(h *Host) string {
	if h == nil {
		return "nil"
	}
	text := h.System.Platform
	for _, p := range h.Packages {
		text += " " + p.Value().Name
	}
	for _, p := range h.Ports {
		text += fmt.Sprint(" ", p.Value().Protocol, "/", p.Value().Number)
	}
	return strings.TrimSpace(text + strings.Repeat(" failed", len(h.Failed)) + strings.Repeat(" passed", len(h.Passed)))
}

func TestEntries_FactsAndGaps(t *testing.T) {
	w := newWorld(t)
	w.c.Standing = nil
	for i, c := range []struct {
		topic    Topics
		facts    string
		gap      Gap
		commands []string
	}{
		{Software, "nil", NotReported, []string{failed}},
		{Software, "debian apt zip", NoGap, []string{debian, install("zip"), install("apt")}},
		{Software, "debian", NotReported, []string{debian}},
		{Software, "debian", NoGap, []string{debian, `syscollector_packages integrity_clear {"id":1}`}},
		{Software, "windows", NoGap, []string{server}},
		{Software, "rocky", NotReported, []string{`dbsync osinfo INSERTED {"os_name":"Linux","os_platform":" ","checksum":"c"}`}},
		{Software, "zip", Stale, []string{install("zip")}},
		{Software, "debian", Stale, []string{debian, onlyZip}},
		{Software, "zip", NoGap, []string{onlyZip, install("zip")}},
		{Software, "debian apt", Stale, []string{debian, scanned("1", "apt")}},
		{Software, "debian apt", NoGap, []string{debian, scanned("1", "apt"), "package del 1"}},
		{Software, "debian apt zip", Stale, []string{debian, scanned("1", "apt"), "package del 1", scanned("2", "zip")}},
		{Ports, "nil", NotReported, []string{debian}},
		{Ports, "", NoGap, []string{`syscollector_ports integrity_clear {"id":1}`}},
		{Ports, "tcp/22 udp/53", NoGap, []string{
			debian,
			socket("udp", "", 53, 0),
			socket("tcp6", "listening", 22, 0),
			socket("tcp", "established", 23, 9),
			socket("udp", "", 54, 53),
		}},
		{Checks, "nil", NotReported, []string{debian}},
		{Checks, "nil", Stale, []string{summary}},
		{Checks, "failed", Stale, []string{failed}},
		{Checks, "failed", NoGap, []string{summary, failed}},
	} {
		id := agent.ID(i + 1)
		w.expect(id, c.topic, "nil", NotReported)
		if w.store.Exists(id) {
			t.Fatal("reading has created a database")
		}
		w.post(id, c.commands...)
		w.expect(id, c.topic, c.facts, c.gap)
	}
}

func TestEntries_NoticesEveryChange(t *testing.T) {
	w := newWorld(t)
	w.post(1, debian, install("apt"), install("zip"), summary, failed)
	w.post(2, server, install("zip"), install("apt"))
	check.Must(t, w.store.CloseFile(t.Context(), 1), w.store.CloseFile(t.Context(), 2))
	opened := w.store.Status().Opened
	first := w.expect(1, Software, "debian apt zip", NoGap)
	if w.store.Status().Opened > opened || first.Packages[0].Value().Source != "" {
		t.Error("reading has taken the place of an open file, or has kept a blank")
	}
	if twin := w.expect(2, Software, "windows apt zip", NoGap); &twin.Packages[0] != &first.Packages[0] {
		t.Error("equal lists aren't shared")
	}
	w.query("sca query 7") // fills the cache of results
	w.expect(1, Checks, "failed", NoGap)
	w.post(1, "sca update 7|passed||1", install("apt"))
	w.expect(1, Checks, "passed", NoGap)
	if e := w.Entries(t.Context(), Software, []agent.ID{1}, time.Now())[0]; e.Gap != Unread || e.Host != first {
		t.Errorf("got %+v without time to read", e)
	}
	if w.entryOf(1, Software).Host != first {
		t.Error("unchanged facts have a new Host")
	}
	w.query(onlyZip) // matches, but deletes a row
	w.expect(1, Software, "debian zip", NoGap)
	w.query(onlyZip)
	if w.Entries(t.Context(), Software, []agent.ID{1}, time.Now())[0].Gap != NoGap {
		t.Error("a matching check needs a reading")
	}
	w.sql("UPDATE sys_programs SET name = 'tar'")
	w.stale.Store(uint32(agenttable.Packages))
	w.expect(1, Software, "debian tar", Stale)
	_, err := w.store.Import(t.Context(), 2, agenttable.Packages, nil)
	check.Must(t, err)
	w.expect(2, Software, "windows", NoGap)
	w.store.Remove(t.Context(), []agent.ID{2})
	check.Must(t, os.WriteFile(filepath.Join(w.dir, "002.db"), []byte("damaged"), 0o600))
	w.expect(2, Software, "nil", Unreadable)
}

func TestEntries_Limits(t *testing.T) {
	w := newWorld(t)
	w.post(1, debian, install(strings.Repeat("x", MaxTextBytes+1)))
	w.expect(1, Software, "debian "+strings.Repeat("x", MaxTextBytes), Oversized)
	w.sql(`WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 1600)
		INSERT INTO sca_check (id, title, result) SELECT i, hex(zeroblob(1000)), 'failed' FROM n`)
	if e := w.entryOf(1, Checks); e.Gap != Oversized || len(e.Host.Failed) != MaxHostBytes/2000+1 {
		t.Errorf("got %d checks and the gap %q", len(e.Host.Failed), e.Gap)
	}
}

func TestWatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		var running sync.WaitGroup
		running.Go(func() { w.Run(t.Context()) })
		t.Cleanup(running.Wait)
		var calls atomic.Int32
		stop := w.Watch(func(agent.ID) { calls.Add(1) })
		expectCall := func(facts string, gap Gap) {
			t.Helper()
			time.Sleep(3 * minSweepPause)
			e := w.Get(t.Context(), 1, Software)
			if n := calls.Swap(0); n != 1 || describe(e.Host) != facts || e.Gap != gap {
				t.Errorf("got %d calls, %q and the gap %q", n, describe(e.Host), e.Gap)
			}
		}
		expectCall("nil", NotReported)
		for _, command := range []string{install("apt"), debian, install("zip")} {
			w.post(1, command)
			time.Sleep(quietTime / 2)
			if w.Get(t.Context(), 1, Software).Gap != Stale {
				t.Error("a part of a burst counts as whole")
			}
		}
		expectCall("debian apt zip", NoGap)
		w.stale.Store(uint32(agenttable.Packages))
		expectCall("debian apt zip", Stale)
		w.stale.Store(0)
		w.Confirm(1, agenttable.Packages)
		expectCall("debian apt zip", NoGap)
		w.hasLeft.Store(true)
		expectCall("debian apt zip", Stale)
		w.hasLeft.Store(false)
		expectCall("debian apt zip", NoGap)
		check.Must(t, w.store.CloseFile(t.Context(), 1))
		check.Must(t, os.Remove(filepath.Join(w.dir, "001.db")))
		expectCall("nil", NotReported)
		stop()
		if len(w.keptSlots(time.Now().Add(KeepTime))) > 0 {
			t.Error("an unused topic is kept")
		}
	})
}

func TestGet_BeginsWithTheFirstAnswer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		defer w.Watch(func(agent.ID) {})()
		w.post(1, debian, install("apt"))
		if e := w.Entries(t.Context(), Software, []agent.ID{1}, time.Now().Add(tick))[0]; e.Gap != Unread {
			t.Errorf("an arriving inventory has the gap %q", e.Gap)
		}
		w.expect(1, Software, "debian apt", NoGap)
		w.post(1, install("zip"))
		w.expect(1, Software, "debian apt zip", NoGap)
		time.Sleep(quietTime)
		for _, want := range []string{"debian apt", "debian apt zip"} {
			if got := describe(w.Get(t.Context(), 1, Software).Host); got != want {
				t.Errorf("got %q, want %q", got, want)
			}
		}
	})
}

func BenchmarkRead_700Packages(b *testing.B) {
	w := newWorld(b)
	w.post(1, debian)
	for i := range 700 {
		w.post(1, install(fmt.Sprint("library-", i*7919%1000)))
	}
	check.Must(b, w.store.CloseFile(b.Context(), 1))
	for b.Loop() {
		w.noteTopic(1, Software, inventory.Written)
		w.entryOf(1, Software)
	}
}

func BenchmarkEntries_10000Unchanged(b *testing.B) {
	w := newWorld(b)
	ids := make([]agent.ID, 10_000)
	for i := range ids {
		ids[i] = agent.ID(i + 1)
		w.entryOf(ids[i], Software)
	}
	for b.Loop() {
		w.Entries(b.Context(), Software, ids, time.Now().Add(Patience))
	}
}
