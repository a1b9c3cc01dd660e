package agentcmd

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"testudo/internal/agents/enrol/agentsetup"
	"testudo/internal/cli/command"
	"testudo/internal/platform/terminal"
)

// agentSetupCmd implements "testudo agents setup".
type agentSetupCmd struct {
	command.HomeFlag
	command.RemoteFlags
	System  string   `arg:"" optional:"" values:"debian,rpm,windows,macos" help:"debian, rpm, windows or macos. Default: all."`
	Address []string `placeholder:"ADDR" help:"Addresses or host names at which the agent reaches the cluster, such as a load balancer or several nodes with this node's ports. Default: the node's $TESTUDO_AGENT_ADDRESS, else its own address."`
	Group   []string `placeholder:"GROUP" help:"Groups of the agent. Default: default."`
	Name    string   `help:"Name of the agent. Default: its machine's name."`
	Tune    bool     `help:"Print only the commands that make an installed agent keep its log lines when it loses its node or is stopped."`
	Only    string   `values:"agent,host" placeholder:"agent|host" help:"Print only the agent's part, or only the host's own part. That needs no node."`
	Files   string   `placeholder:"DIR" help:"Save the host's own part as files in this directory, for Group Policy or Ansible."`
}

// The values of --only.
const (
	agentPart = "agent"
	hostPart  = "host"
)

// Help returns the extra paragraph shown by --help and in the man page.
func (*agentSetupCmd) Help() string {
	return "The commands download Wazuh's agent in the version that this cluster presents, " +
		"and set it up to keep its log lines when it loses its node. If enrolment needs a password, they contain it. " +
		"The host's own part follows: auditd with Testudo's rules on Linux; the audit policy, script block logging and Sysmon on Windows. " +
		"'testudo groups collect GROUP' makes the agents send these logs."
}

func (c *agentSetupCmd) options() agentsetup.Options {
	return agentsetup.Options{Addresses: c.Address, Groups: c.Group, Name: c.Name}
}

// Validate rejects values that an agent's installer can't take.
func (c *agentSetupCmd) Validate() error {
	if c.System != "" && !slices.Contains(agentsetup.Systems, c.System) {
		return fmt.Errorf("%.80q is not one of %s; Ubuntu counts as debian", c.System, strings.Join(agentsetup.Systems, ", "))
	}
	describesAgent := len(c.Address)+len(c.Group)+len(c.Name) > 0
	isForHost := c.Only == hostPart || c.Files != ""
	switch {
	case c.Only != "" && c.Only != agentPart && c.Only != hostPart:
		return fmt.Errorf("--only takes agent or host, not %.80q", c.Only)
	case c.Tune && describesAgent:
		return errors.New("--tune changes no address, group or name; leave these flags out")
	case isForHost && (describesAgent || c.Tune || c.Only == agentPart):
		return errors.New("the host's own part doesn't depend on the agent; leave out --address, --group, --name, --tune and --only agent")
	case isForHost && c.System != "" && !agentsetup.HasHostPart(c.System):
		return fmt.Errorf("there is no host's part for %s, only for Linux and Windows", c.System)
	}
	return c.options().Validate()
}

// Run prints the commands for the chosen system, or for all.
func (c *agentSetupCmd) Run(e *command.Env) error {
	switch {
	case c.Tune:
		return c.print(e, agentsetup.Tuning)
	case c.Files != "":
		return c.saveFiles(e)
	case c.Only == hostPart:
		return c.print(e, agentsetup.HostCommands)
	}
	admin, err := openAdmin(e, &c.RemoteFlags, c.HomeFlag)
	if err != nil {
		return err
	}
	setup, err := admin.Setup(e.Ctx, c.options())
	if err != nil {
		return err
	}
	if err := admin.CheckGroups(e.Ctx, c.Group...); err != nil {
		return err
	}
	for _, note := range setup.Notes {
		fmt.Fprintf(e.Err, "testudo: %s\n", terminal.Printable(note))
	}
	switch {
	case c.Only == agentPart:
		return c.print(e, setup.Commands)
	case c.System == "":
		return c.print(e, setup.Commands, agentsetup.HostCommands)
	}
	return c.print(e, setup.CommandsWithHost)
}

func (c *agentSetupCmd) systems() []string {
	if c.System == "" {
		return agentsetup.Systems
	}
	return []string{c.System}
}

// print prints each part for the chosen systems. A text that systems share appears once.
func (c *agentSetupCmd) print(e *command.Env, parts ...func(system string) (string, error)) error {
	var texts []string
	for _, part := range parts {
		for _, system := range c.systems() {
			text, err := part(system)
			if err != nil {
				return err
			}
			if text != "" && !slices.Contains(texts, text) {
				texts = append(texts, text)
			}
		}
	}
	return e.Print(strings.Join(texts, "\n"))
}

func (c *agentSetupCmd) saveFiles(e *command.Env) error {
	paths, err := agentsetup.SaveHostFiles(c.Files, c.systems())
	if err != nil {
		return err
	}
	return e.Print("Saved " + strings.Join(paths, ", ") + ".\n" +
		"Run a script as root or administrator. It reads the configuration that lies beside it.\n")
}
