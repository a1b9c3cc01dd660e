package agentapi

import (
	"bytes"
	"context"
	"encoding/json"
	"strings"
	"unicode"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/jsontext"
)

type commandArgs struct {
	Agents    nameList        `json:"agent_list"`
	Command   string          `json:"command"`
	Custom    bool            `json:"custom"` // allow a program that commandsFile does not list
	Arguments []string        `json:"arguments"`
	Alert     json.RawMessage `json:"alert"`
}

// runCommand implements run_command: it sends an active response command to agents.
func (x *Changes) runCommand(ctx context.Context, c *dapi.Call, a commandArgs) (result.Result, error) {
	r := &result.Affected{
		AllMsg:  "AR command was sent to all agents",
		SomeMsg: "AR command was not sent to some agents",
		NoneMsg: "AR command was not sent to any agent",
	}
	s, err := x.resolveScope(ctx, c, "active-response:command", agentID, a.Agents)
	if err != nil {
		return nil, err
	}
	if len(s.ids) == 0 {
		s.finish(r)
		return r, nil
	}
	command, refusal := x.checkCommand(ctx, c, a)
	inJSON, err := commandText(command.name, a, c.Node)
	if err != nil {
		return nil, err
	}
	found, err := x.localAgents(ctx, r, s)
	if err != nil {
		return nil, err
	}
	found = keepActive(r, found)
	owners, err := x.owners(ctx, command, found)
	if err != nil {
		return nil, err
	}
	// Asking takes up to two seconds, which a configured response for many agents can't spare.
	if !c.Withheld && refusal == nil && (c.User != ResponseUser || len(found) == 1) {
		found = x.keepResponding(ctx, r, found)
	}
	noTarget := command.checkTarget(a)
	err = x.sendToAgents(ctx, r, found, func(to agentState) (string, error) {
		isOld := olderThan(to.version, jsonSince)
		header := toAgent + "NNS " + to.id.String() + " "
		switch {
		case refusal != nil:
			return "", refusal
		case owners[to.id] != nil:
			return "", owners[to.id]
		case noTarget != nil && !isOld:
			return "", noTarget
		case c.Withheld:
			return "", errcode.New(errcode.QueueSend, "the agent's state changed during the request; repeat it")
		case isOld:
			text, err := x.oldCommandText(command.name, a)
			if err != nil {
				return "", err
			}
			return header + text, x.doubtAbout(ctx, command, to.id)
		}
		return header + inJSON, x.doubtAbout(ctx, command, to.id)
	})
	if err != nil {
		return nil, err
	}
	s.finish(r, errcode.UnknownAgent, errcode.ManagerAgent)
	return r, nil
}

// commandText encodes the command as one line of JSON, the format for agents from 4.2.0
// on.
func commandText(name string, a commandArgs, node string) (string, error) {
	alert := bytes.NewBufferString("")
	switch alerted := bytes.TrimSpace(a.Alert); {
	case len(alerted) == 0 || string(alerted) == "null":
		alert.WriteString("{}")
	case alerted[0] != '{' || json.Compact(alert, alerted) != nil:
		return "", &dapi.ArgumentError{Function: "run_command", Reason: "argument \"alert\" is not an object"}
	}
	text := jsontext.AppendASCII([]byte(`{"version": 1, "origin": {"name": `), node)
	text = append(text, `, "module": "API"}, "command": `...)
	text = jsontext.AppendASCII(text, name)
	text = append(text, `, "parameters": {"extra_args": [`...)
	for i, argument := range a.Arguments {
		if i > 0 {
			text = append(text, ", "...)
		}
		text = jsontext.AppendASCII(text, argument)
	}
	text = append(text, `], "alert": `...)
	text = append(text, alert.Bytes()...)
	return string(append(text, "}}"...)), nil
}

// oldCommandText encodes the command for agents older than jsonSince: its name and
// arguments, separated by spaces. A program's name needs the argument "custom", in Wazuh
// releases whose API has it.
func (x *Changes) oldCommandText(name string, a commandArgs) (string, error) {
	isProgram := strings.HasPrefix(name, "!")
	lacksCustom := isProgram && !a.Custom && x.cfg.Reader.cfg.Release.Get().HasCustomCommands()
	if lacksCustom || name == builtInCommand {
		return "", errcode.New(errcode.CommandUnknown, nil)
	}
	arguments := "- -"
	if len(a.Arguments) > 0 {
		arguments = strings.Join(a.Arguments, " ")
	}
	if strings.ContainsFunc(arguments, unicode.IsControl) {
		return "", errcode.New(errcode.QueueMessage, "control characters in an argument")
	}
	return name + " " + arguments, nil
}
