// Package guard decides which addresses must not be blocked
// (docs/reference/active-response.md#protected-addresses). Configured responses, commands through the
// API and blocks by hand all ask it.
//
// Each answer is a clause about the address that a user can read, such as "it is a node of the
// cluster", or "" if nothing speaks against a block.
package guard

import (
	"context"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/analysis/alerts/agentlabels"
	"testudo/internal/analysis/respond/firewall"
	"testudo/internal/analysis/rules/trust"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/layout"
)

const (
	// freshTime is how long the result of Config.Machine is used. It outlasts the pause between two
	// calls of Renew.
	freshTime = firewall.GuardLifetime + time.Second
	// usableTime replaces freshTime while a renewal is under way, which can take seconds.
	usableTime = time.Minute
)

// Config tells a Guard about its node. The functions may be nil.
type Config struct {
	Home      string
	WhiteList func() []string // the present entries of <white_list>
	// Machine finds the addresses of nodes, trusted proxies and name servers. Calls don't overlap.
	Machine func(context.Context) firewall.Guard

	Database agentlabels.Database
	// ConnectsFrom returns the source of an agent's connection to this node, or the zero address.
	ConnectsFrom func(agent.ID) netip.Addr
	// Interfaces reads the addresses in an agent's inventory on this node.
	Interfaces func(context.Context, agent.ID) ([]string, error)
}

// Guard knows the protected addresses. It is safe for concurrent use.
type Guard struct {
	c       Config
	trusted *trust.File

	whiteList atomic.Pointer[compiledWhiteList]

	renewing sync.Mutex // held while Config.Machine runs
	machine  atomic.Pointer[machine]

	interfaces interfaceCache
}

// machine is a result of Config.Machine.
type machine struct {
	why  firewall.Guard
	read time.Time
}

func (m *machine) isYoungerThan(age time.Duration) bool { return m != nil && time.Since(m.read) < age }

// New returns the Guard of a node.
func New(c Config) *Guard { return &Guard{c: c, trusted: trust.NewFile(c.Home)} }

// byTrust protects an address or host name that is on the list of trusted addresses, in <white_list>, or
// a loopback address.
func (g *Guard) byTrust(source string) firewall.Protection {
	address, isAddress := ParseAddress(source)
	switch {
	case address.IsLoopback():
		return firewall.Protection{Reason: "it is a loopback address"}
	case g.currentWhiteList().Contains(source):
		return firewall.Protection{Reason: "it is in <white_list>"}
	case !isAddress:
		return firewall.Protection{}
	}
	list, _ := g.trusted.List() // the node reports the error
	return ByList(list, address)
}

// ByList protects the addresses on a list from trust.File.List. Without a list, any address may be trusted.
func ByList(list *trust.List, address netip.Addr) firewall.Protection {
	entry, isTrusted := list.Find(address)
	switch {
	case list == nil:
		return firewall.Protection{Reason: "it may be a trusted address, because " + layout.TrustedList + " can't be read", IsDoubt: true}
	case !isTrusted:
		return firewall.Protection{}
	case entry.Network.IsSingleIP():
		return firewall.Protection{Reason: "it is a trusted address"}
	}
	return firewall.Protection{Reason: "it is in the trusted network " + entry.Address()}
}

// WhyProtected returns a reason if no machine may begin to block an address or host name: because it is trusted,
// because it is a node, a trusted proxy or a name server, or because that is unknown. The first call after a
// pause can take seconds if the master or a name server doesn't answer.
func (g *Guard) WhyProtected(ctx context.Context, source string) string {
	return g.protection(ctx, source).Reason
}

// WhyLift is like WhyProtected, for an existing block. It returns "" unless the address is known to be protected.
func (g *Guard) WhyLift(ctx context.Context, source string) string {
	if p := g.protection(ctx, source); p.IsCertain() {
		return p.Reason
	}
	return ""
}

// WhyNeeded is like WhyProtected, but only for nodes, trusted proxies and name servers.
func (g *Guard) WhyNeeded(ctx context.Context, source string) string {
	return g.byMachine(ctx, source).Reason
}

func (g *Guard) protection(ctx context.Context, source string) firewall.Protection {
	p := g.byTrust(source)
	if p.IsCertain() {
		return p
	}
	return p.Or(g.byMachine(ctx, source))
}

func (g *Guard) byMachine(ctx context.Context, source string) firewall.Protection {
	address, isAddress := ParseAddress(source)
	if !isAddress || g.c.Machine == nil {
		return firewall.Protection{}
	}
	return g.currentMachine(ctx).why(address)
}

func (g *Guard) currentMachine(ctx context.Context) *machine {
	m := g.machine.Load()
	if m.isYoungerThan(freshTime) {
		return m
	}
	if !g.renewing.TryLock() {
		if m.isYoungerThan(usableTime) {
			return m
		}
		g.renewing.Lock()
	}
	defer g.renewing.Unlock()
	if !g.machine.Load().isYoungerThan(freshTime) {
		g.renewLocked(ctx)
	}
	return g.machine.Load()
}

// Renew finds the addresses of nodes now, so that WhyProtected needn't for the next seconds.
func (g *Guard) Renew(ctx context.Context) {
	if g.c.Machine == nil {
		return
	}
	g.renewing.Lock()
	defer g.renewing.Unlock()
	g.renewLocked(ctx)
}

func (g *Guard) renewLocked(ctx context.Context) {
	why := g.c.Machine(ctx)
	g.machine.Store(&machine{why: why, read: time.Now()})
}
