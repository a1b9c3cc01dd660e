package destinationapi

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/config"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/terminal"
)

// List holds the destinations of a cluster.
type List struct {
	Items    []Destination `json:"items"`
	Problems []string      `json:"problems,omitempty"` // sentences about sections that are off, and about what the list lacks
	Missing  []fanout.Gap  `json:"missing_nodes,omitempty"`
}

// NodeState is the state of a destination on one node. The counters start with the node.
type NodeState struct {
	Node      string `json:"node"`
	State     State  `json:"state"`
	Detail    string `json:"detail,omitempty"` // a clause; empty if there is nothing to look into
	Delivered uint64 `json:"delivered"`
	Lost      uint64 `json:"lost"`
	Noise     int    `json:"noise_waiting"` // bots' alerts that wait for their hourly message
}

// State says how the delivery to a destination goes.
type State string

// The states.
const (
	Idle    State = "idle" // the node has had nothing to send
	Working State = "working"
	Behind  State = "behind"
	Failing State = "failing"
	Absent  State = "absent" // the node doesn't have the destination
)

const (
	lacksIt = "it doesn't have this destination; 'testudo ctl nodes' shows whether it has the master's settings"
	// lateAfter is the age of the oldest waiting alert from which a destination is Behind.
	lateAfter = time.Minute
)

// Summary returns the destination's states in words, such as "working on a, b; failing on c".
func (d *Destination) Summary() string {
	var parts []string
	for _, state := range []State{Failing, Absent, Behind, Working, Idle} {
		var nodes []string
		for _, n := range d.Nodes {
			if n.State == state {
				nodes = append(nodes, n.Node)
			}
		}
		if nodes != nil {
			parts = append(parts, fmt.Sprintf("%s on %s", state, strings.Join(nodes, ", ")))
		}
	}
	return strings.Join(parts, "; ")
}

// Notes returns a sentence for each thing that the operator should look into.
func (d *Destination) Notes() []string {
	notes := slices.Clone(d.Warnings)
	for _, n := range d.Nodes {
		if n.Detail != "" {
			notes = append(notes, fmt.Sprintf("Node %s: %s.", n.Node, strings.TrimSuffix(n.Detail, ".")))
		}
	}
	return notes
}

// ListOf returns the destinations of one configuration, without their states.
func ListOf(cfg *config.Config) *List {
	list := &List{Items: append([]Destination{}, describe(cfg)...)}
	for i := range list.Items {
		list.Items[i].checkFilters(cfg)
	}
	for _, p := range cfg.Notifications.Unusable {
		list.Problems = append(list.Problems, strings.TrimPrefix(p.String(), cfg.Home+"/"))
	}
	if dormant := cfg.Notifications.DormantRecipients; len(dormant) > 0 {
		list.Problems = append(list.Problems, fmt.Sprintf("Mail is off, so no alerts go to %s. "+
			"Turn it on with 'testudo config set mail.enabled true', or remove each with 'testudo destinations remove ADDRESS'.",
			logging.Printable(strings.Join(dormant, ", "))))
	}
	for _, s := range []config.Service{config.IntegrationService, config.MailService, config.SyslogOutputService} {
		if !cfg.Runs(s) {
			list.Problems = append(list.Problems, fmt.Sprintf("The destinations of %s aren't listed, because %s is external.", s.Daemon(), s.Setting()))
		}
	}
	return list
}

// checkFilters sets Warnings and GetsNothing if the destination gets fewer alerts than its filters suggest.
func (d *Destination) checkFilters(cfg *config.Config) {
	d.GetsNothing = true
	for _, f := range d.Filters {
		absent := absentGroups(cfg.Home, f.Groups)
		for _, group := range absent {
			d.Warnings = append(d.Warnings, fmt.Sprintf("There is no group of agents named %s.", group))
		}
		if len(f.Groups) == 0 || len(absent) < len(f.Groups) {
			d.GetsNothing = false
		}
		if lowest := cfg.Analysis.LogAlertLevel; f.Level > 1 && f.Level < lowest {
			d.Warnings = append(d.Warnings, fmt.Sprintf("It gets nothing below level %d, because alerts begin there (alerts.level).", lowest))
		}
	}
}

// list returns the master's destinations, and those that only other nodes have.
func (a *API) list(ctx context.Context) *List {
	list := ListOf(a.cfg.Settings())
	answers, gaps := fanout.Ask(ctx, a.cfg.Cluster, fanout.Question[[]ownDestination]{
		Feature: Feature,
		Own:     func(ctx context.Context) ([]ownDestination, error) { return a.cfg.list(ctx, struct{}{}) },
		Worker: func(ctx context.Context, s *session.Session) ([]ownDestination, error) {
			return fanout.Call(ctx, s, listCommand, struct{}{}, maxAnswerBytes)
		},
	})
	list.Missing = gaps
	nodes := slices.DeleteFunc(a.cfg.Cluster.Names(), func(name string) bool {
		_, hasAnswered := answers[name]
		return !hasAnswered
	})
	for _, node := range nodes {
		list.addOthers(answers[node])
	}
	tests, err := a.tests(ctx)
	if err != nil {
		list.Problems = append(list.Problems, "The tests are unknown; 'testudo status' on the master says why.")
	}
	for i := range list.Items {
		d := &list.Items[i]
		d.Tested = tests[d.digest].Time
		for _, node := range nodes {
			d.Nodes = append(d.Nodes, d.stateOn(node, answers[node]))
		}
	}
	return list
}

// addOthers appends the destinations of a node that the list lacks.
func (l *List) addOthers(own []ownDestination) {
	for _, o := range own {
		d := o.Destination
		if slices.ContainsFunc(l.Items, func(listed Destination) bool { return listed.ID == d.ID }) {
			continue
		}
		l.Items = append(l.Items, Destination{
			ID: d.ID, Name: d.Name, Type: d.Type, Via: d.Via, Filters: append([]Filter{}, d.Filters...), FoldsNoise: d.FoldsNoise, digest: o.Digest,
			Warnings: []string{"The master doesn't have it, so it can be removed only on the nodes that do."},
		})
	}
}

// stateOn returns the state of d on a node with the given destinations.
func (d *Destination) stateOn(node string, own []ownDestination) NodeState {
	i := slices.IndexFunc(own, func(o ownDestination) bool { return o.Destination.ID == d.ID })
	if i < 0 {
		return NodeState{Node: node, State: Absent, Detail: lacksIt}
	}
	s := &own[i].Status
	n := NodeState{Node: node, State: Idle, Delivered: s.Delivered, Lost: s.Failed + s.Skipped + s.Unreadable, Noise: s.Noise}
	var details []string
	switch age := time.Duration(s.Behind) * time.Second; {
	case s.Error != "":
		n.State = Failing
		details = append(details, logging.Printable(s.Error))
	case age >= lateAfter:
		n.State = Behind
		details = append(details, fmt.Sprint("its oldest alert has waited for ", age))
	case s.Delivered > 0:
		n.State = Working
	}
	if n.Lost > 0 {
		details = append(details, fmt.Sprintf("it has lost %s since its start", terminal.Plural(int(min(n.Lost, 1<<30)), "alert")))
	}
	if own[i].Digest != d.digest {
		details = append(details, "it has other settings for it ("+logging.Printable(own[i].Destination.Gets())+")")
	}
	n.Detail = strings.Join(details, "; ")
	return n
}
