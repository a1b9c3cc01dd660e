package destinationapi

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/sorted"
	"testudo/internal/platform/status"
	"testudo/internal/platform/terminal"
)

// groupMissing means that a destination selects the alerts of a group of agents that doesn't exist
// (docs/reference/notifications.md#groups-of-agents).
var groupMissing = status.Declaration{
	Name:     "destination-group-missing:",
	Subject:  "DESTINATION",
	Severity: status.Warning,
	Title:    "A destination's group doesn't exist",
	Shared:   true,
}

// WorkerPatience is how long a worker may lack a group, because the master's files take a while to arrive.
const WorkerPatience = time.Minute

// WatchGroups keeps the condition groupMissing current until ctx ends. It raises the condition once a
// destination has lacked a group for the time patience.
func (n Node) WatchGroups(ctx context.Context, health *status.Board, patience time.Duration) error {
	since := map[string]time.Time{} // by destination
	for lifecycle.Sleep(ctx, lifecycle.Aligned(time.Second)) {
		missing := n.missingGroups()
		for id := range since {
			if missing[id] == nil {
				delete(since, id)
				health.Clear(groupMissing.For(id))
			}
		}
		for id, groups := range missing {
			if since[id].IsZero() {
				since[id] = time.Now()
			}
			if time.Since(since[id]) >= patience {
				raiseGroupMissing(health, id, groups)
			}
		}
	}
	return nil
}

// missingGroups returns the groups that don't exist, by the destinations that name them.
func (n Node) missingGroups() map[string][]string {
	missing := map[string][]string{}
	for id, groups := range n.Pool().AgentGroups() {
		if absent := absentGroups(n.Settings().Home, groups); absent != nil {
			missing[id] = slices.Compact(sorted.Strings(slices.Values(absent)))
		}
	}
	return missing
}

func raiseGroupMissing(health *status.Board, id string, groups []string) {
	_, name, _ := strings.Cut(id, " ")
	health.Raise(groupMissing.For(id),
		fmt.Sprintf("%s gets no alerts for %s: there is no such group.", id, terminal.Printable(strings.Join(groups, ", "))),
		fmt.Sprintf("Add the group, choose others with 'testudo destinations edit %s --groups GROUP', or remove the destination.",
			terminal.EscapeArg(name)))
}
