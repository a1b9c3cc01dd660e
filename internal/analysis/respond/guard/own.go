package guard

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"testudo/internal/analysis/alerts/agentlabels"
	"testudo/internal/analysis/respond/firewall"
	"testudo/internal/installation/agent"
)

// This file keeps agents from blocking their own addresses.

const (
	// AgentColumns selects the fields of Agent from the table of agents. It truncates them, because an
	// agent can report a text of any length.
	AgentColumns = "id, substr(ip, 1, 50) AS ip, substr(register_ip, 1, 50) AS register_ip"
	// pageSize is the number of agents in one reply of the database, which is limited to 64 KiB.
	pageSize = 80

	// inventoryTime is how long one OwnCheck may spend on reading inventories. It then uses only
	// those that it or earlier checks have read.
	inventoryTime = time.Second
	// inventoryLifetime is how long interfaces are cached if no change is announced.
	inventoryLifetime = 10 * time.Minute
	// maxCached is the number of agents at which the cache is emptied.
	maxCached = 1 << 17
)

// Agent holds the addresses in an agent's row of the database.
type Agent struct {
	ID         int
	Reported   string `json:"ip"`          // from its keep-alives
	Registered string `json:"register_ip"` // an address, a network or "any"
}

// Owners returns a reason for each agent among ids that has one of the sources as its own address. Any
// node knows the addresses that agents report and are registered with. Only an agent's own node knows
// its connection and its interfaces.
func (g *Guard) Owners(ctx context.Context, ids []agent.ID, sources ...string) (map[agent.ID]string, error) {
	check := g.OwnCheck(sources...)
	owners := map[agent.ID]string{}
	if len(check.addresses) == 0 {
		return owners, nil
	}
	for page := range slices.Chunk(ids, pageSize) {
		numbers := make([]string, len(page))
		for i, id := range page {
			numbers[i] = strconv.Itoa(int(id))
		}
		request := "global sql SELECT " + AgentColumns + " FROM agent WHERE id IN (" + strings.Join(numbers, ",") + ")"
		rows, _, err := agentlabels.Rows[Agent](ctx, g.c.Database, request)
		if err != nil {
			return nil, fmt.Errorf("look up the addresses of agents: %w", err)
		}
		for _, row := range rows {
			if reason := check.Why(ctx, row); reason != "" {
				owners[agent.ID(row.ID)] = reason
			}
		}
	}
	return owners, nil
}

// OwnCheck compares the addresses of one block with those of agents. It is for one goroutine.
type OwnCheck struct {
	guard     *Guard // may be nil
	addresses []netip.Addr
	spent     time.Duration // on reading inventories
}

// OwnCheck is like Owners, for a caller that has the agents' rows. With a nil Guard, only the rows count.
func (g *Guard) OwnCheck(sources ...string) *OwnCheck {
	check := &OwnCheck{guard: g}
	for _, source := range sources {
		if address, ok := ParseAddress(source); ok {
			check.addresses = append(check.addresses, address)
		}
	}
	return check
}

// Why returns a reason if the agent would block its own address.
func (c *OwnCheck) Why(ctx context.Context, a Agent) string {
	id := agent.ID(a.ID)
	switch {
	case len(c.addresses) == 0:
		return ""
	case c.has(parseOwn(a.Reported)):
		return "it is the agent's own address"
	case c.has(parseOwn(a.Registered)):
		return "the agent is registered with this address"
	case c.guard == nil:
		return ""
	case c.guard.c.ConnectsFrom != nil && c.has(firewall.Plain(c.guard.c.ConnectsFrom(id))):
		return "the agent connects from this address"
	case slices.ContainsFunc(c.interfacesOf(ctx, id), c.has):
		return "it is the address of one of the agent's interfaces"
	}
	return ""
}

func (c *OwnCheck) has(address netip.Addr) bool { return slices.Contains(c.addresses, address) }

// parseOwn returns the zero address unless text is one address, or a network of one.
func parseOwn(text string) netip.Addr {
	if network, err := netip.ParsePrefix(text); err == nil && network.IsSingleIP() {
		return firewall.Plain(network.Addr())
	}
	address, _ := netip.ParseAddr(text)
	return firewall.Plain(address)
}

// interfacesOf returns the addresses in an agent's inventory, as far as they are known in time.
func (c *OwnCheck) interfacesOf(ctx context.Context, id agent.ID) []netip.Addr {
	read, cache := c.guard.c.Interfaces, &c.guard.interfaces
	if read == nil {
		return nil
	}
	cached := cache.get(id)
	if time.Since(cached.read) < inventoryLifetime || c.spent >= inventoryTime {
		return cached.addresses
	}
	ctx, cancel := context.WithTimeout(ctx, inventoryTime)
	defer cancel()
	next := interfaces{read: time.Now(), changes: cached.changes}
	texts, err := read(ctx, id)
	c.spent += time.Since(next.read)
	if err != nil { // the database reports its own failures
		return cached.addresses
	}
	for _, text := range texts {
		next.addresses = append(next.addresses, parseOwn(text))
	}
	cache.put(id, next)
	return next.addresses
}

// ForgetInterfaces makes the next check read an agent's inventory again.
func (g *Guard) ForgetInterfaces(id agent.ID) {
	cache := &g.interfaces
	cache.mu.Lock()
	defer cache.mu.Unlock()
	if cached, ok := cache.agents[id]; ok {
		cache.agents[id] = interfaces{addresses: cached.addresses, changes: cached.changes + 1}
	}
}

// interfaces holds the addresses in one agent's inventory.
type interfaces struct {
	addresses []netip.Addr
	read      time.Time // zero if they must be read again
	changes   uint32    // counts the calls of ForgetInterfaces
}

type interfaceCache struct {
	mu     sync.Mutex
	agents map[agent.ID]interfaces
}

// get returns an agent's entry. It adds a missing one, so that changes are counted from now on.
func (c *interfaceCache) get(id agent.ID) interfaces {
	c.mu.Lock()
	defer c.mu.Unlock()
	cached, ok := c.agents[id]
	if ok {
		return cached
	}
	if c.agents == nil || len(c.agents) >= maxCached {
		c.agents = map[agent.ID]interfaces{}
	}
	c.agents[id] = cached
	return cached
}

// put stores an entry, unless the inventory has changed while it was read.
func (c *interfaceCache) put(id agent.ID, next interfaces) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if cached, ok := c.agents[id]; ok && cached.changes == next.changes {
		c.agents[id] = next
	}
}
