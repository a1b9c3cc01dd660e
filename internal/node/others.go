package node

import (
	"context"
	"net"
	"path/filepath"

	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
)

// leftService is a service that this node doesn't run, because a running Wazuh daemon
// already provides it.
type leftService struct {
	setting string
	value   *string // points to the setting in the node's configuration
	text    string  // the warning for the operator
}

// leftToOthers checks whether running Wazuh daemons already provide the listener or the
// analysis service, and returns the services that they do provide. It skips a service
// whose setting is given explicitly in a configuration file. The caller must make sure
// that no Testudo node is running in cfg.Home.
func leftToOthers(ctx context.Context, cfg *config.Config) (left []leftService) {
	services := &cfg.Testudo.Services
	for _, service := range []struct {
		setting         string
		value           *string
		network, socket string
		daemon          string
	}{
		{"services.analysis", &services.Analysis, "unixgram", layout.EventSocket, "wazuh-analysisd"},
		{"services.listener", &services.Listener, "unix", layout.ListenerSocket, "wazuh-remoted"},
	} {
		if *service.value == config.External || !cfg.IsBuiltIn(service.setting) {
			continue
		}
		if !serves(ctx, service.network, filepath.Join(cfg.Home, service.socket)) {
			continue
		}
		left = append(left, leftService{service.setting, service.value, "Another program, such as the " + service.daemon +
			" of this installation, serves " + service.socket + ". This node leaves that work to it. To confirm, set " +
			service.setting + " to external in " + layout.Settings +
			"; to have the node do it, stop the program and restart the node."})
	}
	return left
}

// leaveToOthers sets the listener and the analysis service to "external" if Wazuh
// daemons already provide them. This keeps a node that has been running alongside those
// daemons from taking over their work after an upgrade.
func (n *Node) leaveToOthers(ctx context.Context) {
	for _, service := range leftToOthers(ctx, n.cfg) {
		*service.value = config.External
		n.log.Warn(service.text)
	}
}

// ReadAgain gives a configuration with errors a second chance. If running Wazuh daemons
// provide some of the services, it marks those services as external and reloads the
// configuration. The reload skips their sections, whose errors don't concern this node.
// In all other cases ReadAgain returns its arguments unchanged.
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
		*service.value = config.External
		c.add(config.SeverityWarning, service.setting, layout.Settings, service.text)
	}
	cfg, problems = config.Load(loadOptions(cfg))
	return cfg, append(problems, c.problems...)
}

// loadOptions returns options that reload the files of cfg and keep its choice of
// embedded and external services.
func loadOptions(cfg *config.Config) config.LoadOptions {
	services := &cfg.Testudo.Services
	return config.LoadOptions{
		Home: cfg.Home, ConfFile: cfg.ConfFile,
		AgentDB: services.AgentDB, Enrolment: services.Enrolment, Listener: services.Listener, Analysis: services.Analysis,
		AsClusterd: cfg.AsClusterd(),
	}
}

// serves reports whether the socket at path accepts connections. It sends nothing.
func serves(ctx context.Context, network, path string) bool {
	var d net.Dialer
	conn, err := d.DialContext(ctx, network, path)
	if err != nil {
		return false
	}
	_ = conn.Close() // ignore the error: nothing was written
	return true
}
