package stay

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"maps"
	"slices"
	"time"

	"testudo/internal/agents/db/agenttable"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/statefile"
)

const (
	saveChanges = 2 * time.Second // the pause between two saves; it also exceeds the time to commit a report
	saveAnyway  = 5 * time.Minute
)

// record describes this node's copy of an agent's data. Times are Unix milliseconds; 0 is unknown.
type record struct {
	Last  uint64 `json:"last,omitempty"` // the number of the agent's last message here
	Heard int64  `json:"heard,omitempty"`
	// LeftAt is the value of Heard when another node said that it has the agent now.
	LeftAt int64 `json:"left_at,omitempty"`

	Doubt agenttable.Parts `json:"doubt,omitempty"`
	Ages  []age            `json:"ages,omitempty"` // of the parts in doubt; copies of the record share it
	// DumpUntil is how long results of policies may come only because a node has asked for them.
	DumpUntil int64 `json:"dump_until,omitempty"`
}

// age says when some parts were last current.
type age struct {
	Parts agenttable.Parts `json:"parts"`
	AsOf  int64            `json:"as_of"`
}

func (r *record) setAsOf(parts agenttable.Parts, asOf int64) {
	var ages []age
	for _, a := range r.Ages {
		a.Parts &= r.Doubt &^ parts
		if a.Parts != 0 {
			ages = append(ages, a)
		}
	}
	if parts != 0 && asOf != 0 {
		ages = append(ages, age{parts, asOf})
	}
	r.Ages = ages
}

// asOf returns when all the parts were last current, or 0 if one never was.
func (r *record) asOf(parts agenttable.Parts) int64 {
	oldest, undated := r.Heard, parts&r.Doubt
	for _, a := range r.Ages {
		if a.Parts&undated != 0 {
			oldest, undated = min(oldest, a.AsOf), undated&^a.Parts
		}
	}
	if undated != 0 {
		return 0
	}
	return oldest
}

func (r *record) update(l Line) {
	if !l.Heard.IsZero() {
		r.Last, r.Heard = l.Last, l.Heard.UnixMilli()
	}
}

func (r *record) doubt(parts agenttable.Parts) {
	r.setAsOf(parts&^r.Doubt, r.Heard)
	r.Doubt |= parts
}

func (r *record) hasLeft() bool { return r.LeftAt != 0 && r.LeftAt == r.Heard }

type saved struct {
	Version  int            `json:"version"`
	Agents   map[int]record `json:"agents"`
	Policies []string       `json:"policies,omitempty"`
}

var file = statefile.File[saved]{Name: layout.AgentStays, Mode: 0o640, Version: 1}

// Open loads the stays. Without a readable file, each agent's data is in doubt from its next
// connection. The caller must call Close after the listener has stopped.
func Open(c Config) (*Keeper, error) {
	c.Log = logging.OrDiscard(c.Log)
	k := &Keeper{
		c: c, arrived: make(chan struct{}, 1), queued: make(chan struct{}, 1),
		records: map[agent.ID]*record{}, recoveries: map[agent.ID]*recovery{},
	}
	s, err := file.Load(c.Home)
	for id, r := range s.Agents {
		k.records[agent.ID(id)] = &r
	}
	k.policies = s.Policies
	if err == nil {
		return k, nil
	}
	if !errors.Is(err, fs.ErrNotExist) {
		c.Log.Warn("Can't read the record of agents' stays; the node checks each agent's data when it connects.", slog.Any("error", err))
	}
	k.isDirty = true // a rebuilt node must not later take the master's list of its agents for stays
	err = c.Earlier(func(id agent.ID, heard time.Time) { k.records[id] = &record{Heard: heard.UnixMilli()} })
	if err != nil {
		return nil, fmt.Errorf("list the agents of this node: %w", err)
	}
	return k, nil
}

// Close saves the stays as they have ended.
func (k *Keeper) Close() { k.save(true) }

func (k *Keeper) keepSaved(ctx context.Context) {
	last, pause := time.Now(), saveChanges
	for lifecycle.Sleep(ctx, pause) {
		k.mu.Lock()
		isDue := k.isDirty || time.Since(last) > saveAnyway
		k.mu.Unlock()
		if isDue {
			last = time.Now()
			k.save(false)
			pause = max(saveChanges, 50*time.Since(last))
		}
	}
}

// save writes the file, and forgets removed agents. A file that isn't final is read only after a crash
// or from a backup. Reports may be lost then, so it has the stays that are under way in doubt.
func (k *Keeper) save(isFinal bool) {
	k.mu.Lock()
	ids := slices.Collect(maps.Keys(k.records))
	s := saved{Version: file.Version, Agents: make(map[int]record, len(ids)), Policies: slices.Clone(k.policies)}
	k.isDirty = false
	k.mu.Unlock()
	for _, id := range ids {
		if !k.c.Registered(id) {
			k.Forget(id)
			continue
		}
		r, line, _ := k.current(id)
		if !isFinal && (line.Connected || time.Since(line.Heard) < saveChanges) {
			r.doubt(agenttable.AllParts)
		}
		s.Agents[int(id)] = r
	}
	if err := file.Save(k.c.Home, s); err != nil {
		k.saveFailures.Fail(k.c.Log, slog.LevelWarn, "Can't save the record of agents' stays; after a restart, the node checks each agent's data again.", slog.Any("error", err))
	}
}

// Forget drops all that is known of a removed agent.
func (k *Keeper) Forget(id agent.ID) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.endLocked(id)
	delete(k.records, id)
}

// current returns a copy of the agent's record, with the listener's latest values.
func (k *Keeper) current(id agent.ID) (r record, line Line, found bool) {
	line = k.c.Agents.Line(id)
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.records[id] == nil {
		return r, line, false
	}
	r = *k.records[id]
	r.update(line)
	return r, line, true
}
