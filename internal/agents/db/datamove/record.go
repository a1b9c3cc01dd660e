package datamove

import (
	"testudo/internal/agents/db/agenttable"
	"testudo/internal/installation/agent"
)

// record describes this node's copy of an agent's data. Times are Unix milliseconds; 0 is unknown.
type record struct {
	Last  uint64 `json:"last,omitempty"` // the number of the agent's last message here
	Heard int64  `json:"heard,omitempty"`
	// LeftAt is the value of Heard when another node said that it has the agent now.
	LeftAt int64 `json:"left_at,omitempty"`

	Stale agenttable.Parts `json:"doubt,omitempty"`
	Ages  []age            `json:"ages,omitempty"` // for the stale parts; never modified in place
	// Disabled has the stale parts that the agent no longer collects. Answers give only their age.
	Disabled agenttable.Parts `json:"disabled,omitempty"`
	// Unmatched has the parts whose checksums still differed after maxPasses synchronisations.
	Unmatched agenttable.Parts `json:"unmatched,omitempty"`
	// DumpUntil is the time until which a policy result may belong to a requested dump.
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
		a.Parts &= r.Stale &^ parts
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
	oldest := r.Heard
	undated := parts & r.Stale
	for _, a := range r.Ages {
		if a.Parts&undated != 0 {
			oldest = min(oldest, a.AsOf)
			undated &^= a.Parts
		}
	}
	if undated != 0 {
		return 0
	}
	return oldest
}

func (r *record) update(l Line) {
	if !l.Heard.IsZero() {
		r.Last = l.Last
		r.Heard = l.Heard.UnixMilli()
	}
}

func (r *record) markStale(parts agenttable.Parts) {
	r.setAsOf(parts&^r.Stale, r.Heard)
	r.Stale |= parts
}

func (r *record) hasLeft() bool { return r.LeftAt != 0 && r.LeftAt == r.Heard }

// Forget drops the record and the recovery of a removed agent.
func (k *Keeper) Forget(id agent.ID) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.endLocked(id)
	if k.records[id] != nil {
		delete(k.records, id)
		k.changed[id] = true
	}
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
