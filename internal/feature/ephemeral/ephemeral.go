// Package ephemeral removes the agents of ephemeral groups once they have been disconnected for their groups'
// expiry (docs/reference/agents.md#ephemeral-groups).
//
// It must never remove a running agent. So it counts only the time in which this master has run and the agent
// could have connected, on the monotonic clock. Before a removal it also asks every node.
package ephemeral

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/agents/groups"
	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/trustedtime"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
)

const (
	feature      = "ephemeral"
	cmdConnected = "t_connected" // the master sends agent ids; the reply lists the connected agents

	batchSize  = 100
	maxMessage = 16 * batchSize

	// interval is the longest pause between two scans of the agents.
	interval = 5 * time.Second
)

// Agents is a node's agent database. agentdb.Store implements it.
type Agents interface {
	GroupLists() map[string]int
	EachAbsent(ctx context.Context, visit func(a agentdb.Absence, since time.Time)) error
	IsConnected(id agent.ID) bool
	PresentGroups(id agent.ID) []string
}

// Master is the master's end of the exchange, for one term. Set all exported fields, and call Run.
type Master struct {
	Agents   Agents
	Cluster  *fanout.Cluster
	ExpiryOf func(groupList string) groups.Expiry
	// Grace is how long a running agent may need to come back after an outage.
	Grace time.Duration
	// IsDeaf reports whether agents seem unable to reach the cluster.
	IsDeaf func() bool
	Clock  *trustedtime.Clock
	// Remove removes an agent and writes the audit record.
	Remove func(ctx context.Context, id agent.ID, name string) error
	Log    *slog.Logger

	failing logging.Recurring
}

// Offer implements member.Exchange.
func (m *Master) Offer(_ *session.Session, mux *session.Mux) func(context.Context) {
	mux.Offer(feature)
	return nil
}

// Run removes the agents that are due, until ctx ends.
func (m *Master) Run(ctx context.Context) error {
	w := watch{grace: m.Grace, clock: m.Clock}
	pause := min(interval, max(m.Grace/4, time.Second/4))
	for lifecycle.WaitTick(ctx, pause) {
		absent, err := absences(ctx, m.Agents, m.ExpiryOf)
		if err == nil {
			canHear := len(m.Cluster.Absent()) == 0 && !m.IsDeaf()
			due := w.update(time.Now(), absent, canHear)
			err = m.removeAll(ctx, due)
		}
		if err == nil {
			m.failing.Recovered(m.Log, "Agents of ephemeral groups can be removed again.")
		} else if ctx.Err() == nil {
			m.failing.Fail(m.Log, slog.LevelWarn, "Can't remove the agents of ephemeral groups that are gone; retrying.", slog.Any("error", err))
		}
	}
	return nil
}

// absences returns the ephemeral agents that aren't connected.
func absences(ctx context.Context, agents Agents, expiryOf func(groupList string) groups.Expiry) (absent []absence, err error) {
	expiries := map[string]time.Duration{}
	for list := range agents.GroupLists() {
		if e := expiryOf(list); e > 0 {
			expiries[list] = time.Duration(e)
		}
	}
	if len(expiries) == 0 {
		return nil, nil
	}
	err = agents.EachAbsent(ctx, func(a agentdb.Absence, since time.Time) {
		if expiry, isEphemeral := expiries[a.Groups]; isEphemeral {
			absent = append(absent, absence{a, since, expiry})
		}
	})
	return absent, err
}

// Count returns how many ephemeral agents are connected, and how many exist.
func Count(ctx context.Context, agents Agents, expiryOf func(groupList string) groups.Expiry) (connected, total int) {
	for list, n := range agents.GroupLists() {
		if expiryOf(list) > 0 {
			total += n
		}
	}
	absent, _ := absences(ctx, agents, expiryOf) // it fails only if ctx ends
	return total - len(absent), total
}

// removeAll removes the due agents, unless a node reports them as connected. It stops if a node doesn't answer.
func (m *Master) removeAll(ctx context.Context, due []absence) error {
	for batch := range slices.Chunk(due, batchSize) {
		connected, isComplete := m.askWorkers(ctx, batch)
		if !isComplete {
			return nil
		}
		for _, a := range batch {
			expiry := m.ExpiryOf(strings.Join(m.Agents.PresentGroups(a.ID), ",")) // an operator may have changed it meanwhile
			if slices.Contains(connected, a.ID) || m.Agents.IsConnected(a.ID) || time.Duration(expiry) != a.expiry {
				continue
			}
			if err := m.Remove(ctx, a.ID, a.Name); err != nil {
				return fmt.Errorf("remove agent %v: %w", a.ID, err)
			}
			m.Log.Info("Removed an agent of an ephemeral group, because it is gone.",
				slog.String("agent", a.ID.String()), slog.String("name", a.Name), slog.String("groups", a.Groups))
		}
	}
	return nil
}

// askWorkers returns the agents that are connected to a worker. isComplete is false if a worker didn't answer. A
// worker without the feature, such as Wazuh, isn't asked: the master relies on its regular reports.
func (m *Master) askWorkers(ctx context.Context, batch []absence) (connected []agent.ID, isComplete bool) {
	ids := make([]agent.ID, len(batch))
	for i, a := range batch {
		ids[i] = a.ID
	}
	question, _ := json.Marshal(ids) // can't fail
	answers, gaps := fanout.Ask(ctx, m.Cluster, fanout.Question[[]agent.ID]{
		Feature: feature,
		Only:    func(node string) bool { return node != m.Cluster.Self },
		Worker: func(ctx context.Context, s *session.Session) (ids []agent.ID, err error) {
			reply, err := fanout.Send(ctx, s, cmdConnected, question, maxMessage)
			if err == nil && json.Unmarshal(reply, &ids) != nil {
				err = fanout.ErrMalformed
			}
			return ids, err
		},
	})
	for _, ids := range answers {
		connected = append(connected, ids...)
	}
	hasFailed := func(g fanout.Gap) bool { return !g.IsUnsupported() }
	return connected, !slices.ContainsFunc(gaps, hasFailed)
}

// Worker is a worker's end of the exchange.
type Worker struct{ IsConnected func(agent.ID) bool }

// Offer implements member.Exchange.
func (w Worker) Offer(_ *session.Session, mux *session.Mux) func(context.Context) {
	mux.Offer(feature)
	mux.HandleLate(cmdConnected, session.InBackground(2, maxMessage, func(_ context.Context, payload []byte) ([]byte, error) {
		var ids []agent.ID
		if err := json.Unmarshal(payload, &ids); err != nil {
			return nil, err
		}
		return json.Marshal(slices.DeleteFunc(ids, func(id agent.ID) bool { return !w.IsConnected(id) }))
	}))
	return nil
}
