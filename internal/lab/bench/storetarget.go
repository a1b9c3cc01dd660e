package bench

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"testudo/internal/agents/db/wdb"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/layout"
	"testudo/internal/lab/localcluster"
	"testudo/internal/lab/poll"
	"testudo/internal/platform/unixsock"
)

const (
	// countEvery is the interval at which a storeTarget polls the analysis's counters. It
	// is long, because answering costs the node CPU time.
	countEvery = 20 * time.Millisecond
	// alertQuiet is how long the alert count must stay unchanged before it is taken as
	// final.
	alertQuiet = 200 * time.Millisecond
)

// sharedKeys returns keys for the agents 1 to count, all with the same new secret.
func sharedKeys(count int) []agent.Key {
	keys, secret := make([]agent.Key, count), agent.NewSecret(rand.Text())
	for i := range keys {
		id := agent.ID(i + 1)
		keys[i] = agent.Key{ID: id, Text: id.String(), Name: "bench-" + id.String(), Address: "any", Secret: secret}
	}
	return keys
}

// install writes a ruleset (see useRuleset) and agents' keys into a new node's directory.
func install(home, ruleset string, keys []agent.Key) error {
	if err := useRuleset(home, ruleset); err != nil {
		return err
	}
	var text strings.Builder
	for _, key := range keys {
		text.WriteString(key.Line() + "\n")
	}
	return os.WriteFile(filepath.Join(home, layout.Keys), []byte(text.String()), 0o640)
}

// storeTarget is the system under test: an analysis and the database in which it stores
// agents' data. That is either one Testudo node, or wazuh-analysisd and wazuh-db.
type storeTarget struct {
	*eventTarget
	db   *wdb.Conn
	pids []int // the processes of the analysis and the database, without duplicates
	keys []agent.Key
}

// newStoreTarget connects to the node in home, and waits until its database has the
// agents.
func newStoreTarget(ctx context.Context, home string, keys []agent.Key) (*storeTarget, error) {
	peer, err := unixsock.PeerAt(ctx, filepath.Join(home, layout.DatabaseSocket))
	if err != nil {
		return nil, fmt.Errorf("is the database of %s running? %w", home, err)
	}
	t := &storeTarget{keys: keys}
	if t.eventTarget, err = newEventTarget(ctx, home); err != nil {
		return nil, err
	}
	t.pids = slices.Compact([]int{t.pid, int(peer.PID)})
	if t.db, err = wdb.ConnectHome(ctx, home); err != nil {
		return nil, errors.Join(err, t.eventTarget.close())
	}
	if err := t.awaitAgents(ctx); err != nil {
		return nil, errors.Join(err, t.close())
	}
	return t, nil
}

func (t *storeTarget) close() error { return errors.Join(t.db.Close(), t.eventTarget.close()) }

func (t *storeTarget) awaitAgents(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, connectTime)
	defer cancel()
	for _, key := range t.keys {
		err := poll.Until(ctx, countEvery, func() (bool, error) {
			row, _, err := t.db.Call(ctx, fmt.Sprintf("global select-agent-name %d", int(key.ID)))
			return string(row) != "[]", err
		})
		if err != nil {
			return fmt.Errorf("wait for agent %s to appear in the database: %w", key.Text, err)
		}
	}
	return nil
}

// usage returns the sum of the processes' usage.
func (t *storeTarget) usage() (sum localcluster.Usage, err error) {
	for _, pid := range t.pids {
		u, err := localcluster.UsageOf(pid)
		if err != nil {
			return sum, err
		}
		sum.CPU += u.CPU
		sum.RSS += u.RSS
		sum.PeakRSS += u.PeakRSS
		sum.Written += u.Written
	}
	return sum, nil
}

// await waits until the analysis has finished the given total number of events. If it
// makes no progress for the duration eventSettle, await returns how many are missing.
func (t *storeTarget) await(ctx context.Context, total int) (missing int, err error) {
	return t.awaitCounts(ctx, func(c eventCounts) int { return total - c.finished() })
}

// awaitCounts is like await, with a function that says how many events are missing.
func (t *storeTarget) awaitCounts(ctx context.Context, lacks func(eventCounts) int) (missing int, err error) {
	since := time.Now()
	err = poll.Until(ctx, countEvery, func() (bool, error) {
		counts, err := t.counts(ctx)
		if now := max(lacks(counts), 0); now != missing {
			missing, since = now, time.Now()
		}
		return missing == 0 || time.Since(since) > eventSettle, err
	})
	return missing, err
}

// commit makes the database write the data of the given agents to its files.
func (t *storeTarget) commit(ctx context.Context, keys []agent.Key) error {
	for _, key := range keys {
		if err := t.db.Do(ctx, "agent "+key.Text+" commit"); err != nil {
			return err
		}
	}
	return nil
}

// awaitAlerts waits until the analysis's alert count stops growing and all alerts are in
// the file. It returns the number of new lines, and when the last one appeared. The
// parameter before is the alert count at the time that file was opened.
func (t *storeTarget) awaitAlerts(ctx context.Context, file *poll.Tail, before int) (lines int, last time.Time, err error) {
	counted, since := 0, time.Now()
	last = since
	err = poll.Until(ctx, countEvery, func() (bool, error) {
		counts, err := t.counts(ctx)
		seen := lines
		if err != nil {
			return false, err
		}
		if err := file.Drain(func([]byte) { lines++ }); err != nil {
			return false, err
		}
		if lines > seen {
			last = time.Now()
		}
		if now := counts.alerts - before; now != counted {
			counted, since = now, time.Now()
		}
		if time.Since(since) > eventSettle && lines < counted {
			return false, fmt.Errorf("the analysis counts %d alerts, but alerts.json has %d; check <jsonout_output>", counted, lines)
		}
		return lines >= counted && time.Since(since) > alertQuiet, nil
	})
	return lines, last, err
}
