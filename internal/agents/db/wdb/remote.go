package wdb

import (
	"context"
	"fmt"
	"log/slog"
	"strings"

	"testudo/internal/agents/db/inventory"
	"testudo/internal/platform/droppedinput"
	"testudo/internal/platform/status"
)

// Remote passes the analysis service's requests to an external wazuh-db. Its methods
// behave like those of [Server]: a refusal is a reply, not an error.
type Remote struct {
	client  *Client
	metrics *status.Registry
	dropped *droppedinput.Log
}

// NewRemote returns a Remote that sends its requests through client.
func NewRemote(client *Client, log *slog.Logger, metrics *status.Registry) *Remote {
	return &Remote{client: client, metrics: metrics, dropped: droppedinput.New(log, metrics)}
}

// Query returns the reply to a request, such as "ok [...]" or "err TEXT". The error
// reports a failure to reach the database.
func (r *Remote) Query(ctx context.Context, request string) (answer string, err error) {
	if len(request) > requestBytes {
		return "", fmt.Errorf("%w: %d bytes, limit %d", ErrRequestTooLong, len(request), requestBytes)
	}
	ctx, cancel := context.WithTimeout(ctx, r.client.timeout)
	defer cancel()
	text, err := r.client.exchange(ctx, request)
	if answer = strings.TrimSuffix(string(text), "\x00"); answer == agentNotFound {
		r.metrics.Inc(unknownAgentsTotal)
	}
	return answer, err
}

// Post is like Query, but discards the reply. If the database refuses the request, Post
// logs that.
func (r *Remote) Post(ctx context.Context, request string) error {
	answer, err := r.Query(ctx, request)
	noteRefusal(r.dropped, request, answer)
	return err
}

// noteRefusal reports an "err" reply to a posted request.
func noteRefusal(log *droppedinput.Log, request, answer string) {
	if !strings.HasPrefix(answer, "err") {
		return
	}
	level, reason := slog.LevelWarn, inventory.DropRefused
	if answer == agentNotFound { // no warning: an agent's last messages may arrive after its removal
		level, reason = slog.LevelInfo, inventory.DropUnknownAgent
	}
	id, _, _ := strings.Cut(strings.TrimPrefix(request, "agent "), " ")
	log.Note(level, reason, "agent "+id, "The database refused data that an agent sent.",
		slog.String("request", request[:min(len(request), 200)]), slog.String("reply", answer))
}
