package node

import (
	"slices"

	"testudo/internal/api/managerapi"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
)

// Daemons returns the Wazuh daemons that a node with this configuration replaces,
// starting with home.Daemon.
func Daemons(cfg *config.Config) []string {
	daemons := []string{home.Daemon}
	if cfg.AgentDBEmbedded() {
		daemons = append(daemons, home.DatabaseDaemon)
	}
	if cfg.EnrolmentEmbedded() {
		daemons = append(daemons, home.EnrolmentDaemon)
	}
	if cfg.ListenerEmbedded() {
		daemons = append(daemons, home.ListenerDaemon)
	}
	if cfg.AnalysisEmbedded() {
		daemons = append(daemons, home.AnalysisDaemon)
		if cfg.AgentDBEmbedded() {
			daemons = append(daemons, home.MonitorDaemon)
		}
	}
	return daemons
}

// daemonsWithPIDFile returns the daemons for which the node writes pid files. A pid
// file keeps Wazuh's control script from starting the original daemon. If
// wazuh-monitord is installed, it gets no pid file: it should still run, because it
// compresses old logs and the node doesn't.
func (n *Node) daemonsWithPIDFile() []string {
	installed := managerapi.Daemons{Dir: n.cfg.Home}.Installed
	daemons := slices.DeleteFunc(Daemons(n.cfg), func(d string) bool { return d == home.MonitorDaemon && installed(d) })
	return append(daemons, n.standIns...)
}

// missingDaemons returns the daemons that Wazuh's API expects to be running but that
// aren't installed. The node writes pid files for them, so that the API works. It must
// not do that for an installed daemon, because Wazuh's control script would then not
// start that daemon.
func (n *Node) missingDaemons() []string {
	if !n.cfg.AgentDBEmbedded() {
		return nil
	}
	demanded := []string{home.ExecDaemon, home.ModulesDaemon}
	if !n.cfg.ListenerEmbedded() && n.cfg.Testudo.Services.Listener != config.External {
		demanded = append(demanded, home.ListenerDaemon) // no listener runs, because ossec.conf has no <remote> section
	}
	return slices.DeleteFunc(demanded, managerapi.Daemons{Dir: n.cfg.Home}.Installed)
}

// starting reports whether the node's own service that replaces the given Wazuh daemon
// isn't ready yet, for example because the ruleset is broken.
func (n *Node) starting(daemon string) bool {
	return daemon == home.ListenerDaemon && !n.listen.ready() || daemon == home.AnalysisDaemon && !n.analysis.ready()
}
