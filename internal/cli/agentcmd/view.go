package agentcmd

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"testudo/internal/agents/db/agentreader"
	"testudo/internal/cli/command"
	"testudo/internal/platform/screen"
)

// agentView prints lists and counts of agents.
type agentView struct {
	home     string
	filter   agentreader.Filter
	filtered bool // at least one filter flag is set
	counts   bool // print only counts
}

// agentJSON is the JSON form of an agent, including the alias fields that [command.WriteJSON]
// normally adds. Long lists are streamed, and don't go through that function.
type agentJSON struct {
	agentreader.Agent
	Address string `json:"address,omitempty"`
	State   string `json:"state,omitempty"`
}

// writeJSON streams the agents and their total as one JSON object. If the limit was
// reached, next_after holds the ID from which to continue.
func (v *agentView) writeJSON(ctx context.Context, w io.Writer, r *agentreader.Reader) error {
	out := bufio.NewWriter(w)
	fmt.Fprint(out, `{"agents":[`)
	count := 0
	last := ""
	total, err := r.List(ctx, v.filter, func(a agentreader.Agent) error {
		a.Groups = command.OrEmpty(a.Groups)
		line, err := json.Marshal(agentJSON{a, a.IP, a.Status})
		if err != nil {
			return fmt.Errorf("write JSON: %w", err)
		}
		count++
		if count > 1 {
			fmt.Fprint(out, ",")
		}
		last = a.ID
		_, err = fmt.Fprintf(out, "\n%s", screen.Escape(string(line)))
		return err
	})
	if err != nil {
		return err
	}
	fmt.Fprintf(out, "],\n\"total\":%d", total)
	if v.limitReached(count) {
		fmt.Fprintf(out, ",\n\"next_after\":%q", last)
	}
	fmt.Fprint(out, "}\n")
	if err := out.Flush(); err != nil {
		return fmt.Errorf("write JSON: %w", err)
	}
	return nil
}

// limitReached reports whether the list was as long as the limit, so more agents may
// follow.
func (v *agentView) limitReached(shown int) bool {
	return v.filter.Limit > 0 && shown == v.filter.Limit
}

// writeText prints the agents as tables of at most screen.PageRows rows.
func (v *agentView) writeText(ctx context.Context, w io.Writer, r *agentreader.Reader) error {
	out := bufio.NewWriter(w)
	width := screen.New(w).Width()
	var page [][]string
	shown, last := 0, ""
	flush := func() {
		if len(page) > 0 {
			fmt.Fprint(out, screen.Table(agentColumns(), page, width))
		}
		shown += len(page)
		page = page[:0]
	}
	total, err := r.List(ctx, v.filter, func(a agentreader.Agent) error {
		page = append(page, agentRow(a))
		last = a.ID
		if len(page) == screen.PageRows {
			flush()
		}
		return nil
	})
	if err != nil {
		return err
	}
	flush()
	switch {
	case shown == 0 && v.filtered:
		fmt.Fprintln(out, "No such agents.")
	case shown == 0:
		fmt.Fprintln(out, "No agents.")
	case v.limitReached(shown) && shown < total:
		fmt.Fprintf(out, "%d of %s; --after %s shows the next page, --limit 0 shows all.\n", shown, screen.Plural(total, "agent"), last)
	default:
		fmt.Fprintln(out, screen.Plural(total, "agent")+".")
	}
	if err := out.Flush(); err != nil {
		return fmt.Errorf("write the agents: %w", err)
	}
	return nil
}

func agentColumns() []screen.Column {
	return []screen.Column{
		{Title: "id"}, {Title: "name"}, {Title: "address"}, {Title: "state"}, {Title: "node"}, {Title: "version", Optional: true},
		{Title: "groups", Optional: true}, {Title: "last keep-alive", Optional: true},
	}
}

func agentRow(a agentreader.Agent) []string {
	heard := "-"
	if a.LastKeepalive > 0 {
		t := time.Unix(a.LastKeepalive, 0)
		heard = screen.FormatTime(&t)
	}
	return []string{
		a.ID, a.Name, screen.OrDash(a.IP), screen.OrDash(a.Status), screen.OrDash(a.Node), screen.OrDash(strings.TrimPrefix(a.Version, "Wazuh ")),
		screen.OrDash(strings.Join(a.Groups, ",")), heard,
	}
}

// writeCounts prints the table of agent counts.
func (v *agentView) writeCounts(w io.Writer, c agentreader.Counts) error {
	if _, err := io.WriteString(w, countTable(c, screen.New(w).Width())); err != nil {
		return fmt.Errorf("write the counts: %w", err)
	}
	return nil
}

// countTable renders the agent counts by state, with one row per node and a total row.
func countTable(c agentreader.Counts, width int) string {
	statuses := agentreader.Statuses()
	columns := make([]screen.Column, 0, 2+len(statuses))
	columns = append(columns, screen.Column{Title: "node"}, screen.Column{Title: "agents", Right: true})
	for _, status := range statuses {
		columns = append(columns, screen.Column{Title: strings.ReplaceAll(status, "_", " "), Right: true})
	}
	line := func(name string, total int, by map[string]int) []string {
		cells := append(make([]string, 0, 2+len(statuses)), name, strconv.Itoa(total))
		for _, status := range statuses {
			cells = append(cells, strconv.Itoa(by[status]))
		}
		return cells
	}
	rows := make([][]string, 0, len(c.ByNode)+1)
	for _, node := range slices.Sorted(maps.Keys(c.ByNode)) {
		total := 0
		for _, n := range c.ByNode[node] {
			total += n
		}
		rows = append(rows, line(screen.OrDash(node), total, c.ByNode[node]))
	}
	return screen.Table(columns, append(rows, line("all", c.Total, c.ByStatus)), width)
}
