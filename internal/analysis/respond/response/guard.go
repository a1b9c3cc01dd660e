package response

import (
	"context"

	"testudo/internal/analysis/respond/firewall"
	"testudo/internal/platform/lifecycle"
)

// whyProtected returns why no response may act against a source, or "".
func (r *Responder) whyProtected(ctx context.Context, t *table, source string) string {
	if t.whiteList.Contains(source) {
		return "it is in <white_list>, or a loopback address"
	}
	if r.c.Guard == nil {
		return ""
	}
	return r.c.Guard.WhyProtected(ctx, source)
}

// keepGuard renews the guard while the settings have responses, so that alerts needn't wait for it.
func (r *Responder) keepGuard(ctx context.Context) {
	for r.c.Guard != nil && lifecycle.WaitTick(ctx, firewall.GuardLifetime) {
		if len(r.table.Load().definitions) > 0 {
			r.c.Guard.Renew(ctx)
		}
	}
}
