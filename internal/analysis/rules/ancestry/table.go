package ancestry

import (
	"hash/maphash"
	"slices"

	"testudo/internal/analysis/event"
)

const (
	// sendersPerTable is the number of senders that it takes to fill a table.
	sendersPerTable = 16

	// Estimated memory of a process without its ancestry, and of a host with its sender.
	processBytes = 112
	hostBytes    = 640

	// childlessAgeing is how much faster a process ages for eviction if it has started no other.
	childlessAgeing = 16
)

// Table holds the recent processes of many hosts. It is not safe for concurrent use.
type Table struct {
	limit   int
	bytes   int
	senders map[uint64]*sender
	clock   uint64 // counts the records
	seed    maphash.Seed
}

// sender is an agent, a syslog device or an HTTP sender. It may relay the logs of many hosts.
type sender struct {
	hosts map[uint64]*host
	bytes int
}

// New returns a table that uses about limit bytes at most. One sender gets up to a sixteenth of that.
func New(limit int) *Table {
	return &Table{limit: limit, senders: map[uint64]*sender{}, seed: maphash.MakeSeed()}
}

// Add stores the process that an event reports, and returns its ancestry. The events of a sender must
// come in their order. The table keeps no reference to the event's texts.
func (t *Table) Add(e *event.Event, r *Record) event.Ancestry {
	t.clock++
	s, h := t.hostOf(e, r)
	defer t.enforceLimits(s)
	if r.IsBoot {
		return ""
	}
	h.advance(r)
	now := r.Time.Unix()
	identity := maphash.String(t.seed, r.Identity)
	if r.PPID == 0 && !r.IsStart { // Sysmon names the parent only at the start
		if p := h.find(r.PID, now); p != nil && p.identity == identity {
			h.keepAlive(p, now, t.clock)
			return p.ancestry
		}
	}

	inherited := t.inherit(h, r)
	p := h.processes[r.PID]
	if p == nil {
		p = new(process)
		h.processes[r.PID] = p
		t.charge(s, processBytes)
	}
	ancestry := extend(inherited, r.Programs)
	t.charge(s, len(ancestry)-len(p.ancestry))
	*p = process{
		ancestry: ancestry, identity: identity, ppid: r.PPID, lap: h.laps,
		started: now, seen: now, used: t.clock,
		isRoot: r.IsRoot, isParent: p.isParent && !r.IsStart,
	}
	return ancestry
}

// inherit returns the ancestry that a process gets from its parent, and keeps the parent alive.
func (t *Table) inherit(h *host, r *Record) event.Ancestry {
	now := r.Time.Unix()
	parent := h.find(r.PPID, now)
	isKnown := parent != nil && parent.identity == maphash.String(t.seed, r.ParentIdentity)
	if isKnown {
		parent.isParent = true
		h.keepAlive(parent, now, t.clock)
	}
	switch {
	case r.IsInteractive:
		return ""
	case !isKnown:
		return extend("", r.ParentPrograms)
	case r.IsRoot && !parent.isRoot: // any user can start dpkg, or mount a program at its path
		return ""
	}
	return parent.ancestry
}

// hostOf returns the sender and the host of a record, and forgets the host's processes after a reboot.
// Each log counts as a host of its own, because any user can write an imitated record to syslog.
func (t *Table) hostOf(e *event.Event, r *Record) (*sender, *host) {
	name := e.AgentID
	if e.IsSyslog() || e.IsFromSender() {
		name = e.Location
	}
	senderKey := maphash.String(t.seed, name)
	s := t.senders[senderKey]
	if s == nil {
		s = &sender{hosts: map[uint64]*host{}}
		t.senders[senderKey] = s
	}

	hostKey := maphash.Comparable(t.seed, [...]string{e.Location, e.ShippedLog, e.Writer(), e.Program, r.Node})
	h := s.hosts[hostKey]
	if h != nil && !h.hasRebooted(r) {
		return s, h
	}
	if h != nil {
		t.charge(s, -h.bytes())
	}
	h = &host{processes: map[uint32]*process{}}
	s.hosts[hostKey] = h
	t.charge(s, hostBytes)
	return s, h
}

func (h *host) bytes() int {
	bytes := hostBytes
	for _, p := range h.processes {
		bytes += processBytes + len(p.ancestry)
	}
	return bytes
}

func (t *Table) charge(s *sender, bytes int) {
	s.bytes += bytes
	t.bytes += bytes
}

// enforceLimits evicts the older half of the processes of a sender, or of the table, that is too large.
func (t *Table) enforceLimits(s *sender) {
	if s.bytes > t.limit/sendersPerTable {
		t.evict(s, median(t.appendAges(nil, s)))
	}
	if t.bytes <= t.limit {
		return
	}
	var ages []uint64
	for _, s := range t.senders {
		ages = t.appendAges(ages, s)
	}
	oldest := median(ages)
	for key, s := range t.senders {
		t.evict(s, oldest)
		if len(s.hosts) == 0 {
			delete(t.senders, key)
		}
	}
}

// age returns the number of records since a process was last used, weighted for eviction.
func (t *Table) age(p *process) uint64 {
	if p.isParent {
		return t.clock - p.used
	}
	return (t.clock - p.used) * childlessAgeing
}

func (t *Table) appendAges(ages []uint64, s *sender) []uint64 {
	for _, h := range s.hosts {
		for _, p := range h.processes {
			ages = append(ages, t.age(p))
		}
	}
	return ages
}

func median(ages []uint64) uint64 {
	if len(ages) == 0 {
		return 0
	}
	slices.Sort(ages)
	return ages[len(ages)/2]
}

// evict removes a sender's processes that have reached an age, and the hosts that have none left.
func (t *Table) evict(s *sender, age uint64) {
	before := s.hosts
	s.hosts = map[uint64]*host{} // a map never shrinks, so replace it
	t.charge(s, -s.bytes)
	for key, h := range before {
		kept := map[uint32]*process{}
		for pid, p := range h.processes {
			if t.age(p) < age {
				kept[pid] = p
			}
		}
		if len(kept) > 0 {
			h.processes = kept
			s.hosts[key] = h
			t.charge(s, h.bytes())
		}
	}
}
