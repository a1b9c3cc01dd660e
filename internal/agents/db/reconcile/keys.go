package reconcile

import (
	"context"
	"fmt"
	"slices"
	"strconv"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/keytable"
)

// damage classifies what appears to be wrong with client.keys.
type damage int

const (
	intact     damage = iota
	broken            // last line is cut off, or the number of malformed lines has grown
	empty             // the file lists no agents
	absent            // the file doesn't exist
	unreadable        // see agent.ErrKeysUnreadable
)

// damageOf classifies client.keys. It counts as broken if it has more than badBefore malformed lines.
func damageOf(state keytable.State, s keytable.Summary, badBefore int) damage {
	switch {
	case state.Missing:
		return absent
	case state.Err != nil:
		return unreadable
	case s.Live == 0:
		return empty
	case s.BadLines > badBefore || s.Unterminated:
		return broken
	}
	return intact
}

// keyDiff holds the differences between client.keys and the database. Each list is sorted.
type keyDiff struct {
	text    *keytable.Text
	missing []agent.ID // keys without a row
	renamed []agent.ID // rows with another name
	newKeys []agent.ID // rows with another key
	extra   []agent.ID // rows without a key

	passedOn []agent.ID // rows with another name and key, which belong to former holders of their ids
}

// suspects compares all rows with all keys, and returns the agents that may differ.
func (r *Reconciler) suspects(ctx context.Context, text *keytable.Text) (ids []agent.ID, err error) {
	keyed := 0
	err = r.cfg.Agents.EachAgent(ctx, func(id agent.ID, name string, hash agentdb.KeyHash) {
		key, ok := text.Key(id)
		if ok {
			keyed++
		}
		if !ok || key.Name != name || agentdb.HashKey(key.Secret.Reveal()) != hash {
			ids = append(ids, id)
		}
	})
	if err != nil {
		return nil, fmt.Errorf("read agents of the database: %w", err)
	}
	if keyed == text.Summary().Live {
		return ids, nil
	}
	for l := range text.Lines() {
		id := l.Key().ID
		if l.Kind == keytable.Live {
			if _, _, hasRow := r.cfg.Agents.Registration(id); !hasRow {
				ids = append(ids, id)
			}
		}
	}
	return ids, nil
}

// compare compares the rows and keys of the given agents.
func (r *Reconciler) compare(text *keytable.Text, ids []agent.ID) *keyDiff {
	diff, size := &keyDiff{text: text}, text.Summary().Size
	slices.Sort(ids)
	for _, id := range slices.Compact(ids) {
		// Read the row before the key. A removal deletes the key first, so in this order a removed
		// agent never appears to have a key without a row, and isn't inserted again.
		name, hash, hasRow := r.cfg.Agents.Registration(id)
		l, hasKey := text.Find(keytable.ID, strconv.Itoa(int(id)), nil)
		key := l.Key()
		switch {
		case id == agent.Manager:
		case hasKey && !hasRow:
			diff.missing = append(diff.missing, id)
		case hasRow && !hasKey:
			diff.extra = append(diff.extra, id)
		case hasRow && key.Name != name && hash != agentdb.HashKey("") && hash != agentdb.HashKey(key.Secret.Reveal()):
			if l.At+len(l.Text) != size { // see below
				diff.passedOn = append(diff.passedOn, id)
			}
		case hasRow:
			if key.Name != name {
				diff.renamed = append(diff.renamed, id)
			}
			// The key of an unterminated last line may still be incomplete, so it doesn't replace
			// a stored one. It may create a new row, which a later comparison corrects.
			if agentdb.HashKey(key.Secret.Reveal()) != hash && l.At+len(l.Text) != size {
				diff.newKeys = append(diff.newKeys, id)
			}
		}
	}
	return diff
}

// enrolmentTimes returns the enrolment times of the given sorted agents, in Unix seconds or 0. Only a
// master writes these times. With recent, the agents have just been added to client.keys, so their
// times are at the end of the file.
// An agent whose time is missing, or in the future, counts as enrolled when the node first sees its key.
func (r *Reconciler) enrolmentTimes(text *keytable.Text, ids []agent.ID, recent bool) []int64 {
	var tail int64
	if recent {
		tail = 4096 + 512*int64(len(ids))
	}
	times := make([]int64, len(ids))
	_ = keytable.ReadTimes(r.cfg.Home, tail, func(idText, name string, added int64) { // without a time, the row gets the current one
		id, _ := agent.ParseID(idText)
		if at, wanted := slices.BinarySearch(ids, id); wanted {
			if key, _ := text.Key(id); key.Name == name {
				times[at] = added
			}
		}
	})
	return times
}
