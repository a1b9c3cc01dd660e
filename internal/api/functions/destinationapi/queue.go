package destinationapi

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"testudo/internal/analysis/notify/forward"
	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/config"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/terminal"
)

// This file keeps the removal of a destination from discarding its queue unasked.

const (
	queueTimeout = 4 * time.Second
	maxQueue     = 1 << 40 // a higher count from a worker can't be true
)

// Queues sums up the alerts that wait for a destination on all nodes.
type Queues struct {
	forward.Queue
	Unknown []fanout.Gap `json:"missing_nodes,omitempty"` // the nodes whose queues aren't counted
}

// check returns an error unless the queues of the named destination are known to be empty.
func (q *Queues) check(name string) error {
	if q.isEmpty() {
		return nil
	}
	return errcode.New(errcode.DestinationHasQueue, "removing "+name+" would discard "+q.describe())
}

func (q *Queues) isEmpty() bool { return q.Alerts == 0 && !q.IsPartial && len(q.Unknown) == 0 }

// describe returns a phrase such as "12 queued alerts, and any alerts queued on node b (it isn't connected)".
func (q *Queues) describe() string {
	var parts []string
	if q.IsPartial {
		parts = append(parts, "at least "+terminal.Plural(q.Alerts, "queued alert"))
	} else if q.Alerts > 0 {
		parts = append(parts, terminal.Plural(q.Alerts, "queued alert"))
	}
	for _, gap := range q.Unknown {
		parts = append(parts, fmt.Sprintf("any alerts queued on node %s (%s)", gap.Node, gap.Detail))
	}
	return strings.Join(parts, ", and ")
}

// CountQueue counts the alerts that wait for a destination in the home of a running or stopped node. built
// holds the destinations of cfg, and name is as for Remove.
func CountQueue(ctx context.Context, cfg *config.Config, built []forward.Destination, name string) (forward.Queue, error) {
	home, err := confine.Open(cfg.Home)
	if err != nil {
		return forward.Queue{}, err
	}
	defer home.Close()
	o := forward.Options{Home: home, MaxAge: cfg.Testudo.Notifications.MaxAge, HasUnusable: len(cfg.Notifications.Unusable) > 0}
	d, err := Find(describe(cfg), name)
	if errcode.Has(err, errcode.UnknownDestination) {
		return forward.Queue{}, forward.CheckUnusedQueue(o, built, name)
	}
	if err != nil {
		return forward.Queue{}, err
	}
	return forward.CountQueue(ctx, o, built, d.ID)
}

type queueQuestion struct {
	Name string `json:"name"`
}

func (n Node) countQueue(ctx context.Context, q queueQuestion) (forward.Queue, error) {
	cfg := n.Settings()
	built, err := n.Build(cfg)
	if err != nil {
		return forward.Queue{}, err
	}
	return CountQueue(ctx, cfg, built, q.Name)
}

// queues asks all nodes for their queues of a destination.
func (a *API) queues(ctx context.Context, name string) *Queues {
	q := queueQuestion{name}
	if d, err := Find(describe(a.cfg.Settings()), name); err == nil {
		q.Name = d.ID
	}
	answers, gaps := fanout.Ask(ctx, a.cfg.Cluster, fanout.Question[forward.Queue]{
		Feature: EditFeature,
		Timeout: queueTimeout,
		Own:     func(ctx context.Context) (forward.Queue, error) { return a.cfg.countQueue(ctx, q) },
		Worker: func(ctx context.Context, s *session.Session) (forward.Queue, error) {
			queue, err := fanout.Call(ctx, s, queueCommand, q, fanout.MaxState)
			if queue.Alerts < 0 || int64(queue.Alerts) > maxQueue {
				return forward.Queue{}, fanout.ErrMalformed
			}
			return queue, err
		},
	})
	isWazuh := func(gap fanout.Gap) bool { return gap.Reason == fanout.Wazuh } // it keeps its own settings
	sum := &Queues{Unknown: slices.DeleteFunc(gaps, isWazuh)}
	for _, queue := range answers {
		sum.Alerts += queue.Alerts
		sum.IsPartial = sum.IsPartial || queue.IsPartial
	}
	return sum
}
