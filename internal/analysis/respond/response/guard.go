package response

import (
	"context"

	"testudo/internal/analysis/respond/firewall"
	"testudo/internal/platform/lifecycle"
)

// whyProtected returns why no response may act against a source, or "".
func (r *Responder) whyProtected(ctx context.Context, t *table, source string) string {
	if t.isWhiteListed(source) {
		return "it is in <white_list>, or a loopback address"
	}
	address, ok := parseAddress(source)
	if !ok || r.c.Guard == nil {
		return ""
	}
	guard := r.guard.Load()
	if guard == nil {
		guard = r.renewGuard(ctx, nil)
	}
	return (*guard)(firewall.Plain(address))
}

// renewGuard replaces the guard old, unless another caller has just done so.
func (r *Responder) renewGuard(ctx context.Context, old *firewall.Guard) *firewall.Guard {
	r.guardMu.Lock()
	defer r.guardMu.Unlock()
	guard := r.guard.Load()
	if guard == old || guard == nil {
		guard = new(r.c.Guard(ctx))
		r.guard.Store(guard)
	}
	return guard
}

// keepGuard renews the guard while the settings have responses, so that alerts needn't wait for it.
func (r *Responder) keepGuard(ctx context.Context) {
	for r.c.Guard != nil && lifecycle.WaitTick(ctx, firewall.GuardLifetime) {
		if len(r.table.Load().definitions) == 0 {
			r.guard.Store(nil)
		} else {
			r.renewGuard(ctx, r.guard.Load())
		}
	}
}
