package refusals

import (
	"cmp"
	"hash/maphash"
	"log/slog"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"time"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/keytable"
	"testudo/internal/installation/wazuhversion"
	"testudo/internal/platform/logging"
)

const (
	// waitingSlots is the size of Table.waiting, which then takes 1.5 MiB. With 1,000 new names a second, a
	// machine's slot has a 40% chance of surviving a minute.
	waitingSlots = 1 << 16
	// datagramGap is the shortest time between two attempts over UDP. An agent doesn't notice that
	// its datagrams are refused, and goes on sending events.
	datagramGap = time.Second
	// maxEnrolments limits Report.Enrolments, and enrolmentMemory is how long each is reported.
	maxEnrolments   = 256
	enrolmentMemory = 15 * time.Second
	// maxRemoved limits the names of removed agents.
	maxRemoved = 1024
)

// Attempt is one refusal at the agents' port.
type Attempt struct {
	Reason Reason
	Agent  agent.ID // 0 if the machine has sent no id
	From   netip.Addr
	IsUDP  bool
	Obstacle
}

// Table counts a node's refusals in bounded memory. It is safe for concurrent use. A nil *Table
// discards them.
type Table struct {
	keys    *keytable.Table
	release *wazuhversion.Current
	log     *slog.Logger
	lines   logging.Recurring
	created time.Time
	seed    maphash.Seed

	mu       sync.Mutex
	machines map[Reason]map[Machine]*record
	rest     map[Reason]*record // see Entry.IsRest
	// waiting counts the attempts of the machines for which there is no room, by hash. A machine that keeps trying
	// can thus take the place of a stranger. The slice is nil while there is room.
	waiting    []slot
	enrolments map[netip.Addr]time.Duration
	removed    []removal // the latest last
}

type removal struct {
	id   agent.ID
	name string
}

// count holds a machine's attempts. The times are readings of Table.now.
type count struct {
	first, last time.Duration
	tries       uint32
}

// persistence returns for how long the machine has been trying, or 0 if it has probably stopped.
func (c count) persistence(now time.Duration) time.Duration {
	if now-c.last > minQuiet {
		return 0
	}
	return c.last - c.first
}

func (c *count) add(now time.Duration, isUDP bool) {
	switch {
	case c.tries == 0 || now-c.last > memory:
		*c = count{first: now, last: now, tries: 1}
	case !isUDP || now-c.last >= datagramGap:
		c.last = now
		c.tries = min(c.tries+1, maxTries)
	}
}

type record struct {
	count
	machine    Machine
	obstacle   Obstacle
	addresses  []netip.Addr
	formerName string
}

type slot struct {
	first, last time.Duration
	tries, hash uint32 // a nested count would need padding
}

// NewTable returns an empty table. release is the release that the node presents.
func NewTable(keys *keytable.Table, release *wazuhversion.Current, log *slog.Logger) *Table {
	return &Table{
		keys: keys, release: release, log: logging.OrDiscard(log), created: time.Now(), seed: maphash.MakeSeed(),
		machines: map[Reason]map[Machine]*record{}, rest: map[Reason]*record{}, enrolments: map[netip.Addr]time.Duration{},
	}
}

func (t *Table) now() time.Duration { return time.Since(t.created) }

// Note counts a refusal at the agents' port. It doesn't block.
func (t *Table) Note(a Attempt) {
	if t == nil {
		return
	}
	m := Machine{Reason: a.Reason, Agent: a.Agent}
	if a.Agent != 0 {
		m.Name = nameOf(t.keys.Text(), a.Agent)
	}
	t.add(m, a)
}

func (t *Table) add(m Machine, a Attempt) {
	from := a.From.WithZone("")
	m.Name, a.Detail = clip(m.Name), clip(a.Detail)
	if m.Name == "" && m.Agent == 0 {
		m.Address = from
	}
	if m.Reason == TooNew {
		t.logTooNew(m.Name, a.Detail)
	}

	t.mu.Lock()
	defer t.mu.Unlock()
	now := t.now()
	r := t.recordOf(m, from, now)
	r.add(now, a.IsUDP)
	if m.Reason == UnknownAgent && r.machine != m {
		r.formerName = t.formerName(m.Agent)
	}
	r.machine, r.obstacle = m, a.Obstacle
	r.addresses = joinAddresses([]netip.Addr{from}, r.addresses)
}

func (t *Table) logTooNew(name, version string) {
	t.lines.Fail(t.log, slog.LevelWarn, "Refused an agent of a later release than this node's.",
		slog.String("agent", name), slog.String("version", version), slog.String("own", t.release.Get().String()),
		slog.String("remedy", admitVersion(version)))
}

// recordOf returns the record that counts the machine's current attempt. The caller holds t.mu.
func (t *Table) recordOf(m Machine, from netip.Addr, now time.Duration) *record {
	if t.machines[m.Reason] == nil {
		t.machines[m.Reason] = map[Machine]*record{}
	}
	list := t.machines[m.Reason]
	if r := list[m]; r != nil {
		return r
	}
	if len(list) < maxMachines {
		list[m] = new(record)
		return list[m]
	}

	before := t.waitingCount(m)
	after := before
	after.add(now, false)
	if victim := displaced(list, after, from, now); victim != nil {
		delete(list, victim.machine)
		t.setWaiting(victim.machine, victim.count)
		list[m] = &record{count: before}
		return list[m]
	}
	t.setWaiting(m, after)
	t.rest[m.Reason] = cmp.Or(t.rest[m.Reason], new(record))
	return t.rest[m.Reason]
}

// displaced returns the record to evict from a full list for a newcomer, or nil. It picks the address with the
// most machines, and among these the machine that has been trying for the shortest time.
func displaced(list map[Machine]*record, newcomer count, from netip.Addr, now time.Duration) (victim *record) {
	if newcomer.tries < 2 {
		return nil
	}
	shares := make(map[netip.Addr]int, len(list))
	for _, r := range list {
		shares[r.addresses[0]]++
	}
	shareOf := func(r *record) int { return shares[r.addresses[0]] }
	goesBefore := func(a, b *record) bool {
		return cmp.Or(cmp.Compare(shareOf(b), shareOf(a)), cmp.Compare(a.persistence(now), b.persistence(now))) < 0
	}
	for _, r := range list {
		if victim == nil || goesBefore(r, victim) {
			victim = r
		}
	}
	if shareOf(victim) > shares[from]+1 || victim.persistence(now) < newcomer.persistence(now) {
		return victim
	}
	return nil
}

// slotOf returns a machine's slot in t.waiting, and the machine's hash. A slot with a different hash belongs to
// another machine.
func (t *Table) slotOf(m Machine) (*slot, uint32) {
	if t.waiting == nil {
		t.waiting = make([]slot, waitingSlots)
	}
	hash := maphash.Comparable(t.seed, m)
	return &t.waiting[hash%waitingSlots], uint32(hash >> 32)
}

func (t *Table) waitingCount(m Machine) count {
	if s, hash := t.slotOf(m); s.hash == hash {
		return count{first: s.first, last: s.last, tries: s.tries}
	}
	return count{}
}

func (t *Table) setWaiting(m Machine, c count) {
	s, hash := t.slotOf(m)
	*s = slot{first: c.first, last: c.last, tries: c.tries, hash: hash}
}

// NoteRemoved records the name of an agent whose key is gone, because its messages have only its id.
func (t *Table) NoteRemoved(id agent.ID, name string) {
	if t == nil {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	excess := max(0, len(t.removed)+1-maxRemoved)
	t.removed = append(t.removed[excess:], removal{id, clip(name)})
}

func (t *Table) formerName(id agent.ID) string {
	for _, r := range slices.Backward(t.removed) {
		if r.id == id {
			return r.name
		}
	}
	return ""
}

// NoteEnrolled records that the machine at an address has got a key.
func (t *Table) NoteEnrolled(from netip.Addr) {
	if t == nil {
		return
	}
	from = from.WithZone("")
	t.mu.Lock()
	defer t.mu.Unlock()
	if _, isKnown := t.enrolments[from]; isKnown || len(t.enrolments) < maxEnrolments {
		t.enrolments[from] = t.now()
	}
}

// Report drops the outdated records, and returns the table's content.
func (t *Table) Report() (report Report) {
	t.mu.Lock()
	defer t.mu.Unlock()
	now := t.now()
	for _, list := range t.machines {
		maps.DeleteFunc(list, func(_ Machine, r *record) bool { return now-r.last > memory })
		for _, r := range list {
			report.Entries = append(report.Entries, r.entry(now, false))
		}
	}

	maps.DeleteFunc(t.rest, func(_ Reason, r *record) bool { return now-r.last > minQuiet })
	for _, r := range t.rest {
		report.Entries = append(report.Entries, r.entry(now, true))
	}
	if len(report.Entries) == 0 {
		t.waiting = nil
	}

	maps.DeleteFunc(t.enrolments, func(_ netip.Addr, at time.Duration) bool { return now-at > enrolmentMemory })
	for address, at := range t.enrolments {
		report.Enrolments = append(report.Enrolments, Enrolment{Address: address, Age: now - at})
	}
	return report
}

func (r *record) entry(now time.Duration, isRest bool) Entry {
	return Entry{
		Machine: r.machine, Obstacle: r.obstacle, Addresses: r.addresses, FormerName: r.formerName, IsRest: isRest,
		Tries: int(r.tries), Age: now - r.first, Idle: now - r.last,
	}
}

// nameOf returns the name of an agent, or "" if it has no key.
func nameOf(keys *keytable.Text, id agent.ID) string {
	key, _ := keys.Key(id)
	return key.Name
}

// keyWith returns the key that has a name or an address, and its id. The id is 0 if there is none.
func keyWith(keys *keytable.Text, field keytable.Field, value string) (agent.Key, agent.ID) {
	line, exists := keys.Find(field, value, nil)
	if !exists {
		return agent.Key{}, 0
	}
	key := line.Key()
	return key, key.ID
}
