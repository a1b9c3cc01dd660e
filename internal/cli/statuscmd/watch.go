package statuscmd

import (
	"context"
	"encoding/json"
	"time"

	"testudo/internal/cli/command"
	"testudo/internal/cluster/exchange/health"
	"testudo/internal/cluster/exchange/nodeinfo"
	"testudo/internal/ops/ctl"
	"testudo/internal/platform/terminal"
)

// Watch implements "testudo ctl watch".
type Watch struct {
	command.ClusterFlags
	Every time.Duration `default:"2s" help:"Refresh interval, at least 100ms."`
	Times int           `help:"Exit after this many refreshes; 0 runs until Ctrl-C."`
}

// Validate checks --every.
func (c *Watch) Validate() error { return command.CheckRefresh(c.Every) }

// clusterSnapshot is the result of one refresh of "testudo ctl watch".
type clusterSnapshot struct {
	Time   time.Time        `json:"time"`
	Lost   []health.Finding `json:"lost,omitempty"`
	Health json.RawMessage  `json:"health,omitempty"`
	States []health.Report  `json:"reports,omitempty"`
	Error  string           `json:"error,omitempty"`

	health nodeinfo.Health
}

// Run refreshes the cluster's state until a signal arrives, then returns nil. It keeps
// running while the node restarts. If the output isn't a terminal, snapshots are
// printed one after another, one per line with --json.
//
// If --times ends the loop and a known node is disconnected in the last snapshot, the
// exit code is 3.
func (c *Watch) Run(e *command.Env) error {
	client, dir, err := c.Connect(e)
	if err != nil {
		return err
	}
	fetch := func() clusterSnapshot { return snapshotCluster(e.Ctx, client, dir) }
	lost := false
	err = command.RefreshLoop(e, c.Every, c.Times, fetch, func(out *terminal.Screen, p clusterSnapshot) error {
		lost = len(p.Lost) > 0
		return c.show(e, out, p)
	})
	if err == nil && lost && e.Signal() == 0 {
		return command.CodeError(command.ExitUnhealthy)
	}
	return err
}

// snapshotCluster queries the node once. A failure is recorded in the Error field.
func snapshotCluster(ctx context.Context, client *ctl.Client, dir string) clusterSnapshot {
	p := clusterSnapshot{Time: time.Now().UTC().Truncate(time.Millisecond)}
	if err := p.read(ctx, client); err != nil {
		p.Error = terminal.OneLine(command.WithRemedy(err, dir).Error())
	}
	return p
}

func (p *clusterSnapshot) read(ctx context.Context, client *ctl.Client) (err error) {
	if p.States, err = client.Why(ctx, ""); err != nil {
		return err
	}
	p.Lost = health.Lost(p.States)
	if p.health, err = client.Health(ctx, nil); err != nil {
		return err
	}
	p.Health = p.health.AppendJSON(nil)
	return nil
}

func (c *Watch) show(e *command.Env, out *terminal.Screen, p clusterSnapshot) error {
	if c.JSON {
		return command.WriteLine(e.Out, p)
	}
	text := p.Time.Local().Format(time.TimeOnly) + "\n"
	for _, f := range p.Lost {
		text += " ! " + terminal.Printable(f.Text) + "\n"
	}
	if len(p.States) > 0 {
		text += ctl.StatesTable(p.States, p.Time, out.Width())
	}
	if len(p.health.Nodes) > 0 {
		text += "\n" + ctl.HealthTable(p.health, p.Time, out.Width())
	}
	if p.Error != "" {
		text += p.Error + "\n"
	}
	if out.Terminal() {
		out.Live(e.Hints.Complete(text)) // complete the suggested commands first: Live needs the final line lengths
		return nil
	}
	return e.Print(text + "\n")
}
