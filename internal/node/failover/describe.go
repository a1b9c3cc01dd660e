package failover

import (
	"net"
	"strconv"

	"testudo/internal/cluster/exchange/why"
	"testudo/internal/installation/config"
)

// Election implements why.Elector.
func (r Report) Election() *why.Election { return why.DescribeElection(r.Replica) }

// ListenAddress returns the address on which a node listens as a master or as a
// master-eligible node: bind_addr, and the port of its own address if it has one.
func ListenAddress(cfg *config.Config) string {
	own, listed := cfg.OwnMasterEntry()
	if !listed {
		own.Address, _ = savedAddress(cfg) // most nodes have no such file
	}
	if address, err := bindAddress(cfg.Cluster.BindAddr, own.Address); err == nil {
		return address
	}
	return net.JoinHostPort(cfg.Cluster.BindAddr, strconv.Itoa(cfg.Cluster.Port))
}
