package reconcile

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"time"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/confine"
)

const (
	// maxBadLines limits how many malformed lines are counted.
	maxBadLines = 100
)

// keysFile is the state of client.keys at the last comparison.
type keysFile struct {
	info     fs.FileInfo // nil if the file didn't exist
	flawless bool        // the file listed agents and had no malformed or truncated line
}

// damage classifies what appears to be wrong with client.keys.
type damage int

const (
	intact     damage = iota
	broken            // last line is cut off, or the number of malformed lines has grown
	empty             // the file lists no agents
	absent            // the file doesn't exist
	unreadable        // see agent.ErrKeysUnreadable
)

// agentRow is an agent in the database.
type agentRow struct {
	id     agent.ID
	hasKey bool // the agent is in client.keys
	name   string
	key    agentdb.KeyHash
}

// agentRows is a list of agents sorted by id. A slice needs a fraction of a map's
// memory, which matters because comparisons run when the node is busy.
type agentRows []agentRow

func (l agentRows) find(id agent.ID) *agentRow {
	i, found := slices.BinarySearchFunc(l, id, func(r agentRow, id agent.ID) int { return cmp.Compare(r.id, id) })
	if !found {
		return nil
	}
	return &l[i]
}

// keyDiff holds the differences between client.keys and the database.
type keyDiff struct {
	missing  map[agent.ID]agent.Key // keys without a row
	renamed  map[agent.ID]string    // new names of agents whose name differs in the database
	newKeys  map[agent.ID]agent.Key // keys that differ from the key in the row
	all      fingerprint            // checksum of the agents in the file, except removed ones and agent 0
	damage   damage
	badLines []agent.LineError
}

// readKeys compares client.keys with known, the agents in the database, and sets hasKey
// for those that are in the file. A missing file counts as having no keys.
// The file counts as broken if it has more than badBefore malformed lines.
func (r *Reconciler) readKeys(known agentRows, badBefore int) (diff *keyDiff, info fs.FileInfo, err error) {
	diff = &keyDiff{missing: map[agent.ID]agent.Key{}, renamed: map[agent.ID]string{}, newKeys: map[agent.ID]agent.Key{}, damage: absent}
	f, info, err := home.OpenKeys(r.cfg.Home)
	if errors.Is(err, fs.ErrNotExist) {
		return diff, nil, nil
	}
	if err != nil {
		return nil, nil, err
	}
	defer f.Close()
	var last lastByte
	var lastID agent.ID
	diff.badLines, err = agent.ReadKeys(io.TeeReader(f, &last), agent.KeyLimits{Bad: maxBadLines}, func(k agent.Key) {
		lastID = k.ID
		if !k.Removed && k.ID != agent.Manager && diff.add(known, k) {
			r.addToFingerprint(&diff.all, k.ID, k.Name, agentdb.HashKey(k.Secret.Reveal()))
		}
	})
	// If the last line is unterminated, don't let its key replace a stored key: the line
	// may still be incomplete. It may create a new row, which a later comparison corrects.
	unterminated := last.b != '\n' && last.b != '\r'
	if unterminated {
		delete(diff.newKeys, lastID)
	}
	switch {
	case errors.Is(err, agent.ErrKeysUnreadable):
		diff.damage = unreadable
	case err != nil:
		return nil, nil, fmt.Errorf("read %s: %w", layout.Keys, err)
	case diff.all.count == 0:
		diff.damage = empty
	case len(diff.badLines) > min(badBefore, maxBadLines-1) || unterminated:
		diff.damage = broken
	default:
		diff.damage = intact
	}
	return diff, info, nil
}

// add records a key. It returns false for a second key with the same numeric id, such
// as "007" after "7", because the database has only one row for both.
func (r *keyDiff) add(known agentRows, k agent.Key) bool {
	switch at := known.find(k.ID); {
	case at == nil:
		if _, duplicate := r.missing[k.ID]; duplicate {
			return false
		}
		r.missing[k.ID] = k
	case at.hasKey:
		return false
	default:
		at.hasKey = true
		if at.name != k.Name {
			r.renamed[k.ID] = k.Name
		}
		if at.key != agentdb.HashKey(k.Secret.Reveal()) {
			r.newKeys[k.ID] = k
		}
	}
	return true
}

// inUse reports, for each of the given names, whether an agent in client.keys has that
// name.
func (r *keyDiff) inUse(known agentRows, names map[string]bool) map[string]bool {
	used := map[string]bool{}
	for i := range known {
		if at := &known[i]; at.hasKey && names[at.name] && r.renamed[at.id] == "" {
			used[at.name] = true
		}
	}
	for _, name := range r.renamed {
		used[name] = names[name]
	}
	for _, k := range r.missing {
		used[k.Name] = names[k.Name]
	}
	return used
}

// lastByte remembers the last byte written to it.
type lastByte struct{ b byte }

func (l *lastByte) Write(p []byte) (int, error) {
	if len(p) > 0 {
		l.b = p[len(p)-1]
	}
	return len(p), nil
}

// maxTimestamps is the largest timestamp file that is read, in bytes.
const maxTimestamps = 256 << 20

// readTimestamps returns the enrolment times in Unix seconds. The file has lines "ID
// NAME ADDRESS YYYY-MM-DD HH:MM:SS" in local time; malformed lines are skipped. Only a
// master writes the file, so workers usually have none.
func readTimestamps(root confine.Dir) map[identity]int64 {
	info, err := root.Stat(layout.AgentTimestamps)
	if err != nil || !info.Mode().IsRegular() || info.Size() > maxTimestamps {
		return nil
	}
	data, err := root.ReadFile(layout.AgentTimestamps)
	if err != nil {
		return nil
	}
	return parseTimestamps(data)
}

func parseTimestamps(data []byte) map[identity]int64 {
	times := map[identity]int64{}
	for line := range bytes.Lines(data) {
		words := bytes.Fields(line)
		if len(words) != 5 {
			continue
		}
		id, err := agent.ParseID(string(words[0]))
		if err != nil {
			continue
		}
		at, err := time.ParseInLocation(time.DateTime, string(words[3])+" "+string(words[4]), time.Local)
		if err == nil && at.Unix() > 0 {
			times[identity{id, string(words[1])}] = at.Unix()
		}
	}
	return times
}
