package replica

import (
	"bytes"
	"slices"
	"sync"
	"testing"
	"time"

	"testudo/internal/installation/ledger"
	"testudo/internal/platform/sorted"
	"testudo/internal/testkit/check"
)

// mirror is an observer that rebuilds its table, and checks each "before" against it.
type mirror struct {
	t       *testing.T
	mu      sync.Mutex
	records map[string]string
}

func (m *mirror) Reset() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.records = map[string]string{}
}

func (m *mirror) Changed(before, after *ledger.Record) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if before != nil {
		if value, ok := m.records[before.Key]; !ok || value != string(before.Value) {
			m.t.Errorf("key %s had %q, not %q", before.Key, value, before.Value)
		}
		delete(m.records, before.Key)
	}
	if after != nil {
		if _, ok := m.records[after.Key]; ok {
			m.t.Errorf("key %s was reported as new, but exists", after.Key)
		}
		m.records[after.Key] = string(after.Value)
	}
}

func (m *mirror) has(keys ...string) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Equal(sorted.Keys(m.records), keys)
}

func TestFeed_FollowsCommitsSnapshotsAndRestores(t *testing.T) {
	simulate(t, three, func(t *testing.T, c *cluster) {
		feeds, mirrors := map[string]*ledger.Feed{}, map[string]*mirror{}
		start := func(name string) *node {
			return c.start(name, compactEarly, func(cfg *Config) { cfg.Feed = feeds[name] })
		}
		allHave := func(keys ...string) {
			t.Helper()
			for name, m := range mirrors {
				c.eventually(name+" has observed the keys", 10*time.Second, func() bool { return m.has(keys...) })
			}
		}
		for _, name := range three {
			feeds[name], mirrors[name] = new(ledger.Feed), &mirror{t: t}
			feeds[name].Observe(ledger.Keys, mirrors[name])
			start(name)
		}
		a, lease := c.master()
		c.awaitVoters(a, three...)
		c.put(lease, "1", "2", "1")
		if !mirrors["a"].has("1", "2") {
			t.Error("Commit has returned before the observer saw the change")
		}
		var backup bytes.Buffer
		check.Must(t, a.Backup(t.Context(), &backup))

		c.kill("c")
		if !mirrors["c"].has() {
			t.Error("a closed copy still shows records")
		}
		check.Must(t, lease.Commit(t.Context(), ledger.Delete(ledger.Keys, "2"), ledger.Delete(ledger.Keys, "9"), ledger.Put(ledger.Members, "1", nil)))
		c.put(lease, "3")
		time.Sleep(3 * time.Second) // the log is compacted, so c needs a snapshot
		start("c")
		allHave("1", "3")

		late := &mirror{t: t}
		feeds["b"].Observe(ledger.Keys, late)
		if !late.has("1", "3") {
			t.Errorf("a late observer has %v", late.records)
		}
		check.Must(t, restore(t, a, &backup))
		allHave("1", "2")
	})
}
