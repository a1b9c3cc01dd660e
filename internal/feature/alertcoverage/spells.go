package alertcoverage

import (
	"slices"
	"time"

	"testudo/internal/analysis/dayfile"
	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/installation/trustedtime"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/sorted"
)

// This file remembers when the nodes' clocks were wrong, so that searches can name the misdated alerts
// of a node that is absent or has left.

// The latest spells are kept: maxSpells for each member, and maxFormerSpells for all nodes that have left.
const (
	maxSpells       = 8
	maxFormerSpells = 256
)

// spell is a trustedtime.Spell in which a node has raised alerts.
type spell struct {
	Node  string `json:"node,omitempty"` // only in the record of otherNodes
	From  int64  `json:"from"`
	Until int64  `json:"until"`
	Off   int64  `json:"off"`
}

// spells returns the node's spells, the latest first. Their times are rounded, so that the master
// needn't store each report.
func (c *Catalogue) spells(files []file) (found []spell) {
	for _, s := range c.Clock.Spells(c.Clock.Lead()) {
		first := dayfile.DayOf(s.From.Local())
		last := dayfile.DayOf(s.To.Local())
		i := slices.IndexFunc(files, func(f file) bool { return first <= f.Day && f.Day <= last })
		if i < 0 || len(found) == maxSpells {
			continue
		}
		found = append(found, spell{
			From:  max(s.From.UnixMilli(), dayfile.ID{Day: files[i].Day}.Date().UnixMilli()),
			Until: s.To.Truncate(time.Minute).Add(time.Minute).UnixMilli(),
			Off:   s.Off.Round(time.Minute).Milliseconds(),
		})
	}
	return found
}

// keepSpells moves the spells of a node that leaves to otherNodes. The caller holds m.mu.
func (m *Master) keepSpells(node string, spells []spell) {
	if len(spells) == 0 {
		return
	}
	spells = slices.Clone(spells)
	for i := range spells {
		spells[i].Node = node
	}
	m.changeOthers(func(r *record) {
		all := slices.Concat(spells, r.Spells)
		r.Spells = all[:min(len(all), maxFormerSpells)]
	})
}

// dropFormerSpells forgets the spells of a node that has left, and reports whether it had any. The caller holds m.mu.
func (m *Master) dropFormerSpells(node string) bool {
	isOfNode := func(s spell) bool { return s.Node == node }
	others := m.records[otherNodes]
	if others == nil || !slices.ContainsFunc(others.Spells, isOfNode) {
		return false
	}
	m.changeOthers(func(r *record) { r.Spells = slices.DeleteFunc(slices.Clone(r.Spells), isOfNode) })
	m.cfg.Log.Info("An operator has accepted the misdated alerts of " + logging.Quote(node) + ".")
	return true
}

// spells returns the spells of all members and former nodes.
func (all records) spells() (found []alertsearch.Spell) {
	for _, node := range sorted.Keys(all) {
		for _, s := range all[node].Spells {
			known := alertsearch.Spell{Node: node}
			known.Spell = trustedtime.Spell{From: timeOf(s.From), To: timeOf(s.Until), Off: time.Duration(s.Off) * time.Millisecond}
			if node == otherNodes {
				known.Node = s.Node
				known.HasLeft = true
			}
			found = append(found, known)
		}
	}
	return found
}
