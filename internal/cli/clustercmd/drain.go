package clustercmd

import (
	"errors"
	"time"

	"testudo/internal/cli/command"
	"testudo/internal/cluster/exchange/balance"
	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/ops/ctl"
	"testudo/internal/platform/terminal"
)

// moveFlags are the flags of the commands that move agents.
type moveFlags struct {
	command.ClusterFlags
	Timeout time.Duration `default:"10m" placeholder:"TIME" help:"How long to wait for the agents. Default: 10m."`
}

// move runs a command that moves agents, and prints its progress. It returns the nodes whose agents
// it hasn't counted.
func (f *moveFlags) move(e *command.Env, run func(*ctl.Mover) error) ([]fanout.Gap, error) {
	client, dir, err := f.Connect(e)
	if err != nil {
		return nil, err
	}
	m := &ctl.Mover{Client: client, Timeout: f.Timeout, Progress: f.Progress(e)}
	if terminal.New(e.Out).Terminal() { // nobody would interrupt a script
		m.Grace = 10 * time.Second
	}
	if err = run(m); err != nil {
		err = printableError{command.WithRemedy(err, dir)}
	}
	e.Record.IsPartial = m.IsAccepted
	gaps := m.Report.Gaps()
	if f.JSON && m.Report.Nodes != nil {
		result := struct {
			Nodes   []balance.State `json:"nodes"`
			Missing []fanout.Gap    `json:"missing_nodes,omitempty"`
		}{m.Report.Nodes, gaps}
		err = errors.Join(err, command.WriteJSON(e.Out, result))
	}
	return gaps, err
}

// moveOne is like move, for a command about one node. The gaps of other nodes leave its exit code alone.
func (f *moveFlags) moveOne(e *command.Env, run func(*ctl.Mover) error) error {
	gaps, err := f.move(e, run)
	e.WarnOfGaps("a node's agents are neither counted nor moved", gaps)
	return err
}

// printableError makes an error with other nodes' texts safe for a terminal.
type printableError struct{ cause error }

func (e printableError) Error() string { return terminal.Printable(e.cause.Error()) }
func (e printableError) Unwrap() error { return e.cause }

const warningHelp = "It first warns about agents whose settings can drop log lines; on a terminal, it then waits 10 s for Ctrl-C. "

type ctlDrainCmd struct {
	moveFlags
	Force bool   `help:"Drain the node even if no other node is known to take its agents."`
	Node  string `arg:"" name:"node" help:"Name of the node."`
}

// Help returns the extra paragraph shown by --help and in the man page.
func (*ctlDrainCmd) Help() string {
	return warningHelp + "The node reports that it isn't ready, closes its port for agents, and asks them to reconnect. " +
		"It still reads all events that they have sent. " +
		"It stays drained until 'testudo ctl undrain NODE', also after Ctrl-C and after a restart."
}

// Run drains the node.
func (c *ctlDrainCmd) Run(e *command.Env) error {
	return c.moveOne(e, func(m *ctl.Mover) error { return m.Drain(e.Ctx, c.Node, c.Force) })
}

type ctlUndrainCmd struct {
	moveFlags
	Node string `arg:"" name:"node" help:"Name of the node."`
}

// Run undrains the node.
func (c *ctlUndrainCmd) Run(e *command.Env) error {
	return c.moveOne(e, func(m *ctl.Mover) error { return m.Undrain(e.Ctx, c.Node) })
}

type ctlRebalanceCmd struct{ moveFlags }

// Help returns the extra paragraph shown by --help and in the man page.
func (*ctlRebalanceCmd) Help() string {
	return warningHelp + "Full nodes ask some agents to reconnect. " +
		"If those come back, the nodes refuse them until they try their next server, which takes about a minute; " +
		"by default each keeps only 1,024 log lines meanwhile, so busy agents move last. " +
		"The exit code is 1 if a node stays more than 10 % off its share, and 3 if a node gives no answer. Ctrl-C stops after the current round."
}

// Run spreads the agents.
func (c *ctlRebalanceCmd) Run(e *command.Env) error {
	gaps, err := c.move(e, func(m *ctl.Mover) error { return m.Rebalance(e.Ctx) })
	return e.EndWithGaps(err, gaps)
}
