package webui

import (
	"slices"
	"strings"
)

// Verdict says what an agent needs from the user, the most urgent first. If no need is known, its
// title is only the agent's name, because a card may be unknown.
func (p *agentPage) Verdict() verdict {
	s := p.Summary
	var others []inboxRow
	if s.Open.Others != nil {
		others = s.Open.Others.InboxRows()
	}
	hasHigh := s.Open.Incidents != nil || slices.ContainsFunc(others, inboxRow.IsHigh)

	var needs []string
	switch {
	case s.Open.Incidents != nil:
		needs = append(needs, "It is part of an open incident.")
	case hasHigh:
		needs = append(needs, "A high alert is open.")
	case len(others) > 0:
		needs = append(needs, "It has open alerts.")
	}
	if s.Patches.hasExploited() {
		needs = append(needs, "It has a known exploited CVE.")
	}
	if len(s.Blind.Kinds)+len(s.Blind.Sources) > 0 {
		needs = append(needs, "It has blind spots.")
	}

	text := strings.Join(needs, " ")
	switch {
	case hasHigh:
		return verdict{Tone: bad, Title: p.Name + " needs you now.", Text: text}
	case len(needs) > 0 || p.Status != "active":
		return verdict{Tone: warn, Title: p.Name + " needs attention.", Text: text}
	}
	return verdict{Title: p.Name}
}

// hasExploited reports whether one of the card's updates fixes a known exploited CVE.
func (c patchesCard) hasExploited() bool {
	if c.fleetPage == nil {
		return false
	}
	return slices.ContainsFunc(slices.Concat(c.Rows...), func(cell fleetCell) bool { return cell.Alarm != "" })
}
