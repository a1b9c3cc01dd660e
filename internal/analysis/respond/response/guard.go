package response

import (
	"context"
	"fmt"
	"log/slog"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/respond/firewall"
	"testudo/internal/analysis/respond/guard"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
)

// isProtected reports whether a response would act against a protected address, and logs it.
func (r *Responder) isProtected(ctx context.Context, t *table, d *definition, targets []string, rule *event.Rule) bool {
	for _, source := range targets {
		if reason := r.whyProtected(ctx, t, d, source); reason != "" {
			r.whiteListed.Add(1)
			r.spared.Log(r.c.Log, slog.LevelInfo, "No active response against "+logging.Cut(source)+": "+reason+".", slog.Int("rule", rule.ID))
			return true
		}
	}
	return false
}

// whyProtected returns why a response must not act against a source, or "".
func (r *Responder) whyProtected(ctx context.Context, t *table, d *definition, source string) string {
	switch {
	case t.whiteList.Contains(source):
		return "it is in <white_list>, or a loopback address"
	case r.c.Guard == nil:
		return ""
	case d.mayBlock:
		return r.c.Guard.WhyProtected(ctx, source)
	}
	return r.c.Guard.WhyNeeded(ctx, source) // a break-in from a trusted address still locks the account
}

// ownCheck returns the check that keeps agents from blocking their own addresses with a command.
func (r *Responder) ownCheck(m *message) *guard.OwnCheck {
	if !m.mayBlock {
		return r.c.Guard.OwnCheck()
	}
	return r.c.Guard.OwnCheck(m.targets...)
}

// spares reports whether an agent would block its own address, and logs it.
func (r *Responder) spares(ctx context.Context, m *message, own *guard.OwnCheck, agent agentRow) bool {
	reason := own.Why(ctx, agent.Agent)
	if reason == "" {
		return false
	}
	r.whiteListed.Add(1)
	text := fmt.Sprintf("No active response against %s on agent %03d: %s.", logging.Cut(m.targets[0]), agent.ID, reason)
	r.spared.Log(r.c.Log, slog.LevelInfo, text, slog.String("command", m.name))
	return true
}

// keepGuard renews the guard while the settings have responses, so that alerts needn't wait for it.
func (r *Responder) keepGuard(ctx context.Context) {
	for r.c.Guard != nil && lifecycle.WaitTick(ctx, firewall.GuardLifetime) {
		if len(r.table.Load().definitions) > 0 {
			r.c.Guard.Renew(ctx)
		}
	}
}
