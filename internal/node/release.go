package node

import "testudo/internal/installation/release"

// releases holds the releases that the node's parts follow. Both can rise while it runs.
type releases struct {
	presented *release.Current // to other nodes, agents and clients
	stored    *release.Current // decides the formats of the home's databases and sockets
}

func (n *Node) chooseReleases() error {
	r, err := release.Parse(n.cfg.Testudo.Version)
	stored := r
	if installed, ok := release.Installed(n.cfg.Home); ok {
		stored = release.Min(r, installed)
	}
	n.releases = releases{release.NewCurrent(r), release.NewCurrent(stored)}
	return err
}
