package nodecmd

import (
	"fmt"
	"time"

	"testudo/internal/cli/command"
	"testudo/internal/ops/backup"
	"testudo/internal/ops/localnode"
	"testudo/internal/ops/serve"
)

// Witness implements "testudo witness" (docs/failover.md).
type Witness struct {
	Dir             string        `required:"" placeholder:"DIR" help:"Directory for the witness's state. It is created if necessary."`
	Name            string        `placeholder:"NAME" help:"Name of the witness, unique in its cluster."`
	Address         string        `placeholder:"ADDR" help:"HOST or HOST:PORT at which the master-eligible nodes reach the witness. The default port is 1516."`
	Join            []string      `placeholder:"ADDR" help:"Addresses of master-eligible nodes, separated by commas."`
	Listen          string        `placeholder:"HOST:PORT" help:"Where to listen. Default: all addresses, and the port of --address."`
	Cluster         string        `help:"Name of the cluster, as in the nodes' ossec.conf. Default: wazuh."`
	KeyFile         string        `placeholder:"FILE" help:"A copy of the nodes' etc/masters.key. Default: masters.key in --dir."`
	ElectionTimeout time.Duration `default:"500ms" help:"As limits.election_timeout of the nodes."`
	Metrics         string        `placeholder:"HOST:PORT" help:"Listen address for metrics and health checks. Default: none."`
	Debug           int           `short:"d" type:"counter" help:"Log more; -dd even more."`
}

// Help returns the extra paragraph shown by --help and in the man page.
func (*Witness) Help() string {
	return "A witness gives a site with two nodes its third vote. It needs no home and serves no agents. " +
		"Its directory holds a copy of the replicated state, including the agents' keys. It logs to standard error. " +
		"A directory that the command join has made needs only --dir. " +
		"Any other needs --name, --address and --join too, the same at every start."
}

// Run runs the witness until a signal ends it.
func (c *Witness) Run(e *command.Env) error {
	if err := backup.CheckFinished(c.Dir); err != nil {
		return err
	}
	given := localnode.Witness(*c)
	w := given
	if err := w.UseIdentity(); err != nil {
		return err
	}
	if _, err := w.Settings(); err != nil {
		return command.UsageError{Text: err.Error()}
	}
	witness := serve.Witness{Witness: given, LogToStderr: true, Started: console{e}.Started}
	return witness.Run(e.Ctx)
}

// runWitness implements "testudo node" in the directory of a witness that has joined.
func (c *Node) runWitness(e *command.Env, dir string) error {
	given := localnode.Witness{Dir: dir, ElectionTimeout: localnode.DefaultElectionTimeout, Debug: c.Debug}
	w := given
	if err := w.UseIdentity(); err != nil {
		return err
	}
	if _, err := w.Settings(); err != nil {
		return fmt.Errorf("the witness in %s: %w; start it with the command witness", dir, err)
	}
	switch {
	case c.Test && c.JSON:
		return command.WriteJSON(e.Out, checkReport{OK: true, Home: dir, Problems: []checkProblem{}})
	case c.Test:
		return e.Print(fmt.Sprintf("Witness %s in %s can start.\n", w.Name, dir))
	case c.Daemon && e.Daemon == nil:
		return e.BecomeDaemon()
	}
	witness := serve.Witness{Witness: given, LogToStderr: !c.Quiet && e.Daemon == nil, Started: console{e}.Started}
	return witness.RunAsNode(e.Ctx, c.Root)
}
