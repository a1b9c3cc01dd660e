// Package nodecmd has the commands that run a node: node, reload, restart, stop and
// wazuh-clusterd.
package nodecmd

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"testudo/internal/cli/command"
	"testudo/internal/cli/setupcmd"
	"testudo/internal/cli/witnesscmd"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/installation/identity"
	"testudo/internal/installation/layout"
	"testudo/internal/node/mounted"
	"testudo/internal/node/preflight"
	"testudo/internal/ops/backup"
	"testudo/internal/ops/localnode"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/owned"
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
	} else if c.Conf == "" && localnode.IsWitness(dir) {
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
		return checkNode(e, cfg, append(warnings, preflight.StartProblems(e.Ctx, cfg, problems, c.Root)...), c.Verbose, c.JSON)
	}
	r := &runner{Env: e, cfg: cfg, problems: slices.Concat(warnings, problems), debug: c.Debug, stayRoot: c.Root, mounted: dirs, standing: standing}
	r.stderr = !c.Quiet && e.Daemon == nil
	switch {
	case config.HasErrors(problems):
		return r.refuse()
	case cfg.Cluster.Disabled:
		return fmt.Errorf("the cluster is disabled in %s; %s", confName(dir, conf), preflight.EnableHint(cfg))
	}
	return r.run()
}

// prepare returns the mounted directories. With --peers, it also creates a missing home.
func (c *Node) prepare(e *command.Env) (dirs mounted.Dirs, standing []*identity.Standing, err error) {
	if dirs.Settings, err = command.AbsolutePath(c.Settings); err == nil {
		dirs.Secrets, err = command.AbsolutePath(c.Secrets)
	}
	dir, _ := home.Locate(c.Home)
	if err == nil && len(c.Peers) > 0 {
		standing, err = c.PrepareHome(e, dir, dirs)
	}
	return dirs, standing, err
}

func confName(dir, conf string) string {
	if conf != "" {
		return conf
	}
	return filepath.Join(dir, config.ConfPath)
}

// runWitness implements "testudo node" in the directory of a witness that has joined.
func (c *Node) runWitness(e *command.Env, dir string) error {
	w := localnode.Witness{Dir: dir, ElectionTimeout: localnode.DefaultElectionTimeout, Debug: c.Debug}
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
	if !c.Root {
		if err := home.Become(home.Owner(dir)); err != nil {
			return err
		}
	}
	if err := owned.MkdirAll(filepath.Join(dir, layout.ClusterLogDir), 0o750); err != nil {
		return err
	}
	return (*witnesscmd.Witness)(&w).Serve(e, logging.Options{
		Path: filepath.Join(dir, layout.ClusterLog), Archive: filepath.Join(dir, layout.ClusterLogDir), Stderr: !c.Quiet && e.Daemon == nil,
	})
}
