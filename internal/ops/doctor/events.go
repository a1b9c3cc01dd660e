package doctor

import (
	"context"
	"path/filepath"
	"strings"

	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/analysis/service"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/node/statusview"
	"testudo/internal/platform/unixsock"
)

// agents checks the port that agents connect to.
func (x *exam) agents(ctx context.Context) {
	secure := x.cfg.Remote.Secure
	switch {
	case x.cfg.Cluster.Disabled:
	case !x.cfg.Runs(config.ListenerService) || x.isImplicitlyExternal(ctx, "services.listener", layout.ListenerSocket):
		x.externalService(ctx, "The listener", "services.listener", layout.ListenerSocket)
	case secure == nil:
		x.fine("Agents don't connect to this node: etc/ossec.conf has no section <remote> for them.")
	case secure.TCP:
		if reason := x.whyTurnsAway(ctx); reason != "" {
			x.warn(seeDetails(x.Node), "The node has closed its agents' port, because %s.", reason).about(thisNode, "drained")
			return
		}
		x.port(ctx, "agents'", secure.Address(), Error,
			"Stop the other program, set another <port> in the section <remote>, or leave agents to it: services.listener: "+
				"external in etc/testudo.yaml.")
	}
}

// whyTurnsAway returns why the running node sends its agents to other nodes, or "".
func (x *exam) whyTurnsAway(ctx context.Context) string {
	if !x.Running || x.stuck {
		return ""
	}
	ctx, cancel := context.WithTimeout(ctx, x.timeout)
	defer cancel()
	s, _ := x.client.Status(ctx) // the "node" check reports a node that doesn't answer
	return s.TurnsAway
}

// analysis checks the ruleset and the analysis service's socket.
func (x *exam) analysis(ctx context.Context) {
	switch {
	case x.cfg.Cluster.Disabled:
		return
	case !x.cfg.Runs(config.AnalysisService) || x.isImplicitlyExternal(ctx, "services.analysis", layout.AnalysisSocket):
		x.externalService(ctx, "The analysis", "services.analysis", layout.AnalysisSocket)
		return
	}
	rules, problems, err := ruleset.Load(x.Home, service.RulesetSettings(&x.cfg.Analysis))
	effect := "no events are analysed after the next start"
	if _, err := ruleset.ReadSaved(x.Home); err == nil {
		effect = "the node keeps its last good one"
	}
	for _, p := range problems {
		text := strings.TrimSuffix(p.Error(), ".")
		if p.Warning {
			x.warn("Check that this is intended.", "The ruleset has a problem: %s.", text)
		} else {
			x.fail("Correct it, on the master if this is a worker.", "The ruleset can't be used, and %s: %s.", effect, text).
				about(thisNode, append(brokenFile(ruleset.HomePath(x.Home, p.File)), "ruleset-broken")...)
		}
	}
	if err != nil {
		if len(problems) == 0 {
			x.fail("Correct it, on the master if this is a worker.",
				"The ruleset can't be used: %v.", err).about(thisNode, "ruleset-broken")
		}
		return
	}
	if set := rules.Sigma; len(set.Rules)+len(set.LeftOut) > 0 {
		x.fine("The ruleset is valid: %d rules and %d Sigma rules; %d more are left out.",
			len(rules.Rules.Rules), len(set.Rules), len(set.LeftOut))
	} else {
		x.fine("The ruleset is valid: %d rules.", len(rules.Rules.Rules))
	}
	if x.cfg.IsBuiltIn("correlation.event_time") {
		x.fine("Rules count lines by their arrival, so late lines can look like an attack; " +
			"to count them by their own time, set correlation.event_time: true in etc/testudo.yaml on the master.")
	}
	if x.answers() {
		if err := x.dial(ctx, "unix", filepath.Join(x.Home, layout.AnalysisSocket)); err != nil {
			x.fail("See logs/cluster.log, then restart the node.",
				"The node is running, but its analysis doesn't answer at %s: %s.", layout.AnalysisSocket, dialReason(err))
		}
	}
}

// isImplicitlyExternal reports whether the node leaves a service to another program
// without being configured to. That happens if no configuration file has the setting
// and another process already serves the socket.
func (x *exam) isImplicitlyExternal(ctx context.Context, setting, socket string) bool {
	if !x.cfg.IsBuiltIn(setting) {
		return false
	}
	peer, err := unixsock.PeerAt(ctx, filepath.Join(x.Home, socket))
	node := x.pid()
	return err == nil && peer.PID != 0 && int(peer.PID) != node && (node > 0 || !x.Running)
}

// externalService checks that the external program of a service answers at its socket.
func (x *exam) externalService(ctx context.Context, what, setting, socket string) {
	if err := x.dial(ctx, "unix", filepath.Join(x.Home, socket)); err != nil {
		x.warn("Start it, or set "+setting+" to embedded in etc/testudo.yaml.",
			"%s is left to another program (%s: external), and no process answers at %s: %s.",
			what, setting, socket, dialReason(err)).
			about(thisNode, statusview.ExternalDown.For(setting).Name)
		return
	}
	x.fine("%s is left to another program, which answers at %s.", what, socket)
}
