package node

import (
	"context"
	"log/slog"

	"testudo/internal/agents/vulnerability/accepted"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
)

// newAccepted returns this node's copy of the accepted vulnerabilities.
func newAccepted(b *base, roles *roleSwitch) *accepted.File {
	return &accepted.File{
		Home:  b.home,
		Clock: b.clock,
		NameOf: func(id agent.ID) (string, bool) {
			key, exists := b.keys.Text().Key(id)
			return key.Name, exists
		},
		Commit: func(ctx context.Context) error {
			m := roles.master()
			if m == nil {
				return errRoleChanged()
			}
			return m.files.Commit(ctx, accepted.Path)
		},
	}
}

// redateAcceptances corrects the acceptances that were made with a wrong clock, until ctx ends.
func (s *roleRunner) redateAcceptances(ctx context.Context, m *masterRole) error {
	log := s.taskLog("Vulnerabilities")
	var failures logging.Recurring
	for lifecycle.WaitTick(ctx, maxSweepPause) {
		if m.isMounted(accepted.Path) || !s.accepted.HasMisdated() {
			continue
		}
		done := m.history.Expiring(ctx, "an acceptance was made while the clock was wrong")
		err := s.accepted.Redate(ctx)
		done(ctx, []string{accepted.Path})
		if err == nil {
			log.Info("Moved the expiry of acceptances that were made while the clock was wrong.")
		} else if ctx.Err() == nil {
			failures.Fail(log, slog.LevelWarn, "Can't move the expiry of acceptances that were made while the clock was wrong; retrying.",
				slog.Any("error", err))
		}
	}
	return nil
}
