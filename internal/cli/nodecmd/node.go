// Package nodecmd has the commands that run a node or a witness: node, witness, reload, restart,
// stop and wazuh-clusterd.
package nodecmd

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"testudo/internal/cli/command"
	"testudo/internal/cli/setupcmd"
	"testudo/internal/feature/mounted"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/installation/identity"
	"testudo/internal/installation/lastgood"
	"testudo/internal/node/preflight"
	"testudo/internal/ops/backup"
	"testudo/internal/ops/localnode"
	"testudo/internal/ops/serve"
)

// Node implements "testudo node".
type Node struct {
	command.HomeFlag
	Conf    string `short:"c" placeholder:"FILE" help:"Read this file instead of etc/ossec.conf."`
	Test    bool   `short:"t" help:"Check the configuration, list all problems and exit. The exit code is 1 if the node can't start."`
	Verbose bool   `short:"v" help:"With -t: print each setting and the line that sets it."`
	JSON    bool   `name:"json" help:"With -t: write JSON."`
	Debug   int    `short:"d" type:"counter" help:"Log more; -dd even more. The option wazuh_clusterd.debug takes precedence."`
	Daemon  bool   `help:"Run in the background. The command returns once the node accepts events, has logged why it can't, or has failed to start."`
	Root    bool   `short:"r" help:"Stay root. By default a node started as root switches to the home's owner, or else to the user wazuh."`
	Quiet   bool   `short:"q" help:"Don't copy the log to standard error."`
	setupcmd.PeerFlags
}

// Validate rejects conflicting flags.
func (c *Node) Validate() error {
	switch {
	case (c.Verbose || c.JSON) && !c.Test:
		return errors.New("-v and --json require -t")
	case c.Daemon && c.Test:
		return errors.New("-t and --daemon can't be used together")
	case len(c.Peers) > 0 && (c.Daemon || c.Test || c.Conf != ""):
		return errors.New("--peers can't be used with -t, -c or --daemon")
	}
	return c.CheckPeers()
}

// Run runs the node until a signal ends it.
func (c *Node) Run(e *command.Env) error {
	dir, _ := home.Locate(c.Home)
	if err := backup.CheckFinished(dir); err != nil {
		return err
	}
	if c.Conf == "" && localnode.IsWitness(dir) {
		return c.runWitness(e, dir)
	}
	dirs, standing, err := c.prepare(e)
	if err != nil {
		return err
	}
	if dir, err = c.Locate(c.Conf); err != nil {
		return err
	}
	conf, err := command.AbsolutePath(c.Conf)
	if err != nil {
		return err
	}
	if c.Daemon && e.Daemon == nil {
		return e.BecomeDaemon()
	}

	warnings, err := localnode.Recover(config.LoadOptions{Home: dir}, !c.Test && conf == "")
	if err != nil {
		return err
	}
	cfg, problems := config.Load(config.LoadOptions{Home: dir, ConfFile: conf})
	cfg, problems = preflight.ReadAgain(e.Ctx, cfg, problems)
	if c.Test {
		problems = append(lastgood.Check(cfg), problems...)
		problems = preflight.StartProblems(e.Ctx, cfg, problems, c.Root)
		return c.printCheck(e, cfg, append(warnings, problems...))
	}

	n := &serve.Node{
		Console:     console{e},
		IsDaemon:    e.Daemon != nil,
		Config:      cfg,
		Problems:    slices.Concat(warnings, problems),
		Debug:       c.Debug,
		StayRoot:    c.Root,
		Mounted:     dirs,
		Standing:    standing,
		LogToStderr: !c.Quiet && e.Daemon == nil,

		EphemeralWorkers: c.EphemeralWorkers,
	}
	switch good, cause := lastgood.Substitute(config.LoadOptions{Home: dir}, cfg, problems); {
	case good != nil && conf == "":
		n.Config = good
		n.Failure = cause
		n.Problems = warnings
	case config.HasErrors(problems):
		return refuse(e, n)
	case cfg.Cluster.Disabled:
		file := cmp.Or(conf, filepath.Join(dir, config.ConfPath))
		return fmt.Errorf("the cluster is disabled in %s; %s", file, preflight.EnableHint(cfg))
	}
	return run(e, n)
}

// prepare returns the mounted directories. With --peers, it also creates a missing home. An ephemeral
// worker that has left joins again.
func (c *Node) prepare(e *command.Env) (dirs mounted.Dirs, standing []*identity.Standing, err error) {
	if dirs.Settings, err = command.AbsolutePath(c.Settings); err != nil {
		return dirs, nil, err
	}
	if dirs.Secrets, err = command.AbsolutePath(c.Secrets); err != nil {
		return dirs, nil, err
	}
	dir, _ := home.Locate(c.Home)
	if len(c.Peers) > 0 {
		standing, err = c.PrepareHome(e, dir, dirs)
	} else if !c.Test && identity.HasLeft(dir) {
		err = setupcmd.Rejoin(e, dir)
	}
	return dirs, standing, err
}
