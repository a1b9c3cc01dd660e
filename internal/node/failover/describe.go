package failover

import (
	"net"
	"strconv"

	"testudo/internal/cluster/exchange/why"
	"testudo/internal/installation/config"
)

// Election implements why.Elector.
func (r Report) Election() *why.Election { return why.DescribeElection(r.Replica) }

// ListenAddress returns the address on which a master or a master-eligible node listens.
// The host is bind_addr. The port comes from the node's own address if it has one, and
// otherwise from the cluster's settings.
func ListenAddress(cfg *config.Config) string {
	own, listed := cfg.OwnMasterEntry()
	if !listed {
		own.Address, _ = savedAddress(cfg) // ignore the error: most nodes have no saved address
	}
	if address, err := bindAddress(cfg.Cluster.BindAddr, own.Address); err == nil {
		return address
	}
	return net.JoinHostPort(cfg.Cluster.BindAddr, strconv.Itoa(cfg.Cluster.Port))
}
