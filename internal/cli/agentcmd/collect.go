package agentcmd

import (
	"fmt"
	"strings"

	"testudo/internal/cli/command"
	"testudo/internal/ops/agentadmin"
	"testudo/internal/ops/collectconf"
)

// groupsCollectCmd implements "testudo groups collect".
type groupsCollectCmd struct {
	groupFlags
	Undo bool `help:"Remove what this command has added."`
}

// Help returns the extra paragraph shown by --help and in the man page.
func (*groupsCollectCmd) Help() string {
	return "It adds a marked part to the start of the group's agent.conf, and keeps the rest as it is. " +
		"The hosts must write these logs: 'testudo agents setup --only host' prints the commands for that."
}

// Run changes the group's agent.conf, and prints what has changed and the next step.
func (c *groupsCollectCmd) Run(e *command.Env) error {
	admin, err := openAdmin(e, &c.RemoteFlags, c.HomeFlag)
	if err != nil {
		return err
	}
	edit, describe := collectconf.Add, describeCollection
	if c.Undo {
		edit, describe = collectconf.Undo, describeUndo
	}
	outcome, err := admin.Collect(e.Ctx, c.Name, edit)
	if err != nil {
		return err
	}
	outcome.Logs = command.OrEmpty(outcome.Logs)
	return e.Show(c.JSON, outcome, describe(outcome))
}

func describeCollection(c agentadmin.Collection) string {
	head := c.Path + " has these logs already:\n"
	if c.Changed {
		head = "Changed " + c.Path + ". The group's agents fetch it and restart; --undo takes it back.\n"
	}
	return head + describeLogs(c.Logs) +
		"Next, turn these logs on at each host: 'testudo agents setup --only host' prints the commands.\n" +
		"'testudo coverage' then shows what arrives.\n"
}

func describeUndo(c agentadmin.Collection) string {
	if !c.Changed {
		return c.Path + " has nothing that this command has added.\n"
	}
	return "Changed " + c.Path + ". The group's agents fetch it and restart.\n" + describeLogs(c.Logs) +
		"The hosts still write these logs, and an agent still sends those that its ossec.conf or another group names.\n"
}

// describeLogs returns one line for each log.
func describeLogs(logs []collectconf.Log) string {
	var text strings.Builder
	for _, log := range logs {
		state := string(log.State)
		switch {
		case log.State == collectconf.Own:
			state = fmt.Sprintf("your section in line %d reads it", log.Line)
		case log.Line > 0:
			state += fmt.Sprintf("; your section in line %d still decides for its hosts", log.Line)
		}
		if log.Warning != "" {
			state += ", but " + log.Warning
		}
		fmt.Fprintf(&text, "  %-7s  %-12s  %s\n", log.System, log.Name, state)
	}
	return text.String()
}
