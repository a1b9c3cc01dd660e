// Package upgrade passes an agent's report about its upgrade to the upgrade service
// (docs/reference/modules.md#upgrades).
package upgrade

import (
	"context"
	"errors"
	"fmt"
	"strconv"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/module"
	"testudo/internal/platform/cjson"
	"testudo/internal/platform/fold"
)

// reportCommand is the only command that is accepted from agents. Others must not be passed
// on: the upgrade socket also takes the API's commands, which can install any file of this
// node on an agent.
const reportCommand = "upgrade_update_status"

// Decoder implements module.Decoder.
type Decoder struct {
	sender module.Sender
	doc    cjson.Document
}

// New returns a Decoder.
func New(env module.Env) *Decoder { return &Decoder{sender: env.Sender} }

// Decode adds the agent's id to the report's parameters and sends it on. It removes any
// ids that the agent has put there, so an agent can report only about itself.
func (d *Decoder) Decode(_ context.Context, e *event.Event) (toRules bool, err error) {
	root, _ := module.ParseLog(e, &d.doc)
	parameters := root.Get("parameters")
	if !parameters.IsObject() {
		return false, errors.New(`expected JSON with an object "parameters"`)
	}
	if command := root.Get("command").Text(); command != reportCommand {
		return false, fmt.Errorf("an agent may not send the command %q", command)
	}
	id, err := strconv.Atoi(e.AgentID)
	if err != nil {
		return false, fmt.Errorf("agent id: %w", err)
	}
	report := []byte(`{"command":"` + reportCommand + `","parameters":{`)
	for m := range parameters.All() {
		if !fold.EqualFold(m.Name(), "agents") {
			report = append(m.AppendMember(report), ',')
		}
	}
	d.sender.Send(module.UpgradeSocket, string(fmt.Appendf(report, `"agents":[%d]}}`, id)))
	return false, nil
}
