package settingsapi

import (
	"cmp"
	"slices"
	"strings"

	"testudo/internal/cluster/exchange/noderestart"
	"testudo/internal/cluster/exchange/settings"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/localsettings"
)

// Outcome says what a change of settings has done.
type Outcome struct {
	Changed  bool        `json:"changed"` // false if the files were as wanted already
	Files    []string    `json:"files,omitempty"`
	Warnings []string    `json:"warnings,omitempty"` // those that the change has caused
	Nodes    []NodeState `json:"nodes"`
}

// NodeState says whether a change is in force on a node.
type NodeState struct {
	Node   string `json:"node"`
	State  State  `json:"state"`
	Detail string `json:"detail,omitempty"` // with Restart, the settings; otherwise the reason, as a clause about the node
}

// State is the state of a change on one node.
type State string

// The states.
const (
	InForce State = "in_force"
	Restart State = "restart" // it needs a restart
	Pending State = "pending" // the node is still fetching it, or is stopped
	Own     State = "own"     // the node's own files or overrides decide
	Failed  State = "failed"
	Unknown State = "unknown"
)

// NewOutcome returns the Outcome of an edit, without nodes.
func NewOutcome(edited settings.Edited) *Outcome {
	o := &Outcome{Changed: len(edited.Files) > 0, Files: edited.Files, Warnings: edited.Warnings, Nodes: []NodeState{}}
	if o.Changed && slices.ContainsFunc(edited.Settings, localsettings.IsOwn) {
		o.Warnings = append(o.Warnings, "the history leaves out a node's own values, so 'testudo config rollback' can't undo this")
	}
	return o
}

// statesIn returns the state on each node of a change of some settings. master names the node whose files
// were changed.
func statesIn(report noderestart.Report, changed []string, master string) []NodeState {
	states := []NodeState{}
	for _, s := range report.Nodes {
		states = append(states, StateOf(s, changed, s.Node == master))
	}
	for _, gap := range report.Missing {
		hasState := slices.ContainsFunc(report.Nodes, func(s noderestart.State) bool { return s.Node == gap.Node })
		if !hasState {
			states = append(states, NodeState{gap.Node, Unknown, gap.Detail + "; a node that follows the master gets the change when it is back"})
		}
	}
	return states
}

// StateOf returns the state on a node of a change of some settings. hasEdited says that the change was
// made in this node's own files.
func StateOf(s noderestart.State, changed []string, hasEdited bool) NodeState {
	concerns := func(setting string) bool {
		return slices.ContainsFunc(changed, func(other string) bool { return overlaps(setting, other) })
	}
	waiting := slices.DeleteFunc(slices.Clone(s.NeedsRestart), func(setting string) bool { return !concerns(setting) })
	overridden := slices.DeleteFunc(slices.Clone(s.Overridden), func(setting string) bool { return !concerns(setting) })
	own := slices.DeleteFunc(slices.Clone(changed), func(setting string) bool { return hasEdited || !localsettings.IsOwn(setting) })
	slices.Sort(own)

	state := func(state State, detail string) NodeState { return NodeState{s.Node, state, detail} }
	switch {
	case s.Run == "" && s.Unknown != "":
		return state(Unknown, s.Unknown)
	case s.Run == "":
		return state(Own, cmp.Or(s.Unsupported, "it doesn't follow the master")+"; change its own files")
	case s.Own && !hasEdited:
		return state(Own, "it doesn't follow the master; make the change there too, or set its settings.follow to true")
	case s.Arriving || s.Restarting:
		return state(Pending, "it is still applying the settings; 'testudo ctl nodes' shows the result")
	case s.Behind != "":
		return state(Failed, s.Behind)
	case s.Failure != "":
		return state(Failed, "it runs with its last good settings: "+s.Failure)
	case len(s.Unapplied) > 0:
		return state(Failed, "it can't apply a change, and keeps trying: "+strings.Join(s.Unapplied, "; "))
	case len(overridden) > 0:
		return state(Own, "its "+layout.Overrides+" sets "+strings.Join(overridden, ", "))
	case len(waiting) > 0:
		return state(Restart, strings.Join(waiting, ", "))
	case len(own) > 0:
		return state(Own, "each node has its own "+strings.Join(slices.Compact(own), ", "))
	}
	return state(InForce, "")
}

// overlaps reports whether two paths name the same setting, or a section and a setting in it.
func overlaps(a, b string) bool {
	return strings.HasPrefix(a+".", b+".") || strings.HasPrefix(b+".", a+".")
}

// Has reports whether a node has one of the states.
func (o *Outcome) Has(states ...State) bool {
	return slices.ContainsFunc(o.Nodes, func(n NodeState) bool { return slices.Contains(states, n.State) })
}

// Lines returns the outcome in sentences: what has changed, where it is in force, and the warnings.
func (o *Outcome) Lines() (lines []string) {
	if o.Changed {
		lines = append(lines, "Saved.")
	} else {
		lines = append(lines, "Nothing has changed, because the settings were so already.")
	}
	lines = append(lines, nodeLines(o.Nodes)...)
	for _, warning := range o.Warnings {
		lines = append(lines, "Warning: "+strings.TrimSuffix(warning, ".")+".")
	}
	return lines
}

// nodeLines returns a sentence for each group of nodes that have the same state and detail.
func nodeLines(nodes []NodeState) (lines []string) {
	var alike []NodeState // Node lists all nodes of a group
	for _, n := range nodes {
		i := slices.IndexFunc(alike, func(other NodeState) bool { return other.State == n.State && other.Detail == n.Detail })
		if i < 0 {
			alike = append(alike, n)
		} else {
			alike[i].Node += ", " + n.Node
		}
	}
	for _, n := range alike {
		lines = append(lines, n.sentence())
	}
	return lines
}

func (n NodeState) sentence() string {
	detail := strings.TrimSuffix(n.Detail, ".")
	switch n.State {
	case InForce:
		return "In force on " + n.Node + "."
	case Restart:
		return "Needs a restart of " + n.Node + ": " + detail + ". Run 'testudo restart --needed'."
	case Pending:
		return "Not yet in force on " + n.Node + ": " + detail + "."
	case Unknown:
		return "Not confirmed by " + n.Node + ": " + detail + "."
	}
	return "Not in force on " + n.Node + ": " + detail + "."
}
