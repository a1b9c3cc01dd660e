package node

import (
	"context"
	"errors"
	"os"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/functions/managerapi"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/unixsock"
)

// managerFunctions builds the API functions about this node itself.
func (n *Node) managerFunctions() *managerapi.API {
	cfg := managerapi.Config{
		Dir: n.cfg.Home, Home: n.home, Release: n.releases.presented, Stored: n.releases.stored,
		Alone: !n.cfg.Cluster.Present || n.cfg.Cluster.Disabled, Embedded: Daemons(n.cfg), Starting: n.starting,
		StandIns: n.standIns, Key: n.cfg.Cluster.Key, HideKey: !n.cfg.Testudo.Local.ShowKey, Check: n.checkConf, Section: n.ownSection,
		UID: atomicfile.Keep, GID: atomicfile.Keep, Log: n.log, Metrics: n.metrics,
	}
	if uid, gid, ok := home.Identity(); ok && os.Geteuid() == 0 {
		cfg.UID, cfg.GID = uid, gid
	}
	n.api.manager = managerapi.New(cfg)
	return n.api.manager
}

// addExecSocket serves the socket of wazuh-execd if that daemon isn't installed,
// because Wazuh's API needs it.
func (n *Node) addExecSocket(o Options) {
	listener, err := n.api.manager.ListenAsExecutor(o.UID, o.GID)
	if err != nil && !errors.Is(err, unixsock.ErrInUse) {
		n.log.Warn("Can't serve the socket of wazuh-execd; the installed API can't show logs or check configurations", "error", err)
	}
	if listener == nil {
		return
	}
	n.api.execSocket = listener
	server := unixsock.NewServer(unixsock.LengthPrefix(), unixsock.Limits{Descriptors: n.budget, Metrics: n.metrics}, n.log)
	n.group.Add("socket of wazuh-execd", func(ctx context.Context) error {
		return server.Serve(ctx, listener, n.api.manager.AnswerAsExecutor)
	})
}

// readiness returns the daemons whose state the distributed API checks before it runs a
// function.
func (n *Node) readiness() dapi.Readiness {
	daemons := managerapi.Daemons{Dir: n.cfg.Home, Embedded: Daemons(n.cfg), StandIns: n.standIns}
	embedded := daemons.Embedded
	if n.cfg.Runs(config.UpgradeService) { // the API needs wazuh-modulesd for nothing else
		embedded = append(Daemons(n.cfg), home.ModulesDaemon)
	}
	return dapi.Readiness{Daemons: daemons, Installed: daemons.Installed, Embedded: embedded, Release: n.releases.presented}
}
