package managerapi

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"slices"
	"time"

	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/layout"
)

// This file has the functions that pass events to the analysis
// (docs/internals/functions.md#events-and-rule-tests).

const (
	logtestRun  = "logtest:run"
	eventIngest = "event:ingest"

	// eventHeader marks a message as a log line from the location "API-Webhook".
	eventHeader   = "1:API-Webhook:"
	maxEventBytes = 65535 // including eventHeader
)

func (a *API) analysisFunctions() []dapi.Function {
	f := func(module, name string, kind dapi.RequestType, action string) dapi.Function {
		return dapi.Function{Module: module, Name: name, Type: kind, Needs: []dapi.Permission{{Action: action, Resource: noResource}}}
	}
	return []dapi.Function{
		dapi.Typed(f("wazuh.logtest", "run_logtest", dapi.LocalMaster, logtestRun), a.runLogtest),
		dapi.Typed(f("wazuh.logtest", "end_logtest_session", dapi.LocalMaster, logtestRun), a.endLogtest),
		dapi.Typed(f("wazuh.event", "send_event_to_analysisd", dapi.LocalAny, eventIngest), a.sendEvents),
	}
}

type logtestArgs struct {
	Token    *string `json:"token"`
	Event    *string `json:"event"`
	Format   *string `json:"log_format"`
	Location *string `json:"location"`
}

// runLogtest implements run_logtest: it analyses one log line without raising an alert.
func (a *API) runLogtest(ctx context.Context, c *dapi.Call, args logtestArgs) (result.Result, error) {
	if !c.Permissions.Allows(logtestRun, noResource+":*") {
		return nil, rbac.Denied(noResource)
	}
	parameters := map[string]any{"event": args.Event, "log_format": args.Format, "location": args.Location}
	if args.Token != nil {
		parameters["token"] = args.Token
	}
	answer, err := a.askLogtest(ctx, "log_processing", parameters)
	if err == nil && !c.Permissions.AllowsAll("agent:read", agentID) {
		answer, err = editMember(answer, hideSilence, "data", "output", "rule")
	}
	if err != nil {
		return nil, err
	}
	return &result.Plain{Body: answer}, nil
}

type sessionArgs struct {
	Token *string `json:"token"`
}

// endLogtest implements end_logtest_session.
func (a *API) endLogtest(ctx context.Context, c *dapi.Call, args sessionArgs) (result.Result, error) {
	switch {
	case !c.Permissions.Allows(logtestRun, noResource+":*"):
		return nil, rbac.Denied(noResource)
	case args.Token == nil:
		return nil, errcode.New(errcode.LogtestToken, nil)
	}
	answer, err := a.askLogtest(ctx, "remove_session", map[string]any{"token": args.Token})
	if err != nil {
		return nil, err
	}
	return &result.Plain{Body: answer}, nil
}

// maxLogtestBytes is the size of the largest request that the logtest socket answers, if only
// with an error.
const maxLogtestBytes = 1 << 20

// askLogtest sends a command to the logtest socket and returns the whole reply, with its time in UTC.
func (a *API) askLogtest(ctx context.Context, command string, parameters map[string]any) (json.RawMessage, error) {
	request, err := newMessage(command, parameters)
	if err != nil {
		return nil, err
	}
	if len(request) > maxLogtestBytes {
		text := fmt.Sprintf("the request has %d bytes; shorten the event to less than 64 KiB", len(request))
		return nil, errcode.New(errcode.LogtestRefused, text)
	}
	answer, err := a.ask(ctx, layout.LogtestSocket, request)
	if errors.Is(err, errNoSocket) {
		return nil, &errcode.Error{Code: errcode.SocketMissing, Class: errcode.ClassInternal, Extra: path.Base(layout.LogtestSocket)}
	} else if err != nil {
		return nil, err
	}
	answer = bytes.ToValidUTF8(answer, []byte("\ufffd"))
	reply, err := parseJSONReply(answer)
	switch {
	case err != nil:
		return nil, err
	case *reply.Error != 0:
		return nil, errcode.New(errcode.LogtestRefused, reply.Message)
	case result.HasTypeMarker(answer):
		return nil, errcode.New(errcode.LogtestRefused, "the event has a field name that the cluster protocol reserves")
	}
	return editMember(answer, timeInUTC, "data", "output", "timestamp")
}

// timeInUTC converts an alert's timestamp to UTC in the API's format.
func timeInUTC(timestamp json.RawMessage) (json.RawMessage, error) {
	at, err := time.Parse(`"2006-01-02T15:04:05-0700"`, string(timestamp))
	if err != nil {
		return nil, errBadReply
	}
	return at.UTC().AppendFormat(nil, `"2006-01-02T15:04:05.000000Z"`), nil
}

// hideSilence replaces the description of an alert's rule if that is a silence. The description has
// the silence's reason and author, and the event can claim to be from any agent.
func hideSilence(rule json.RawMessage) (json.RawMessage, error) {
	var parsed struct{ Groups []string }
	if err := json.Unmarshal(rule, &parsed); err != nil {
		return nil, errBadReply
	}
	if !slices.Contains(parsed.Groups, ruleset.SilenceGroup) {
		return rule, nil
	}
	replace := func(json.RawMessage) (json.RawMessage, error) { return json.Marshal(ruleset.HiddenSilence) }
	return editMember(rule, replace, "description")
}

// editMember replaces the member of a JSON value that has the path in names. If there is no such
// member, it returns value unchanged.
func editMember(value json.RawMessage, edit func(json.RawMessage) (json.RawMessage, error), names ...string) (json.RawMessage, error) {
	if len(names) == 0 {
		return edit(value)
	}
	name, rest := names[0], names[1:] //nolint:gosec // names isn't empty
	object, err := result.ReadObject(value, result.Limits{})
	if err != nil || !object.Has(name) {
		return value, err
	}
	member, err := editMember(object.Get(name), edit, rest...)
	if err == nil {
		err = object.Set(name, member)
	}
	return object.JSON(), err
}
