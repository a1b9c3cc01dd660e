package agentsetup

import (
	"net"
	"net/netip"
	"os"
	"strings"

	"testudo/internal/installation/config"
	"testudo/internal/platform/child"
)

// addressVariable names the addresses at which agents reach a node in a container, with commas
// between them.
const addressVariable = "TESTUDO_AGENT_ADDRESS"

// FailoverNote is the warning for Setup.HasOwnAddress in a cluster. The caller adds where to give the addresses.
const FailoverNote = "the agent gets only this node's address, so it can't move to another node if this one fails; " +
	"give a load balancer's address, or those of all nodes with commas,"

func publishedAddresses() []string {
	return strings.Fields(strings.ReplaceAll(os.Getenv(addressVariable), ",", " "))
}

// ownAddress returns an address of this machine at which the node takes agents.
func ownAddress(cfg *config.Config) netip.Addr {
	port := cfg.Remote.Secure
	if port.LocalIP.IsValid() && !port.LocalIP.IsUnspecified() {
		return port.LocalIP
	}
	own, _ := net.InterfaceAddrs() // an error leads to loopback, of which addressNotes warns
	return firstGlobal(own, port.IPv6)
}

// firstGlobal returns the first global IPv4 address, else the first IPv6 one, else loopback.
func firstGlobal(own []net.Addr, allowIPv6 bool) netip.Addr {
	best := netip.AddrFrom4([4]byte{127, 0, 0, 1})
	for _, a := range own {
		prefix, _ := netip.ParsePrefix(a.String())
		switch address := prefix.Addr(); {
		case !address.IsGlobalUnicast():
		case address.Is4():
			return address
		case allowIPv6 && best.IsLoopback():
			best = address
		}
	}
	return best
}

// addressNotes returns a warning if agents on other machines probably can't reach ownAddress.
func addressNotes(address netip.Addr) []string {
	switch {
	case address.IsLoopback():
		return []string{"only an agent on this machine can reach " + address.String() + "; for others, give an address"}
	case os.Getenv("KUBERNETES_SERVICE_HOST") != "":
		return []string{address.String() + " is this pod's address, which is internal and changes; " +
			"give the address of the agents' service, or set agentService.address in the chart"}
	case child.IsInContainer():
		return []string{address.String() + " is this container's address, which is usually internal and changes; " +
			"give the address of its host or load balancer, or set " + addressVariable + " for the container"}
	}
	return nil
}
