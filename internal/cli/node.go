package cli

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/installation/identity"
	"testudo/internal/node/mounted"
	"testudo/internal/node/preflight"
	"testudo/internal/ops/backup"
)

// nodeCmd implements "testudo node".
type nodeCmd struct {
	homeFlag
	Conf    string `short:"c" placeholder:"FILE" help:"Read this file instead of etc/ossec.conf."`
	Test    bool   `short:"t" help:"Check the configuration, list all problems and exit. The exit code is 1 if the node can't start."`
	Verbose bool   `short:"v" help:"With -t: print each setting and the line that sets it."`
	JSON    bool   `name:"json" help:"With -t: write JSON."`
	Debug   int    `short:"d" type:"counter" help:"Log more; -dd even more. The option wazuh_clusterd.debug takes precedence."`
	Daemon  bool   `help:"Run in the background. The command returns once the node accepts events, has logged why it can't, or has failed to start."`
	Root    bool   `short:"r" help:"Stay root. By default a node started as root switches to the user wazuh, if it exists."`
	Quiet   bool   `short:"q" help:"Don't copy the log to standard error."`
	peerFlags
}

// Validate rejects conflicting flags.
func (c *nodeCmd) Validate() error {
	switch {
	case (c.Verbose || c.JSON) && !c.Test:
		return errors.New("-v and --json require -t")
	case c.Daemon && c.Test:
		return errors.New("-t and --daemon can't be used together")
	case len(c.Peers) > 0 && (c.Daemon || c.Test || c.Conf != ""):
		return errors.New("--peers can't be used with -t, -c or --daemon")
	}
	return c.checkPeers()
}

// Run runs the node until a signal ends it.
func (c *nodeCmd) Run(e *env) error {
	dir, _ := home.Locate(c.Home)
	if err := backup.CheckFinished(dir); err != nil {
		return err
	} else if c.Conf == "" && isWitness(dir) {
		return c.runWitness(e, dir)
	}
	dirs, standing, err := c.prepare(e)
	if err != nil {
		return err
	}
	if dir, err = c.locate(c.Conf); err != nil {
		return err
	}
	conf, err := absolutePath(c.Conf)
	if err != nil {
		return err
	}
	if c.Daemon && e.daemon == nil {
		return e.becomeDaemon()
	}
	warnings, err := recoverHome(config.LoadOptions{Home: dir}, !c.Test && conf == "")
	if err != nil {
		return err
	}
	cfg, problems := config.Load(config.LoadOptions{Home: dir, ConfFile: conf})
	cfg, problems = preflight.ReadAgain(e.ctx, cfg, problems)
	if c.Test {
		return e.check(cfg, append(warnings, startProblems(e.ctx, cfg, problems, c.Root)...), c.Verbose, c.JSON)
	}
	r := &runner{env: e, cfg: cfg, problems: slices.Concat(warnings, problems), debug: c.Debug, stayRoot: c.Root, mounted: dirs, standing: standing}
	r.stderr = !c.Quiet && e.daemon == nil
	switch {
	case config.HasErrors(problems):
		return r.refuse()
	case cfg.Cluster.Disabled:
		return fmt.Errorf("the cluster is disabled in %s; %s", confName(dir, conf), preflight.EnableHint(cfg))
	}
	return r.run()
}

// prepare returns the mounted directories. With --peers, it also creates a missing home.
func (c *nodeCmd) prepare(e *env) (dirs mounted.Dirs, standing []*identity.Standing, err error) {
	if dirs.Settings, err = absolutePath(c.Settings); err == nil {
		dirs.Secrets, err = absolutePath(c.Secrets)
	}
	dir, _ := home.Locate(c.Home)
	if err == nil && len(c.Peers) > 0 {
		standing, err = c.prepareHome(e, dir, dirs)
	}
	return dirs, standing, err
}

// startProblems returns the configuration problems plus anything else that would
// prevent the node from starting. It skips the extra checks if the configuration has
// errors.
func startProblems(ctx context.Context, cfg *config.Config, problems []config.Problem, stayRoot bool) []config.Problem {
	if config.HasErrors(problems) {
		return problems
	}
	return slices.Concat(problems, preflight.Check(ctx, cfg, stayRoot))
}

func confName(dir, conf string) string {
	if conf != "" {
		return conf
	}
	return filepath.Join(dir, config.ConfPath)
}

// absolutePath is filepath.Abs, except that an empty path stays empty.
func absolutePath(path string) (string, error) {
	if path == "" {
		return "", nil
	}
	full, err := filepath.Abs(path)
	if err != nil {
		return "", fmt.Errorf("path of %s: %w", path, err)
	}
	return full, nil
}
