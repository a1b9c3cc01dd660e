package services

import (
	"context"
	"slices"

	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/installation/selfrepair"
)

// Daemons returns the names of the Wazuh daemons that the node replaces, including any that
// have no work to do. The first is home.Daemon.
func (p Plan) Daemons() []string {
	daemons := []string{home.Daemon}
	add := func(s config.Service, replaced bool) {
		if replaced {
			daemons = append(daemons, s.Daemon())
		}
	}
	for _, s := range config.MainServices() {
		add(s, p.Embeds(s))
	}
	add(config.MonitorService, p.Embeds(config.AnalysisService) && p.Embeds(config.AgentDBService))
	add(config.ExecService, p.Embeds(config.ExecService))
	add(config.APIService, p.Embeds(config.APIService))
	return daemons
}

// Running returns the daemons that the API shows as running because the node does their work.
// Unlike Daemons, it has wazuh-modulesd if the node upgrades agents: Wazuh's dashboard waits
// for that daemon. A pid file would keep wazuh-control from starting it for its other modules.
func (p Plan) Running() []string {
	if p.Embeds(config.UpgradeService) {
		return append(p.Daemons(), home.ModulesDaemon)
	}
	return p.Daemons()
}

// IsExecServed reports whether a process serves the socket for active responses.
func (p Plan) IsExecServed() bool {
	ctx, cancel := context.WithTimeout(context.Background(), ProbeTime)
	defer cancel()
	return IsServed(ctx, p.cfg.Home, config.ExecService)
}

// StandIns returns the daemons that Wazuh's API expects to be running but that aren't
// installed. The node writes pid files for them, so that the API works. It must not do that
// for an installed daemon, because Wazuh's control script would then not start that daemon.
func (p Plan) StandIns() []string { return p.standIns }

func (p Plan) findStandIns() (daemons []string) {
	if !p.Embeds(config.AgentDBService) {
		return nil
	}
	add := func(s config.Service, expected bool) {
		if expected && !p.cfg.IsInstalled(s) {
			daemons = append(daemons, s.Daemon())
		}
	}
	add(config.UpgradeService, true)
	add(config.ExecService, !p.Embeds(config.ExecService))
	add(config.ListenerService, !p.ReceivesEvents()) // stand in for the listener only if ossec.conf has no <remote>, so that none runs
	return daemons
}

// PIDFiles returns the daemons for which the node writes pid files, starting with
// home.Daemon. provided lists the services that have work to do. wazuh-monitord is omitted
// if its service is external, because a pid file would keep Wazuh's control script from
// starting it.
func (p Plan) PIDFiles(provided []config.Service) []string {
	daemons := slices.DeleteFunc(p.Daemons(), func(daemon string) bool {
		return daemon == config.MonitorService.Daemon() && !p.Embeds(config.MonitorService)
	})
	add := func(daemon string) {
		if !slices.Contains(daemons, daemon) {
			daemons = append(daemons, daemon)
		}
	}
	for _, s := range provided {
		add(s.Daemon())
	}
	for _, daemon := range p.StandIns() {
		add(daemon)
	}
	return daemons
}

// givesWay reports whether the node gives up a service when Wazuh's daemon for it starts.
// It never gives up the API: only one process can open the API's port, so the work can't be
// done twice.
func (p Plan) givesWay(s config.Service) bool {
	return p.cfg.Testudo.Services.Choice[s] == config.Auto && p.cfg.Runs(s) && s != config.APIService
}

// MarkYielding sets Yields in the sockets of each service that the node would give up to an
// installed daemon (see givesWay). It returns the modified list.
func (p Plan) MarkYielding(sockets []selfrepair.Socket) []selfrepair.Socket {
	for i := range sockets {
		if s, ok := config.ServiceOf(sockets[i].Daemon); ok && p.givesWay(s) && p.cfg.IsInstalled(s) {
			sockets[i].Service, sockets[i].Yields = s.Setting(), true
		}
	}
	return sockets
}
