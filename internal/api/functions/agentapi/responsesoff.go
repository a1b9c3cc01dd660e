package agentapi

import (
	"bytes"
	"context"
	"encoding/json"
	"path/filepath"
	"time"

	"golang.org/x/sync/errgroup"

	"testudo/internal/api/call/result"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/unixsock"
)

// Limits for asking agents whether they have disabled active responses. One timeout covers
// all agents of a request, so that agents that don't answer can't delay the command for
// long.
const (
	askAtOnce = 32
	askTime   = 2 * time.Second
)

// keepResponding returns the agents that haven't disabled active responses, and records the
// others in r as failed items. It modifies the given slice in place.
func (x *Changes) keepResponding(ctx context.Context, r *result.Affected, all []agentState) []agentState {
	ctx, cancel := context.WithTimeout(ctx, askTime)
	defer cancel()
	disabled := make([]bool, len(all))
	var asking errgroup.Group
	asking.SetLimit(askAtOnce)
	for i := 0; i < len(all) && ctx.Err() == nil; i++ {
		asking.Go(func() error {
			disabled[i] = x.responsesDisabled(ctx, all[i].id)
			return nil
		})
	}
	_ = asking.Wait() // the goroutines always return nil
	kept := all[:0]
	for i, a := range all {
		if disabled[i] {
			fail(r, errcode.ResponsesDisabled, a.id.String())
		} else {
			kept = append(kept, a)
		}
	}
	return kept
}

// responsesDisabled reports whether an agent answers that active responses are disabled.
func (x *Changes) responsesDisabled(ctx context.Context, id agent.ID) bool {
	answer, err := unixsock.Ask(ctx, filepath.Join(x.cfg.Dir, layout.ListenerSocket), unixsock.Limits{}, []byte(id.String()+" com getconfig active-response"))
	text, ok := bytes.CutPrefix(answer, []byte("ok "))
	var conf struct {
		Responses struct{ Disabled string } `json:"active-response"`
	}
	return err == nil && ok && json.Unmarshal(text, &conf) == nil && conf.Responses.Disabled == "yes"
}
