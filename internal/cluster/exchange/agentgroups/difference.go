package agentgroups

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"testudo/internal/installation/agent"
	"testudo/internal/platform/logging"
)

// maxNamed is the maximum number of agents listed in the log line about differing
// groups.
const maxNamed = 20

// difference lists the agents whose groups on this worker differ from the master's.
type difference struct {
	count      int
	named      []string
	incomplete bool // some of the master's data could not be compared, because of an error
}

// entry is one agent with its groups, as it appears in a chunk.
type entry struct {
	ID     agent.ID `json:"id"`
	Groups []string `json:"groups"`
}

func idsOf(all []entry) []agent.ID {
	ids := make([]agent.ID, len(all))
	for i, e := range all {
		ids[i] = e.ID
	}
	return ids
}

// add compares a JSON list of agents and their groups, sent by the master, with our
// database. It adds the agents that differ to d.
func (d *difference) add(ctx context.Context, sink Sink, data []byte) error {
	var theirs []entry
	err := json.Unmarshal(data, &theirs)
	if err != nil {
		d.incomplete = true
		return fmt.Errorf("read groups: %w", err)
	}
	ids := idsOf(theirs)
	ours, err := sink.GroupsOf(ctx, ids)
	if err != nil {
		d.incomplete = true
		return fmt.Errorf("groups of %d agents: %w", len(ids), err)
	}
	for _, e := range theirs {
		groups, known := ours[e.ID]
		if known && slices.Equal(groups, e.Groups) {
			continue
		}
		if d.count++; d.count > maxNamed {
			continue
		}
		was := "unknown here"
		if known {
			was = "was " + list(groups)
		}
		d.named = append(d.named, fmt.Sprintf("%s (%s, is %s)", e.ID, was, list(e.Groups)))
	}
	return nil
}

func list(groups []string) string {
	if len(groups) == 0 {
		return "none"
	}
	return logging.Quote(strings.Join(groups, ","))
}

// String returns the log line that names the agents.
func (d *difference) String() string {
	text := fmt.Sprintf("Groups of %d agents differed from the master's: %s", d.count, strings.Join(d.named, "; "))
	if d.count > len(d.named) {
		text += "; ..."
	}
	return text
}
