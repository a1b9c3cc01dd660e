package managerapi

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/layout"
)

// reload implements reload_ruleset. Unlike a Wazuh worker, a Testudo worker answers only
// after the reload, as a master does.
func (a *API) reload(ctx context.Context, c *dapi.Call, _ noArgs) (result.Result, error) {
	r := &result.Affected{
		SortCasting: []string{"str"},
		AllMsg:      "Reload request sent to all specified nodes",
		SomeMsg:     "Could not send reload request to some specified nodes",
		NoneMsg:     "Could not send reload request to any node",
	}
	return a.runIfPermitted(c, "restart", r, func() error {
		warnings, err := a.ReloadRuleset(ctx)
		if err != nil {
			return a.failNode(c, r, err)
		}
		return r.Add(struct {
			Name    string `json:"name"`
			Message string `json:"msg"`
		}{a.nodeName(c), cmp.Or(strings.Join(warnings, ", "), "Ruleset reload request sent successfully.")})
	})
}

// CheckReload returns errcode.ReloadFailed if this node's analysis can't reload its ruleset
// without a restart.
func (a *API) CheckReload() error {
	if slices.Contains(a.cfg.Embedded, "wazuh-analysisd") || a.cfg.Stored.Get().HasRulesetReload() {
		return nil
	}
	return errcode.New(errcode.ReloadFailed, "wazuh-analysisd can reload only since 4.13.0; restart it instead")
}

// ReloadRuleset asks the analysis to reload its ruleset, waits for it, and returns the
// warnings. The error is errcode.ReloadFailed, or the cause of ctx.
func (a *API) ReloadRuleset(ctx context.Context) (warnings []string, err error) {
	if err := a.CheckReload(); err != nil {
		return nil, err
	}
	request, err := newMessage("reload-ruleset", nil)
	if err != nil {
		return nil, err
	}
	var reply daemonReply
	data, err := a.ask(ctx, layout.AnalysisSocket, request)
	if err == nil {
		reply, err = parseJSONReply(data)
	}
	switch {
	case err == nil:
	case cancelCause(ctx) != nil:
		return nil, cancelCause(ctx)
	case errors.Is(err, errNoSocket), errcode.Has(err, errcode.SocketRefused):
		return nil, errcode.Wrap(errcode.ReloadFailed, "the analysis isn't running", err)
	default:
		return nil, errcode.Wrap(errcode.ReloadFailed, "the analysis hasn't confirmed the reload: "+errcode.From(err).Message(), err)
	}
	var messages []string
	_ = json.Unmarshal(reply.Data, &messages) // ignore the error: a daemon without this command sends an object, not a list
	if *reply.Error != 0 {
		return nil, errcode.New(errcode.ReloadFailed, cmp.Or(strings.Join(messages, ", "), reply.Message))
	}
	return messages, nil
}
