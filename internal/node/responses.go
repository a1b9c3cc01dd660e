package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"testudo/internal/agents/groups"
	"testudo/internal/analysis/respond/outbox"
	"testudo/internal/analysis/respond/response"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/home"
	"testudo/internal/node/report"
	"testudo/internal/platform/status"
)

// relayTime is the time limit for another node to send a response to its agent.
const relayTime = 10 * time.Second

// addResponses builds the sender of active responses. Its task must be added before that of
// the analysis, so that it stops later.
func (s *analysis) addResponses(b *base, db *database, sender *outbox.Outbox, roles *roleSwitch, log *slog.Logger) *response.Responder {
	r := response.New(response.Config{
		Node: b.cfg.Cluster.NodeName, Database: db.queries, Sender: sender, Log: log, Relay: roles.relayResponse,
		Publish: func(lines string) {
			if err := groups.WriteCommands(b.home, groups.Owner{UID: b.uid, GID: b.gid}, lines); err != nil {
				log.Warn("Can't write etc/shared/ar.conf, which agents need to accept active responses and restart requests.", "err", err)
			}
		},
	}, &b.cfg.Analysis)
	s.responses = r
	s.run("active responses", r.Run)
	s.warnOfFailures(b, "responses-not-sent", "Active responses couldn't be sent", func() uint64 { return r.Stats().Failed })
	s.show(snapshotOf("responses", func() report.Responses { return report.Responses{Stats: r.Stats()} }))
	return r
}

// relayResponse sends an active response to an agent that is connected to another node. It
// uses the same distributed API function as a user's request would, so it also works if the
// other node runs Wazuh.
func (s *roleSwitch) relayResponse(ctx context.Context, c response.Command) error {
	request := dapi.Request{
		Function: result.Callable{Name: "run_command", Qualname: "run_command", Module: "wazuh.active_response", Type: "function"},
		Type:     dapi.DistributedMaster, Services: []string{home.DatabaseDaemon, home.ListenerDaemon}, Permissions: rbac.All(), Timeout: relayTime,
	}
	err := errors.Join(
		request.Args.Set("agent_list", []string{fmt.Sprintf("%03d", c.Agent)}), request.Args.Set("command", c.Name),
		request.Args.Set("arguments", append([]string{}, c.Arguments...)), request.Args.Set("alert", c.Alert))
	if err != nil {
		return err
	}
	return s.handle(ctx, "active response", request.JSON(), func(answer ...[]byte) error {
		outcome, err := result.Decode(slices.Concat(answer...), result.Limits{})
		affected, _ := outcome.Result.(*result.Affected)
		switch {
		case err != nil:
			return err
		case outcome.Err != nil:
			return outcome.Err
		case affected != nil && len(affected.Failed) > 0:
			return affected.Failed[0].Err
		case affected == nil || affected.Total == 0:
			return errors.New("the answer names no agent")
		}
		return nil
	})
}

// failuresInterval is the time between two checks of a counter of failures.
const failuresInterval = time.Second

// warnOfFailures adds a task that raises a health condition while a counter grows. text
// says what is counted.
func (s *service) warnOfFailures(b *base, condition, text string, count func() uint64) {
	s.run(condition, func(ctx context.Context) error {
		losses := status.Losses{Health: b.health, Name: condition}
		ticker := time.NewTicker(failuresInterval)
		defer ticker.Stop()
		for {
			select {
			case <-ctx.Done():
				return nil
			case now := <-ticker.C:
				losses.Update(now, count(), func() (detail, remedy string) {
					return fmt.Sprintf("%s (%d since the start).", text, count()), "The log says why."
				})
			}
		}
	})
}
