package node

import (
	"context"
	"net"
	"path/filepath"

	"testudo/internal/agents/remote"
	"testudo/internal/installation/config"
)

// leftService is a service that a running daemon of the installation does.
type leftService struct {
	setting string
	who     *string // the setting's value
	text    string  // what the operator should know
}

// leftToOthers returns the services of events and agents that daemons of the
// installation do already, unless the configuration says whose work they are. No node
// runs in the home.
func leftToOthers(ctx context.Context, cfg *config.Config) (left []leftService) {
	services := &cfg.Testudo.Services
	for _, service := range []struct {
		setting         string
		who             *string
		network, socket string
		daemon          string
	}{
		{"services.analysis", &services.Analysis, "unixgram", eventQueue, "wazuh-analysisd"},
		{"services.listener", &services.Listener, "unix", remote.CommandSocket, "wazuh-remoted"},
	} {
		if *service.who == config.External || !cfg.IsBuiltIn(service.setting) {
			continue
		}
		if !serves(ctx, service.network, filepath.Join(cfg.Home, service.socket)) {
			continue
		}
		left = append(left, leftService{service.setting, service.who, "Another program, such as the " + service.daemon +
			" of this installation, serves " + service.socket + ". This node leaves that work to it. To confirm, set " +
			service.setting + " to external in " + config.SettingsPath +
			"; to have the node do it, end the program and start the node again."})
	}
	return left
}

// leaveToOthers leaves agents and the analysis of events to daemons that do this work
// already. A node that did only cluster work before an upgrade goes on like that.
func (n *Node) leaveToOthers(ctx context.Context) {
	for _, service := range leftToOthers(ctx, n.cfg) {
		*service.who = config.External
		n.log.Warn(service.text)
	}
}

// ReadAgain reads the configuration again if it has errors and running daemons of the
// installation do some of the work: what is wrong in their sections is no error of this
// node. Otherwise it returns what it was given.
func ReadAgain(ctx context.Context, cfg *config.Config, problems []config.Problem) (*config.Config, []config.Problem) {
	if !config.HasErrors(problems) {
		return cfg, problems
	}
	c := newStartCheck(cfg)
	if c.running {
		return cfg, problems
	}
	left := leftToOthers(ctx, cfg)
	if len(left) == 0 {
		return cfg, problems
	}
	for _, service := range left {
		*service.who = config.External
		c.add(config.SeverityWarning, service.setting, config.SettingsPath, service.text)
	}
	cfg, problems = config.Load(loadOptions(cfg))
	return cfg, append(problems, c.problems...)
}

// loadOptions returns the options that read the files of cfg again, for the services
// that this node has now.
func loadOptions(cfg *config.Config) config.LoadOptions {
	services := &cfg.Testudo.Services
	return config.LoadOptions{
		Home: cfg.Home, ConfFile: cfg.ConfFile,
		AgentDB: services.AgentDB, Enrolment: services.Enrolment, Listener: services.Listener, Analysis: services.Analysis,
	}
}

// serves tells whether a program serves the socket at path. It sends nothing.
func serves(ctx context.Context, network, path string) bool {
	var d net.Dialer
	conn, err := d.DialContext(ctx, network, path)
	if err != nil {
		return false
	}
	_ = conn.Close() // nothing was sent
	return true
}
