package node

import (
	"os"

	"testudo/internal/api/dapi"
	"testudo/internal/api/managerapi"
	"testudo/internal/installation/home"
	"testudo/internal/platform/atomicfile"
)

// managerFunctions makes the functions about this node.
func (n *Node) managerFunctions() *managerapi.API {
	cfg := managerapi.Config{
		Dir: n.cfg.Home, Home: n.home, Version: n.cfg.Testudo.Version,
		Alone: !n.cfg.Cluster.Present || n.cfg.Cluster.Disabled, Embedded: Daemons(n.cfg), Starting: n.starting,
		StandIns: n.standIns,
		UID:      atomicfile.Keep, GID: atomicfile.Keep,
	}
	if uid, gid, ok := home.Identity(); ok && os.Geteuid() == 0 {
		cfg.UID, cfg.GID = uid, gid
	}
	return managerapi.New(cfg)
}

// readiness says which daemons functions may rely on.
func (n *Node) readiness() dapi.Readiness {
	daemons := managerapi.Daemons{Dir: n.cfg.Home, Embedded: Daemons(n.cfg), StandIns: n.standIns}
	return dapi.Readiness{Daemons: daemons, Installed: daemons.Installed, Embedded: daemons.Embedded}
}
