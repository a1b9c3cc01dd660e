package alertsearch

import (
	"context"
	"encoding/json"
	"net/netip"
	"slices"
)

// This file makes an attacked host's own address a party of its high alerts, because an intruder's login on
// the next host comes from there. The index lacks that address, so the node reads a few lines.

// maxOwnAddresses bounds the lines that one search reads for these addresses.
const maxOwnAddresses = 20

// attackAlert is a high alert that names a technique, and isn't a bot's attempt.
type attackAlert struct {
	group groupKey
	alert hit
}

// noteAttack keeps one attack for each host and slot of time.
func (t *tracer) noteAttack(group groupKey, alert hit) {
	slot := hostSlot{group.host(), alert.time / traceSlot}
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.attacks) < maxTraces {
		t.attacks[slot] = attackAlert{group, alert}
	}
}

type hostSlot struct {
	host hostKey
	slot int64
}

// attackIn returns an attack of a burst, or false if it has none.
func (t *tracer) attackIn(b *burst) (attackAlert, bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for slot := b.when.First / traceSlot; slot <= b.when.Last/traceSlot; slot++ {
		if a, ok := t.attacks[hostSlot{b.host, slot}]; ok {
			return a, true
		}
	}
	return attackAlert{}, false
}

// traceOwnAddresses adds a trace with the host's address to the first bursts that have an attack.
// The scan must have ended.
func (j *job) traceOwnAddresses(ctx context.Context) {
	t := j.tally.tracer
	if len(t.attacks) == 0 {
		return
	}
	var own []trace
	var rows []*Row
	for _, b := range burstsOf(t.report().List) {
		if a, ok := t.attackIn(b); ok && len(own) < maxOwnAddresses {
			own = append(own, trace{Group: a.group, When: b.when})
			rows = append(rows, new(a.alert.row()))
		}
	}
	isKnown := func(row *Row) bool { return j.store.briefs.get(row) != nil }
	unknown := slices.DeleteFunc(slices.Clone(rows), isKnown)
	for _, row := range j.store.readRows(ctx, &j.scan.problems, j.scan.filter.visible, unknown, true, true) {
		j.store.briefs.put(row, briefOf(row))
	}

	t.mu.Lock()
	defer t.mu.Unlock()
	for i, row := range rows {
		if b := j.store.briefs.get(row); b != nil && b.ownAddress != "" {
			own[i].Party = party{Name: b.ownAddress}
			t.found[own[i]] = own[i].When
		}
	}
}

// ownAddressIn returns the address of an alert's agent, or "" if it has none that other hosts could see.
func ownAddressIn(line string) string {
	var alert struct{ Agent struct{ IP netip.Addr } }
	if json.Unmarshal([]byte(line), &alert) != nil || !alert.Agent.IP.IsGlobalUnicast() {
		return ""
	}
	return alert.Agent.IP.Unmap().WithZone("").String()
}
