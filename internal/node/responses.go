package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"slices"
	"time"

	"testudo/internal/agents/groups"
	"testudo/internal/agents/link/listener"
	"testudo/internal/analysis/respond/guard"
	"testudo/internal/analysis/respond/outbox"
	"testudo/internal/analysis/respond/response"
	"testudo/internal/analysis/rules/trust"
	"testudo/internal/api/call/result"
	"testudo/internal/api/web/workerguard"
	"testudo/internal/installation/agent"
	"testudo/internal/node/statusview"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/status"
)

// responsesNotSent means that an active response couldn't be sent in the last ten minutes
// (docs/active-response.md).
var responsesNotSent = status.Declaration{
	Name:     "responses-not-sent",
	Severity: status.Warning,
	Title:    "Active responses couldn't be sent",
}

// newTrusted builds the watcher of the list of trusted addresses.
func newTrusted(b *base) *service {
	b.trusted = &trust.Watcher{File: trust.NewFile(b.cfg.Home), Health: b.health, Log: b.taskLog("Ruleset")}
	s := new(service)
	s.run("trusted addresses", b.trusted.Run)
	return s
}

// newGuard returns the guard of all blocks. link returns an agent's connection to this node.
func newGuard(b *base, db *database, link func(agent.ID) (listener.Link, bool)) *guard.Guard {
	c := guard.Config{
		Home:      b.cfg.Home,
		WhiteList: func() []string { return b.current().Analysis.WhiteList },
		Machine:   b.options.Guard,
		Database:  db.queries,
		ConnectsFrom: func(id agent.ID) netip.Addr {
			l, _ := link(id)
			return l.Address
		},
	}
	if db.inventory != nil {
		c.Interfaces = db.inventory.Addresses
	}
	return guard.New(c)
}

// addResponses builds the sender of active responses. Its task must be added before that of
// the analysis, so that it stops later.
func (s *analysis) addResponses(b *base, db *database, sender *outbox.Outbox, roles *roleSwitch, log *slog.Logger) *response.Responder {
	r := response.New(response.Config{
		Node:           b.cfg.Cluster.NodeName,
		Database:       db.queries,
		Sender:         sender,
		Log:            log,
		Relay:          roles.relayResponse,
		Guard:          b.guard,
		KnowsAllAgents: b.isMaster.Load,
		Publish: func(lines string) {
			if err := groups.WriteCommands(b.home, lines); err != nil {
				log.Warn("Can't write etc/shared/ar.conf, which agents need to accept active responses and restart requests.", "err", err)
			}
		},
	}, &b.cfg.Analysis)
	s.responses = r
	s.run("active responses", r.Run)
	s.warnOfFailures(b, responsesNotSent, "Active responses couldn't be sent", func() uint64 {
		return r.Stats().Failed
	})
	s.show(snapshotOf("responses", func() statusview.Responses { return statusview.Responses{Stats: r.Stats()} }))
	return r
}

// permittedAgents implements workerguard.Config.Relays.
func (n *instance) permittedAgents(ctx context.Context, c response.Command) (agents []int, isDefined bool, _ error) {
	settings := &n.cfg.Analysis
	if n.analysis.responses != nil {
		settings = n.analysis.responses.Settings()
	}
	return c.Permitted(ctx, settings, n.db.queries)
}

// relayResponse sends an active response to agents that are connected to other nodes.
func (s *roleSwitch) relayResponse(ctx context.Context, c response.Command) (relayed response.Relayed, _ error) {
	request, err := workerguard.ResponseRequest(c)
	if err != nil {
		return relayed, err
	}
	err = s.handle(ctx, "active response", request.JSON(), func(answer ...[]byte) error {
		outcome, err := result.Decode(slices.Concat(answer...), result.Limits{})
		affected, _ := outcome.Result.(*result.Affected)
		switch {
		case err != nil:
			return err
		case outcome.Err != nil:
			return outcome.Err
		case affected == nil || affected.Total == 0 && len(affected.Failed) == 0:
			return errors.New("the answer names no agent")
		}
		relayed.Sent = affected.Total
		for _, f := range affected.Failed {
			missed := response.Missed{Err: f.Err}
			for _, id := range f.IDs {
				missed.IDs = append(missed.IDs, id.String())
			}
			relayed.Missed = append(relayed.Missed, missed)
		}
		return nil
	})
	return relayed, err
}

// failuresInterval is the time between two checks of a counter of failures.
const failuresInterval = time.Second

// warnOfFailures adds a task that raises a health condition while a counter grows. text
// says what is counted.
func (s *service) warnOfFailures(b *base, condition status.Declaration, text string, count func() uint64) {
	s.run(condition.Name, func(ctx context.Context) error {
		losses := status.Losses{Health: b.health, Condition: condition}
		for {
			select {
			case <-ctx.Done():
				return nil
			case now := <-lifecycle.Tick(failuresInterval):
				losses.Update(now, count(), func() (detail, remedy string) {
					return fmt.Sprintf("%s (%d since the start).", text, count()), "The log says why."
				})
			}
		}
	})
}
