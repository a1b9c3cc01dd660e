package node

import (
	"slices"

	"testudo/internal/api/managerapi"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
)

// Daemons returns the daemons of an installation whose work a node does with this
// configuration, home.Daemon first.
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

// daemonsWithPIDFile returns the daemons that the control script is to leave alone. An
// installed wazuh-monitord isn't one: it also compresses old logs, and the node doesn't.
func (n *Node) daemonsWithPIDFile() []string {
	installed := managerapi.Daemons{Dir: n.cfg.Home}.Installed
	daemons := slices.DeleteFunc(Daemons(n.cfg), func(d string) bool { return d == home.MonitorDaemon && installed(d) })
	return append(daemons, n.standIns...)
}

// missingDaemons returns the daemons that the original's API demands and the home doesn't
// have. The node writes their pid files, so that the API works. An installed daemon gets
// none: the control script would not start it.
func (n *Node) missingDaemons() []string {
	if !n.cfg.AgentDBEmbedded() {
		return nil
	}
	demanded := []string{home.ExecDaemon, home.ModulesDaemon}
	if !n.cfg.ListenerEmbedded() && n.cfg.Testudo.Services.Listener != config.External {
		demanded = append(demanded, home.ListenerDaemon) // ossec.conf has no <remote>
	}
	return slices.DeleteFunc(demanded, managerapi.Daemons{Dir: n.cfg.Home}.Installed)
}

// starting returns whether this process does the work of a daemon, but not yet: the
// ruleset may be broken.
func (n *Node) starting(daemon string) bool {
	return daemon == home.ListenerDaemon && !n.line.ready() || daemon == home.AnalysisDaemon && !n.analysis.ready()
}
