package alertcoverage

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"testudo/internal/api/functions/alertapi"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/sorted"
)

// A node has two entries in the table, so that a new alert rewrites only the small one. The
// prefixes of their keys hold the version of the format; other keys are left alone.
const (
	recentPrefix = "1/recent/" // the record with only the newest file
	pastPrefix   = "1/past/"   // the older files and the losses
)

// records holds the record of each node, by name.
type records map[string]*record

// load returns the records that it can read, also with an error.
func load(store *ledger.Store) (all records, err error) {
	all = records{}
	entries := store.All()
	for key, text := range entries {
		node, ok := strings.CutPrefix(key, recentPrefix)
		if !ok {
			continue
		}
		var r, past record
		if json.Unmarshal(text, &r) != nil || json.Unmarshal(entries[pastPrefix+node], &past) != nil {
			err = fmt.Errorf("the record of %s in %s is damaged", node, ledger.StorePath(ledger.Holdings))
			continue
		}
		r.Files = slices.Concat(past.Files, r.Files)
		r.Losses = past.Losses
		all[node] = &r
	}
	return all, err
}

// commit stores the records that differ from those in saved.
func (all records) commit(ctx context.Context, store *ledger.Store, saved records) error {
	entries := store.All()
	changes := map[string][]byte{}
	put := func(key string, r record) {
		text, _ := json.Marshal(r) // it has only numbers and texts
		if !bytes.Equal(text, entries[key]) {
			changes[key] = text
		}
	}
	for node, r := range all {
		if !r.equals(saved[node]) {
			older, newest := split(r.Files)
			put(recentPrefix+node, record{facts: r.facts, Seen: r.Seen, Files: newest})
			put(pastPrefix+node, record{Files: older, Losses: r.Losses})
		}
	}
	for node := range saved {
		if all[node] == nil {
			changes[recentPrefix+node], changes[pastPrefix+node] = nil, nil
		}
	}
	if len(changes) == 0 {
		return nil
	}
	return store.Commit(ctx, changes)
}

// periods returns the losses of all nodes, sorted by node and time. The result isn't nil.
func (all records) periods() []alertapi.Loss {
	periods := make([]alertapi.Loss, 0, len(all))
	for _, node := range sorted.Keys(all) {
		periods = append(periods, all[node].periods(node)...)
	}
	return periods
}

// Stored returns the losses that the stopped node in home knew as a master. It ignores a
// damaged table, which the node reports when it starts.
func Stored(ctx context.Context, home string) []alertapi.Loss {
	dir, err := confine.Open(home)
	if err != nil {
		return nil
	}
	defer dir.Close()
	store, _ := ledger.OpenStore(ctx, dir, ledger.Holdings, nil)
	all, _ := load(store)
	return all.periods()
}
