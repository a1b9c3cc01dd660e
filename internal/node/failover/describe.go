package failover

import (
	"net"
	"slices"
	"strconv"
	"strings"

	"testudo/internal/cluster/election/replica"
	"testudo/internal/cluster/exchange/health"
	"testudo/internal/installation/config"
	"testudo/internal/platform/status"
)

// Election implements health.Elector.
func (r Report) Election() *health.Election { return health.DescribeElection(r.Replica) }

// readiness implements replica.Config.Readiness.
func (c *Controller) readiness() (notReady string) {
	if !c.running.Load() {
		return "it is starting"
	}
	for _, raised := range c.cfg.Health.All() {
		if raised.Severity == status.Critical || raised.Name == storesFailing.Name {
			return strings.TrimSuffix(raised.Detail, ".")
		}
	}
	return c.cfg.NotReady()
}

// HasReadyPeer reports whether another master-eligible node was reachable and could raise alerts when this
// node last heard from it. A node that follows a master hears only from that master.
func (c *Controller) HasReadyPeer() bool {
	own := c.Replica()
	if own == nil {
		return false
	}
	return slices.ContainsFunc(own.Status().Members, func(m replica.Member) bool {
		return m.Name != c.name() && !m.Witness && m.Reachable && m.Ailment.Name == ""
	})
}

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
