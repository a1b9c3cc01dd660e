package agentgroups

import (
	"cmp"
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
		was := "unknown here"
		if known {
			was = "was " + list(agent.GroupsText(groups))
		}
		d.name(e.ID, was, agent.GroupsText(e.Groups))
	}
	return nil
}

// note records a corrected agent. The arguments list its old and new groups, comma-separated.
func (d *difference) note(id agent.ID, was, is string) {
	if d.count >= maxNamed {
		d.count++
		return
	}
	d.name(id, "was "+list(was), is)
}

func (d *difference) name(id agent.ID, was, is string) {
	d.count++
	if d.count <= maxNamed {
		d.named = append(d.named, fmt.Sprintf("%s (%s, is %s)", id, was, list(is)))
	}
}

func list(groups string) string { return logging.Quote(cmp.Or(groups, "none")) }

// String returns the log line that names the agents.
func (d *difference) String() string {
	text := fmt.Sprintf("Groups of %d agents differed from the master's: %s", d.count, strings.Join(d.named, "; "))
	if d.count > len(d.named) {
		text += "; ..."
	}
	return text
}
