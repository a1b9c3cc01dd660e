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
	Tune    bool     `help:"Print only the commands that make an installed agent keep its log lines when it loses its node."`
}

// Help returns the extra paragraph shown by --help and in the man page.
func (*agentSetupCmd) Help() string {
	return "The commands download Wazuh's agent in the version that this cluster presents, " +
		"and set it up to keep its log lines when it loses its node. If enrolment needs a password, they contain it."
}

func (c *agentSetupCmd) options() agentsetup.Options {
	return agentsetup.Options{Addresses: c.Address, Groups: c.Group, Name: c.Name}
}

// Validate rejects values that an agent's installer can't take.
func (c *agentSetupCmd) Validate() error {
	if c.System != "" && !slices.Contains(agentsetup.Systems, c.System) {
		return fmt.Errorf("%.80q is not one of %s; Ubuntu counts as debian", c.System, strings.Join(agentsetup.Systems, ", "))
	}
	if c.Tune && len(c.Address)+len(c.Group)+len(c.Name) > 0 {
		return errors.New("--tune changes no address, group or name; leave these flags out")
	}
	return c.options().Validate()
}

// Run prints the commands for the chosen system, or for all.
func (c *agentSetupCmd) Run(e *command.Env) error {
	if c.Tune {
		return c.print(e, agentsetup.Tuning)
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
	return c.print(e, setup.Commands)
}

func (c *agentSetupCmd) print(e *command.Env, commands func(system string) (string, error)) (err error) {
	systems := agentsetup.Systems
	if c.System != "" {
		systems = []string{c.System}
	}
	texts := make([]string, len(systems))
	for i, system := range systems {
		if texts[i], err = commands(system); err != nil {
			return err
		}
	}
	return e.Print(strings.Join(slices.Compact(texts), "\n"))
}
