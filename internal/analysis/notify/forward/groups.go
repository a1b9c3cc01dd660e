package forward

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"testudo/internal/installation/agent"
	"testudo/internal/platform/lifecycle"
)

// This file selects alerts by their agent's groups (docs/reference/notifications.md#groups-of-agents).
// An alert normally names the groups that its agent had then, so a later change doesn't matter.

const (
	// groupPatience is how long after its time an alert waits for the node to learn its agent's groups.
	// It also bounds the delay of the alerts behind it.
	groupPatience = 30 * time.Second
	// maxUngrouped bounds the remembered agents for which waiting was in vain.
	maxUngrouped = 1000

	ungroupedMessage = "The node doesn't know an agent's groups, so a destination for some groups doesn't get its alert."
)

// GroupFinder returns the present groups of an agent, or the last ones of a removed agent. It returns
// none if it doesn't know them.
type GroupFinder func(ctx context.Context, id agent.ID, name string) []string

func (d *Destination) groupKey() string { return strings.Join(d.AgentGroups, ",") }

// AgentGroups returns the groups by which destinations select, by the destinations' names.
func (p *Pool) AgentGroups() map[string][]string {
	all, _ := p.current()
	groups := map[string][]string{}
	for _, f := range all {
		if f.d.AgentGroups != nil {
			groups[f.d.Name] = f.d.AgentGroups
		}
	}
	return groups
}

// findGroups sets a.AgentGroups, if the destination needs them and the alert lacks them. It reports
// false if ctx ends first.
func (f *Forwarder) findGroups(ctx context.Context, a *Alert) bool {
	if f.d.AgentGroups == nil || a.AgentGroups != nil || f.o.Groups == nil {
		return true
	}
	id, err := agent.ParseID(a.agentID)
	if err != nil || id == agent.Manager { // devices, senders and the nodes are in no group
		return true
	}
	mayWait := !f.isLookahead && f.period == nil && !slices.Contains(f.ungrouped, id)
	end := time.Now().Add(min(groupPatience, time.Until(a.Time.Add(groupPatience))))
	for {
		a.AgentGroups = f.o.Groups(ctx, id, a.agentName)
		if len(a.AgentGroups) > 0 {
			return true
		}
		if ctx.Err() != nil {
			return false
		}
		if !mayWait || !time.Now().Before(end) {
			break
		}
		lifecycle.Sleep(ctx, pollInterval)
	}
	if mayWait {
		if len(f.ungrouped) == maxUngrouped {
			f.ungrouped = f.ungrouped[1:]
		}
		f.ungrouped = append(f.ungrouped, id)
	}
	if f.dependsOnGroups(a) {
		f.loseAlerts(&f.status.Failed, []*Alert{a}, ungroupedMessage, fmt.Sprintf("the node doesn't know the groups of agent %s", id))
	}
	return true
}

// dependsOnGroups reports whether the destination would want a only if its agent were in the right group.
func (f *Forwarder) dependsOnGroups(a *Alert) bool {
	member := *a
	member.AgentGroups = f.d.AgentGroups
	return f.d.Wants(&member) && !f.d.Wants(a)
}

// withholdOthers removes the earlier lines that an alert quotes, if the destination is for some groups
// and not all lines are surely of the alert's own agent.
func (f *Forwarder) withholdOthers(a *Alert) {
	const linesField, originsField = "previous_output", "previous_agents"
	if f.d.AgentGroups == nil || !strings.Contains(a.Record, linesField) {
		return
	}
	root := a.Tree()
	isOwn := root.Get(originsField).Exists()
	for origin := range root.Get(originsField).All() {
		id, _, _ := strings.Cut(origin.Text(), "/")
		isOwn = isOwn && id == a.agentID
	}
	if isOwn || !root.Get(linesField).Exists() {
		return
	}
	record := []byte{'{'}
	for member := range root.All() {
		if member.Name() != linesField && member.Name() != originsField {
			record = append(member.AppendMember(record), ',')
		}
	}
	a.Record = string(record) + `"withheld":["` + linesField + `"]}`
}
