package clustercmd

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	"testudo/internal/cli/command"
	"testudo/internal/cluster/exchange/filestate"
	"testudo/internal/ops/ctl"
	"testudo/internal/platform/terminal"
)

// fileView holds the node summaries from the file state database. It doesn't hold the
// file rows: there may be very many, so they are streamed to the output.
type fileView struct {
	stream  func(ctx context.Context, each func(filestate.Row) error) error // yields up to limit+1 rows
	limit   int                                                             // 0 for none
	summary bool                                                            // omit the file rows

	roles ctl.Roles

	Held  *heldBack
	Nodes []nodeSummary
}

type heldBack struct {
	Since  time.Time `json:"since"`
	Detail string    `json:"detail"`
	Text   string    `json:"text"` // copy of Detail, under the name that all commands use
}

// nodeSummary is one node's connection state and file counts.
type nodeSummary struct {
	Node           string                  `json:"node"`
	Role           string                  `json:"role"`
	Version        string                  `json:"version,omitempty"`
	Address        string                  `json:"address,omitempty"`
	Connected      bool                    `json:"connected"`
	ConnectedSince *time.Time              `json:"connected_since,omitempty"`
	InStep         bool                    `json:"in_step"`
	Files          int                     `json:"files"`
	States         map[filestate.State]int `json:"states"`
	LastCheck      *time.Time              `json:"last_check,omitempty"`
	LastSync       *time.Time              `json:"last_sync,omitempty"`
	LagMS          int64                   `json:"lag_ms"`
}

// fileRow is the JSON form of the state of one file on one node.
type fileRow struct {
	Node   string          `json:"node"`
	File   string          `json:"file"`
	State  filestate.State `json:"state"`
	Reason string          `json:"reason,omitempty"`
	Digest string          `json:"digest,omitempty"`
	Since  time.Time       `json:"since"`
}

func summarise(n filestate.NodeState, counts map[filestate.State]int) nodeSummary {
	s := nodeSummary{
		Node:           n.Node,
		Role:           n.Role,
		Version:        n.Version,
		Address:        n.Address,
		Connected:      n.Connected,
		ConnectedSince: command.OptionalTime(n.ConnectedSince),
		InStep:         !n.InStepSince.IsZero() && counts[filestate.Failed] == 0,
		Files:          n.Files,
		States:         map[filestate.State]int{},
		LastCheck:      command.OptionalTime(n.LastCheck),
		LastSync:       command.OptionalTime(n.LastSync),
		LagMS:          n.Lag.Milliseconds(),
	}
	for _, state := range filestate.States() {
		s.States[state] = counts[state]
	}
	return s
}

// markDisconnected marks all nodes as disconnected. It is used when the local node
// isn't running, since a killed node can't update its database.
func (v *fileView) markDisconnected() {
	for i := range v.Nodes {
		v.Nodes[i].Connected = false
	}
}

// writeJSON streams one JSON object with the fields "held_back", "nodes", "files" and
// "more". The field "more" is true if the limit truncated the list.
func (v *fileView) writeJSON(ctx context.Context, w io.Writer) error {
	out := bufio.NewWriter(w)
	held, err := json.Marshal(v.Held)
	if err != nil {
		return fmt.Errorf("write JSON: %w", err)
	}
	nodes, err := json.Marshal(command.OrEmpty(v.Nodes))
	if err != nil {
		return fmt.Errorf("write JSON: %w", err)
	}
	fmt.Fprintf(out, "{\"held_back\":%s,\n\"nodes\":%s,\n\"files\":[", terminal.Escape(string(held)), terminal.Escape(string(nodes)))
	count := 0
	more, err := v.walk(ctx, func(r filestate.Row) error {
		row := fileRow{Node: r.Node, File: r.File, State: r.State, Reason: r.Reason, Since: r.Since.UTC()}
		if !r.Digest.IsZero() {
			row.Digest = r.Digest.String()
		}
		line, err := json.Marshal(row)
		if err != nil {
			return err
		}
		count++
		if count > 1 {
			fmt.Fprint(out, ",")
		}
		fmt.Fprintf(out, "\n%s", terminal.Escape(string(line)))
		return nil
	})
	if err != nil {
		return err
	}
	fmt.Fprintf(out, "],\n\"more\":%t}\n", more)
	if err := out.Flush(); err != nil {
		return fmt.Errorf("write JSON: %w", err)
	}
	return nil
}

// walk calls the function each for every file that matches the filter, up to the limit,
// and reports whether more files remain.
func (v *fileView) walk(ctx context.Context, each func(filestate.Row) error) (more bool, err error) {
	if v.summary {
		return false, nil
	}
	count := 0
	err = v.stream(ctx, func(r filestate.Row) error {
		count++
		if v.limit > 0 && count > v.limit {
			more = true
			return nil
		}
		return each(r)
	})
	return more, err
}

// writeText prints the node summaries and the files as tables.
func (v *fileView) writeText(ctx context.Context, w io.Writer) error {
	out := bufio.NewWriter(w)
	width := terminal.New(w).Width()
	if v.Held != nil {
		fmt.Fprintf(out, "HELD BACK since %s: %s. The workers keep their copies.\n"+
			"Repair or restore the files, or run 'testudo files --accept' if the change is intended.\n\n",
			terminal.FormatTime(&v.Held.Since), v.Held.Detail)
	}
	fmt.Fprint(out, terminal.Table(summaryColumns(), v.summaryRows(), width))
	var page [][]string
	shown := 0
	flush := func() {
		if len(page) > 0 {
			fmt.Fprint(out, "\n"+terminal.Table(fileColumns(), page, width))
		}
		shown += len(page)
		page = page[:0]
	}
	more, err := v.walk(ctx, func(r filestate.Row) error {
		state := strings.Replace(string(r.State), string(filestate.Synchronized), inSync, 1)
		page = append(page, []string{r.Node, r.File, state, terminal.FormatTime(&r.Since), r.Reason})
		if len(page) == terminal.PageRows {
			flush()
		}
		return nil
	})
	if err != nil {
		return err
	}
	flush()
	if more {
		fmt.Fprintf(out, "\nThe first %d files; --limit 0 shows all, --state and --node filter the list.\n", shown)
	} else if shown == 0 && !v.summary {
		fmt.Fprint(out, "\nNo such files.\n")
	}
	if err := out.Flush(); err != nil {
		return fmt.Errorf("write the files: %w", err)
	}
	return nil
}

// inSync is the users' word for filestate.Synchronized, whose own text is stored and in JSON.
const inSync = "in sync"

func summaryColumns() []terminal.Column {
	return []terminal.Column{
		{Title: "node"}, {Title: "role"}, {Title: "connected"}, {Title: "all in sync?"}, {Title: "files", Right: true},
		{Title: inSync, Right: true}, {Title: "pending", Right: true}, {Title: "failed", Right: true},
		{Title: "to be deleted", Right: true}, {Title: "last sync"}, {Title: "lag", Right: true},
	}
}

func (v *fileView) summaryRows() [][]string {
	rows := make([][]string, 0, len(v.Nodes))
	for _, n := range v.Nodes {
		connected, inStep := "no", "no"
		if n.Connected {
			connected = "since " + terminal.FormatTime(n.ConnectedSince)
		}
		if n.InStep {
			inStep = "yes"
		}
		count := func(state filestate.State) string { return strconv.Itoa(n.States[state]) }
		rows = append(rows, []string{
			n.Node, v.roles.Word(n.Node, n.Role), connected, inStep, strconv.Itoa(n.Files),
			count(filestate.Synchronized), count(filestate.Pending), count(filestate.Failed), count(filestate.ToBeDeleted),
			terminal.FormatTime(n.LastSync), fmt.Sprintf("%d ms", n.LagMS),
		})
	}
	return rows
}

func fileColumns() []terminal.Column {
	return []terminal.Column{
		{Title: "node"},
		{Title: "file"},
		{Title: "state"},
		{Title: "since", Optional: true},
		{Title: "reason"},
	}
}
