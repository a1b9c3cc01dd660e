// Package sca decodes agents' security configuration assessment (SCA) messages, the results
// of checking a host against policies (docs/reference/modules.md).
//
// After each scan the agent sends the checks whose result has changed, and a summary
// with a hash of all results. If the stored results have another hash, the decoder asks
// the agent for a dump: all checks of the policy.
package sca

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/module"
	"testudo/internal/platform/cjson"
	"testudo/internal/platform/logging"
)

var identity = &event.Decoder{Name: "sca", Type: module.Type}

// Decoder decodes SCA messages. It is not safe for concurrent use.
type Decoder struct {
	database module.Database
	sender   module.Sender
	moves    module.Policies
	log      *slog.Logger
	document cjson.Document
	request  module.Request
}

// New returns a Decoder.
func New(env module.Env) *Decoder {
	if env.Policies == nil {
		env.Policies = alwaysCurrent{}
	}
	return &Decoder{database: env.Database, sender: env.Sender, moves: env.Policies, log: logging.Limited(env.Log)}
}

// alwaysCurrent implements module.Policies for a node that doesn't track the moves of agents.
type alwaysCurrent struct{}

func (alwaysCurrent) Check(string, string, int, bool) (isNews, isRepeat bool)    { return false, false }
func (alwaysCurrent) Summary(string, string, bool, bool) (isNews, isRepeat bool) { return false, false }
func (alwaysCurrent) DumpEnded(string, string, bool)                             {}
func (alwaysCurrent) Compared(string, string, bool)                              {}
func (alwaysCurrent) Listed(string, map[string]bool)                             {}

// Decode implements module.Decoder. Every message goes on to the rules, except valid JSON
// that has no "type". Only a new or changed result adds fields to the event.
func (d *Decoder) Decode(ctx context.Context, e *event.Event) (toRules bool, err error) {
	e.Decoder = identity
	message, ok := module.ParseLog(e, &d.document)
	if !ok {
		return true, errors.New("malformed configuration assessment JSON event")
	}
	if !message.Get("type").Exists() {
		return false, notFound("type")
	}
	var m members
	switch m.text(message, "type") {
	case "check":
		return true, d.check(ctx, e, message)
	case "summary":
		return true, d.summary(ctx, e, message)
	case "dump_end":
		return true, d.dumpEnd(ctx, e.AgentID, message)
	case "policies":
		return true, d.policies(ctx, e.AgentID, message)
	}
	return true, m.err
}

// find runs a command that looks up one value.
func (d *Decoder) find(ctx context.Context, agentID, command, key string) (value string, found bool, err error) {
	result, err := d.request.Start(agentID, command).Rest(key).Query(ctx, d.database)
	if err != nil || result == "not found" {
		return "", false, err
	}
	status, value, _ := strings.Cut(result, " ")
	if status != "found" {
		return "", false, fmt.Errorf("%s: the database answered %q", command, "ok "+result)
	}
	return value, true, nil
}
