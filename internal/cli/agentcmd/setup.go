package agentcmd

import (
	"fmt"
	"slices"
	"strings"

	"testudo/internal/agents/enrol/agentsetup"
	"testudo/internal/cli/command"
	"testudo/internal/platform/screen"
)

// agentSetupCmd implements "testudo agents setup".
type agentSetupCmd struct {
	command.HomeFlag
	command.RemoteFlags
	System  string   `arg:"" optional:"" values:"debian,rpm,windows,macos" help:"debian, rpm, windows or macos. Default: all."`
	Address []string `placeholder:"ADDR" help:"Addresses or host names at which the agent reaches the cluster, such as a load balancer or several nodes with this node's ports. Default: the node's address."`
	Group   []string `placeholder:"GROUP" help:"Groups of the agent. Default: default."`
	Name    string   `help:"Name of the agent. Default: its machine's name."`
}

// Help returns the extra paragraph shown by --help and in the man page.
func (*agentSetupCmd) Help() string {
	return "The commands download Wazuh's agent in the version that this cluster presents. If enrolment needs a password, they contain it."
}

func (c *agentSetupCmd) options() agentsetup.Options {
	return agentsetup.Options{Addresses: c.Address, Groups: c.Group, Name: c.Name}
}

// Validate rejects values that an agent's installer can't take.
func (c *agentSetupCmd) Validate() error {
	if c.System != "" && !slices.Contains(agentsetup.Systems, c.System) {
		return fmt.Errorf("%.80q is not one of %s; Ubuntu counts as debian", c.System, strings.Join(agentsetup.Systems, ", "))
	}
	return c.options().Validate()
}

// Run prints the commands for the chosen system, or for all.
func (c *agentSetupCmd) Run(e *command.Env) error {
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
		fmt.Fprintf(e.Err, "testudo: %s\n", screen.Printable(note))
	}
	systems := agentsetup.Systems
	if c.System != "" {
		systems = []string{c.System}
	}
	texts := make([]string, len(systems))
	for i, system := range systems {
		if texts[i], err = setup.Commands(system); err != nil {
			return err
		}
	}
	return e.Print(strings.Join(texts, "\n"))
}
