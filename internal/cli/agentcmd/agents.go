// Package agentcmd has the commands that manage agents: agents, groups and enrol.
package agentcmd

import (
	"errors"
	"fmt"

	"testudo/internal/agents/enrol/keyadmin"
	"testudo/internal/cli/command"
	"testudo/internal/installation/agent"
	"testudo/internal/ops/agentadmin"
)

// Agents groups the subcommands of "testudo agents".
type Agents struct {
	List    agentsListCmd   `cmd:"" default:"withargs" help:"List the agents with their states, nodes and groups."`
	Show    agentShowCmd    `cmd:"" help:"Show an agent's state, groups and system, and what it has reported."`
	Restart agentRestartCmd `cmd:"" help:"Restart agents."`
	Setup   agentSetupCmd   `cmd:"" help:"Print the commands that set up an agent and its host's logs."`
	Groups  agentGroupsCmd  `cmd:"" help:"Show or change the groups of an agent."`
	Data    agentDataCmd    `cmd:"" help:"Show the files, inventory and policy results of an agent."`
	keyVerbs
}

// Agent is "testudo agent", the former name of "testudo agents". It stays for
// existing scripts.
type Agent struct {
	List agentListCmd `cmd:"" help:"List the agents that have a key, with their states."`
	keyVerbs
}

// keyVerbs holds the subcommands that manage agent keys, like Wazuh's manage_agents.
type keyVerbs struct {
	Add    agentAddCmd    `cmd:"" help:"Add an agent on the master and generate its key."`
	Remove agentRemoveCmd `cmd:"" help:"Remove agents and their keys on the master."`
	Key    agentKeyCmd    `cmd:"" help:"Print an agent's key in the form that the agent imports."`
	Import agentImportCmd `cmd:"" help:"Import agents with their keys on the master."`
	Export agentExportCmd `cmd:"" help:"Export the keys of all agents to a new file. Only its owner can read it."`
}

// openAdmin returns access to the agents and groups of the node that the flags select.
func openAdmin(e *command.Env, f *command.RemoteFlags, h command.HomeFlag) (*agentadmin.Admin, error) {
	node, err := f.Target(e, h)
	if err != nil {
		return nil, err
	}
	return agentadmin.Open(e.Ctx, node)
}

// agentReport is an agent in JSON output. It never includes the key.
type agentReport struct {
	ID      string `json:"id"`
	Name    string `json:"name"`
	Address string `json:"address"`
}

func reportOf(k agent.Key) agentReport { return agentReport{k.Text, k.Name, k.Address} }

// agentAddCmd implements "testudo agents add".
type agentAddCmd struct {
	command.HomeFlag
	command.RemoteFlags
	Name    string   `arg:"" help:"Name of the agent: 2 to 128 letters, digits, '-', '_' and '.'."`
	Address string   `default:"any" help:"Address or network that the agent may connect from, or any."`
	ID      string   `name:"id" placeholder:"ID" help:"Agent ID, padded to three digits: 7 becomes 007. Default: the next free one."`
	Group   []string `placeholder:"GROUP" help:"Groups of the agent. The node must be running."`
	KeyFile string   `placeholder:"FILE" help:"Read the key from this file (- for standard input). Default: a new key."`
	Replace bool     `help:"Replace any agent with the same name, address or ID, regardless of the node's settings."`
	JSON    bool     `name:"json" help:"Write JSON."`
}

// Validate checks that --id is a valid agent ID.
func (c *agentAddCmd) Validate() error {
	if c.ID != "" {
		return checkIDs(c.ID)
	}
	return nil
}

// fullID pads an agent ID with zeros to at least three digits. Without padding, a node
// would treat "7" and "007" as different agents, although they map to the same database
// row.
func fullID(text string) string {
	if id, err := agent.ParseID(text); err == nil && len(text) < len(id.String()) {
		return id.String()
	}
	return text
}

// Run adds the agent and prints its ID.
func (c *agentAddCmd) Run(e *command.Env) error {
	admin, err := openAdmin(e, &c.RemoteFlags, c.HomeFlag)
	if err != nil {
		return err
	}
	a := keyadmin.Addition{Name: c.Name, Address: c.Address, ID: fullID(c.ID), Groups: c.Group, Replace: c.Replace}
	if c.KeyFile != "" {
		if a.Key, err = command.ReadSecret(c.KeyFile, "key"); err != nil {
			return err
		}
	}
	keys, err := admin.OpenKeys(e.Ctx)
	if err != nil {
		return err
	}
	added, err := keys.Add(e.Ctx, a)
	if err = errors.Join(err, keys.Close()); err != nil {
		return fmt.Errorf("add agent %.128s: %w%s", c.Name, err, admin.SuggestGroup(e.Ctx, c.Group...))
	}
	if c.JSON {
		return command.WriteJSON(e.Out, reportOf(added))
	}
	_, err = fmt.Fprintf(e.Out, "Added agent %s, %s (%s). 'testudo agents key %s' prints its key.\n",
		added.Text, added.Name, added.Address, added.Text)
	return err
}

// agentRemoveCmd implements "testudo agents remove".
type agentRemoveCmd struct {
	command.HomeFlag
	command.RemoteFlags
	byFlag
	Agents []string `arg:"" name:"agent" help:"IDs or names of the agents."`
	Purge  bool     `help:"Delete their lines in client.keys instead of marking them as removed, regardless of the node's settings."`
	JSON   bool     `name:"json" help:"Write JSON."`
}

// Validate checks that the arguments are valid agent IDs if --by=id is given.
func (c *agentRemoveCmd) Validate() error { return c.check(c.Agents...) }

// Run removes the agents. It continues with the rest if one can't be removed.
func (c *agentRemoveCmd) Run(e *command.Env) error {
	admin, err := openAdmin(e, &c.RemoteFlags, c.HomeFlag)
	if err != nil {
		return err
	}
	keys, err := admin.OpenKeys(e.Ctx)
	if err != nil {
		return err
	}

	removed := []agentReport{}
	var failed []error
	for _, word := range c.Agents {
		k, err := admin.Find(e.Ctx, word, c.By)
		if err == nil {
			err = keys.Remove(e.Ctx, k.Text, c.Purge)
		}
		if err != nil {
			failed = append(failed, err)
			continue
		}
		removed = append(removed, reportOf(k))
		e.Record.Details.Add("removed", k.Name)
		e.Record.IsPartial = true
	}
	if len(removed) == 0 {
		failed = []error{fmt.Errorf("nothing removed: %w", errors.Join(failed...))}
	}
	failed = append(failed, keys.Close())

	if c.JSON {
		err = command.WriteJSON(e.Out, map[string]any{"removed": removed})
	} else {
		for _, r := range removed {
			_, err = fmt.Fprintf(e.Out, "Removed agent %s, %s.\n", r.ID, r.Name)
		}
	}
	return errors.Join(append(failed, err)...)
}
