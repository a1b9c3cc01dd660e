package webui

import (
	"context"
	"net/http"
)

// agentTotals counts the agents that a user may see.
type agentTotals struct {
	Active         int `json:"active"`
	Disconnected   int `json:"disconnected"`
	NeverConnected int `json:"never_connected"`
	Pending        int `json:"pending"`
	Total          int `json:"total"`
}

func (h *Handler) agentTotals(r *request) *agentTotals {
	totals, err := h.totals.get(r.Context(), r.permissionsKey(), func(ctx context.Context) (*agentTotals, error) {
		var answer struct {
			Data struct{ Connection *agentTotals }
		}
		err := h.cfg.API.Do(ctx, r.who, http.MethodGet, "/agents/summary/status", nil, &answer)
		return answer.Data.Connection, err
	})
	if err != nil {
		return nil
	}
	return totals
}
