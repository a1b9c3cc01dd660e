package node

import (
	"cmp"
	"context"
	"os"

	"testudo/internal/installation/certificate"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
)

// Check returns what would keep a node with a valid configuration from starting, or
// from its work. It changes nothing. "node -t", doctor and the API's validation all ask it.
//
// Root checks with the rights of the account that the node would become, unless
// stayRoot is set. Ports and sockets of a node that runs in the home are fine.
func Check(ctx context.Context, cfg *config.Config, stayRoot bool) []config.Problem {
	own := *cfg // which services are external is the node's to decide
	c := newStartCheck(&own)
	if cfg.Cluster.Disabled {
		c.add(config.SeverityError, "cluster.disabled", "", "the cluster is disabled, so no node starts; "+EnableHint(cfg))
		return c.problems
	}
	if !c.running {
		for _, service := range leftToOthers(ctx, c.cfg) {
			*service.who = config.External
			c.add(config.SeverityWarning, service.setting, config.SettingsPath, service.text)
		}
	}
	asNode := func() {
		c.synchronisedDirectories()
		c.files()
		c.sockets()
		c.enrolment()
		c.ruleset()
		c.otherFiles()
		c.agentFiles()
		if !c.running {
			c.ports(ctx)
		}
	}
	uid, gid, hasAccount := home.Identity()
	if c.dropsRoot = hasAccount && os.Geteuid() == 0 && !stayRoot; !c.dropsRoot {
		asNode()
	} else if err := runAs(uid, gid, asNode); err != nil {
		c.add(config.SeverityError, "", "", "can't become user "+home.Account+": "+err.Error())
	}
	if c.running {
		c.ports(ctx) // the account may not see which ports its node has
	}
	c.database(ctx) // the file may be root's until the start hands it over
	return c.problems
}

// EnableHint says how to enable a disabled cluster.
func EnableHint(cfg *config.Config) string {
	if !cfg.Cluster.Present {
		return "the file has no section <cluster>: add one"
	}
	return "set <disabled>no</disabled> in its section <cluster>"
}

// checkConf returns the problems that the next start would have with this ossec.conf.
func (n *Node) checkConf(ctx context.Context, text []byte) []config.Problem {
	options := loadOptions(n.cfg)
	options.ConfFile, options.ConfText = "", text
	cfg, problems := config.Load(options)
	// An installation's start script leaves the daemon of a disabled cluster out.
	if config.HasErrors(problems) || cfg.Cluster.Disabled && home.StartedAs(cfg.Home) == home.Daemon {
		return problems
	}
	return append(problems, Check(ctx, cfg, true)...)
}

// startCheck collects what would keep a part of the node from starting.
type startCheck struct {
	cfg       *config.Config
	running   bool // a node runs in the home
	pid       int  // of that node; 0 if unknown
	dropsRoot bool // the node would start as root and become the account

	unwritable []string // reported paths
	problems   []config.Problem
}

func newStartCheck(cfg *config.Config) *startCheck {
	c := &startCheck{cfg: cfg}
	c.pid, c.running = home.LockHolder(cfg.Home)
	return c
}

// add reports a problem at the line of a setting. If no line sets it, the problem is
// that of file, or else of ossec.conf.
func (c *startCheck) add(severity config.Severity, setting, file, text string) {
	p := config.Problem{Severity: severity, Path: setting, Text: text}
	if p.File, p.Line = c.cfg.Source(setting); p.Line == 0 {
		p.File = certificate.Path(c.cfg.Home, cmp.Or(file, c.cfg.ConfFile, config.ConfPath))
	}
	c.problems = append(c.problems, p)
}
