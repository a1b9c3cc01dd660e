// Package sourcewatch joins the nodes' tables of sources on the master. It lists them, names the
// sources that are hardly understood, and raises an alert when a steady source falls silent
// (docs/reference/inputs.md#sources-of-logs).
package sourcewatch

import (
	"cmp"
	"context"
	"errors"
	"time"

	"testudo/internal/analysis/input/source"
	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/cluster/transport/operator"
)

// Command lists or accepts sources for a local program, which may see all of them.
var Command = operator.Command[Request, source.List]{
	Name:     "t_sources",
	Timeout:  time.Minute,
	OnWorker: operator.Answered,
}

// nodeCommand asks a worker for a part of its table.
var nodeCommand = operator.Command[question, answer]{Name: "t_src_own"}

var protocol = fanout.Protocol{Feature: "sources", Command: Command.Name, NodeCommand: nodeCommand.Name}

// Query selects a page of sources.
type Query struct {
	Search string `json:"match,omitempty"` // an id, kind, state or agent's id, or a part of a name, agent, node or address
	Offset int    `json:"offset,omitempty"`
	Limit  int    `json:"limit,omitempty"` // 0 for all
}

// Acceptance accepts that sources are hardly understood, or silent.
type Acceptance struct {
	Source string `json:"source,omitempty" required:"true"` // an id; a path; or the name, address or sender of sources without an agent
	Undo   bool   `json:"undo,omitempty"`
}

// names reports whether a is about the source with this id.
func (a Acceptance) names(id string, s source.Source) bool {
	hasThatName := !s.HasAgent() && (s.Name == a.Source || s.Address == a.Source)
	return id == a.Source || a.namesFold(s) || hasThatName
}

// namesFold reports whether a is about the source's log on all hosts.
func (a Acceptance) namesFold(s source.Source) bool {
	fold, isFolded := s.Fold()
	return isFolded && (a.Source == fold.Log || a.Source == fold.Sender)
}

// Request is an Acceptance if it names a source, and otherwise a Query.
type Request struct {
	Query
	Acceptance
}

// Limits of one answer of a node.
const (
	rowsPerAnswer   = 2000
	shapesPerAnswer = 20 // sources
	maxFull         = 256
	maxAnswerBytes  = 8 << 20
)

// question asks for the shapes of some sources, or else for the rows after a key.
type question struct {
	After  string   `json:"after,omitempty"`
	Shapes []string `json:"shapes,omitempty"`

	rows int // in place of rowsPerAnswer, if the question stays in this node
}

type answer struct {
	Now      time.Time                 `json:"now"`
	IsBehind bool                      `json:"behind,omitempty"`
	Full     []source.Sender           `json:"full,omitempty"`
	Rows     []source.Row              `json:"rows,omitempty"`
	Shapes   map[string][]source.Shape `json:"shapes,omitempty"`
}

// asker gets an answer from one node.
type asker func(context.Context, question) (answer, error)

// Node gives access to this node's sources.
type Node struct {
	Name string
	// Table returns nil if the analysis is external. isBehind means that events wait for long.
	Table func() (table *source.Table, isBehind bool)
	// Enrolled returns the number of enrolled agents.
	Enrolled func() int
}

var errExternal = errors.New("another program analyses its events")

func (n Node) answer(_ context.Context, q question) (answer, error) {
	table, isBehind := n.Table()
	switch {
	case table == nil:
		return answer{}, errExternal
	case len(q.Shapes) > 0:
		return answer{Shapes: table.Shapes(q.Shapes)}, nil
	}
	return answer{
		Rows:     table.Rows(q.After, cmp.Or(q.rows, rowsPerAnswer)),
		Full:     table.Full(),
		IsBehind: isBehind,
		Now:      time.Now(),
	}, nil
}
