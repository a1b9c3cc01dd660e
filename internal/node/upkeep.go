package node

import (
	"fmt"
	"os"

	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/upkeep"
	"testudo/internal/platform/status"
	"testudo/internal/platform/unixsock"
)

// addUpkeep writes the pid files and adds the task that restores deleted pid files,
// sockets and directories. The task is added last, so that it stops before the sockets
// close.
func (n *Node) addUpkeep(o Options) error {
	n.pidFiles = n.daemonsWithPIDFile()
	keeper := upkeep.New(upkeep.Config{
		Home: n.home, Lock: o.Lock, Daemons: n.pidFiles, Sockets: n.sockets,
		StepAside: n.cfg.Testudo.Services.SocketTaken == config.StepAside, Log: n.log, Health: n.board,
	})
	n.group.Add("upkeep", keeper.Run)
	return home.WritePIDs(n.home, os.Getpid(), n.pidFiles...)
}

// sockets returns the local sockets that this node serves.
func (n *Node) sockets() (all []upkeep.Socket) {
	add := func(service, daemon string, sockets ...unixsock.Named) {
		for _, socket := range sockets {
			all = append(all, upkeep.Socket{Named: socket, Service: service, Daemon: daemon})
		}
	}
	add("", home.Daemon, n.api.listener)
	if n.api.execSocket != nil {
		add("", home.ExecDaemon, n.api.execSocket)
	}
	if n.execd.socket != nil {
		add(config.ExecService.Setting(), home.ExecDaemon, n.execd.socket)
	}
	if n.agents.listener != nil {
		add("services.agentdb", home.DatabaseDaemon, n.agents.listener)
		add("services.agentdb", home.DatabaseDaemon, n.agents.http.Sockets()...)
	}
	if n.enrol.socket != nil {
		add("services.enrolment", home.EnrolmentDaemon, n.enrol.socket.Named())
	}
	if n.listen.server != nil {
		add("services.listener", home.ListenerDaemon, n.listen.server.Sockets()...)
	}
	if n.analysis.service != nil {
		add("services.analysis", home.AnalysisDaemon, n.analysis.service.Sockets()...)
	}
	all = append(all, n.notify.sockets...)
	for i := range all {
		if s, ok := config.ServiceOf(all[i].Daemon); ok && n.givesWay(s) && n.cfg.IsInstalled(s) {
			all[i].Service, all[i].Yields = s.Setting(), true
		}
	}
	return all
}

// stepAside sets a service to "external" if another process has taken it over,
// and raises a warning for each such service.
func (n *Node) stepAside(taken []*upkeep.TakenError) {
	set := &n.cfg.Testudo.Services
	settings := map[string]*string{
		home.DatabaseDaemon: &set.AgentDB, home.EnrolmentDaemon: &set.Enrolment,
		home.ListenerDaemon: &set.Listener, home.AnalysisDaemon: &set.Analysis,
	}
	for s := range set.Choice {
		settings[config.Service(s).Daemon()] = &set.Choice[s]
	}
	for _, t := range taken {
		*settings[t.Daemon] = config.External
		detail := fmt.Sprintf("This node has left the work of %s to another process, because %v.", t.Daemon, t)
		remedy := fmt.Sprintf("Set %s to external in %s, or stop that process. Then restart the node.", t.Service, layout.Settings)
		n.board.Raise("stepped-aside-"+t.Daemon, status.Warning, detail, remedy)
		n.log.Warn(detail + " " + remedy)
	}
}
