package node

import (
	"context"
	"slices"

	"testudo/internal/api/functions/managerapi"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/installation/release"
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
	if cfg.Runs(config.ExecService) {
		daemons = append(daemons, home.ExecDaemon)
	}
	if cfg.ServesAPI() {
		daemons = append(daemons, home.APIDaemon)
	}
	return daemons
}

// homeRelease returns the release that the home's ruleset, integrations and users belong to:
// that of its installation, or else the stored one.
func (n *Node) homeRelease() *release.Current {
	if n.cfg.Installed != (release.Release{}) {
		return n.cfg.HomeRelease()
	}
	return n.releases.stored
}

// provide adds the task of a service that the node runs; see config.Config.Runs. The
// node writes the pid file of the service's daemon, so Wazuh's control script doesn't
// start that daemon and the API shows it as running.
func (n *Node) provide(service config.Service, run func(ctx context.Context) error) {
	n.provided = append(n.provided, service.Daemon())
	n.group.Add(service.Setting(), run)
}

// daemonsWithPIDFile returns the daemons for which the node writes pid files. A pid
// file keeps Wazuh's control script from starting the original daemon. So
// wazuh-monitord gets none if the daily work on logs is left to it.
func (n *Node) daemonsWithPIDFile() []string {
	daemons := slices.DeleteFunc(Daemons(n.cfg), func(d string) bool {
		return d == home.MonitorDaemon && !n.cfg.Runs(config.MonitorService)
	})
	for _, daemon := range slices.Concat(n.provided, n.standIns) {
		if !slices.Contains(daemons, daemon) {
			daemons = append(daemons, daemon)
		}
	}
	return daemons
}

// missingDaemons returns the daemons that Wazuh's API expects to be running but that
// aren't installed. The node writes pid files for them, so that the API works. It must
// not do that for an installed daemon, because Wazuh's control script would then not
// start that daemon.
func (n *Node) missingDaemons() []string {
	if !n.cfg.AgentDBEmbedded() {
		return nil
	}
	demanded := []string{home.ModulesDaemon}
	if !n.cfg.Runs(config.ExecService) {
		demanded = append(demanded, home.ExecDaemon)
	}
	if !n.cfg.ListenerEmbedded() && n.cfg.Testudo.Services.Listener != config.External {
		demanded = append(demanded, home.ListenerDaemon) // no listener runs, because ossec.conf has no <remote> section
	}
	return slices.DeleteFunc(demanded, managerapi.Daemons{Dir: n.cfg.Home}.Installed)
}

// starting reports whether the node's own service that replaces the given Wazuh daemon
// isn't ready yet, for example because the ruleset is broken.
func (n *Node) starting(daemon string) bool {
	return daemon == home.ListenerDaemon && !n.listen.ready() || daemon == home.AnalysisDaemon && !n.analysis.ready() ||
		daemon == home.APIDaemon && !n.http.serving()
}
