package haproxy

import (
	"net/netip"
	"slices"
	"strings"
	"time"

	"testudo/internal/cluster/exchange/balance"
	"testudo/internal/installation/config"
)

// This file makes the helper's decisions. Its functions are pure.

// change lists the servers to remove and then to add. A node with a new address is in both.
type change struct {
	remove []string
	add    []Node
}

// planServers returns the change that gives each node one server. nodes must not contain
// excluded nodes. A server without a node is kept until HAProxy has reported it down for
// set.RemoveAfter minutes, because a new master doesn't know which workers have yet to
// connect.
func planServers(nodes []Node, servers []Server, set *config.HAProxy) (ch change) {
	ch.add = slices.Clone(nodes)
	for _, s := range servers {
		i := slices.IndexFunc(ch.add, func(n Node) bool { return n.Name == s.Name })
		isDown := strings.HasPrefix(s.State, "DOWN") || strings.HasPrefix(s.State, "MAINT")
		switch {
		case i >= 0 && sameHost(ch.add[i].Address, s.Address):
			ch.add = slices.Delete(ch.add, i, i+1)
		case i >= 0, slices.Contains(set.Excluded, s.Name), isDown && s.lasted >= time.Duration(set.RemoveAfter)*time.Minute:
			ch.remove = append(ch.remove, s.Name)
		}
	}
	return ch
}

// removeFormer also removes the servers of former nodes.
func (ch *change) removeFormer(nodes []Node, servers []Server, former map[string]bool) {
	for _, s := range servers {
		hasNode := slices.ContainsFunc(nodes, func(n Node) bool { return n.Name == s.Name })
		if former[s.Name] && !hasNode && !slices.Contains(ch.remove, s.Name) {
			ch.remove = append(ch.remove, s.Name)
		}
	}
}

func sameHost(a, b string) bool {
	a, b = strings.Trim(a, "[]"), strings.Trim(b, "[]")
	x, errX := netip.ParseAddr(a)
	y, errY := netip.ParseAddr(b)
	return strings.EqualFold(a, b) || errX == nil && errY == nil && x.Unmap() == y.Unmap()
}

// hasStray reports whether agents could reach a server whose node isn't in the cluster.
func hasStray(nodes []Node, servers []Server) bool {
	return slices.ContainsFunc(servers, func(s Server) bool {
		return s.takesAgents() && !slices.ContainsFunc(nodes, func(n Node) bool { return n.Name == s.Name })
	})
}

// planMoves returns how many connections must leave each server; see balance.Plan.
func planMoves(servers []Server, tolerance float64) map[string]int {
	var loads []balance.Load
	for _, s := range servers {
		if s.takesAgents() {
			loads = append(loads, balance.Load{Node: s.Name, Agents: s.Connections, Weight: s.weight})
		}
	}
	return balance.Plan(loads, tolerance)
}

// batch is a list of agents to reconnect.
type batch struct {
	server string // the server to which the agents must connect; empty to let HAProxy choose
	spare  string // another server that stays ready meanwhile; may be empty
	agents []string
}

// planMigration returns the batches that move the agents to HAProxy's new process after a
// reload. An agent returns to its node, which has its data, unless that node has too many
// agents or accepts none. Agents that can't return come last, so that HAProxy sends them to
// the emptiest servers. Agents of a node to which HAProxy had no connections are left
// alone.
//
// The master's server (self) is never the only ready server: if the master died, the other
// servers would stay drained. So a spare server stays ready too. The spare has just been
// filled, and so attracts few agents.
func planMigration(before, after []Server, agents map[string][]string, self string, tolerance float64) (batches []batch) {
	after = slices.Clone(after)
	for i, s := range after {
		if slices.ContainsFunc(before, func(old Server) bool { return old.Name == s.Name && old.Connections > 0 }) {
			after[i].Connections = len(agents[s.Name])
		}
	}
	moves := planMoves(after, tolerance)
	var free, masters []string
	for _, old := range before {
		if old.Connections == 0 {
			continue
		}
		own, staying := agents[old.Name], 0
		if slices.ContainsFunc(after, func(s Server) bool { return s.Name == old.Name && s.takesAgents() }) {
			staying = len(own) - moves[old.Name]
		}
		if old.Name == self {
			masters = own[:staying]
		} else if staying > 0 {
			batches = append(batches, batch{server: old.Name, agents: own[:staying]})
		}
		free = append(free, own[staying:]...)
	}
	if len(batches) == 0 {
		free = slices.Concat(masters, free)
	} else if len(masters) > 0 {
		batches = append(batches, batch{self, batches[len(batches)-1].server, masters})
	}
	if len(free) > 0 {
		batches = append(batches, batch{agents: free})
	}
	return batches
}

// hardStopAfter returns how long an old HAProxy process must keep its connections, so that
// a migration can finish first.
func hardStopAfter(agents, nodes int, s *config.HAProxy) time.Duration {
	pause := seconds(s.ChunkPause)
	return pause/time.Duration(s.ChunkSize)*time.Duration(agents) + 2*time.Duration(max(nodes, 1))*max(pause, settleTime)
}

func seconds(n int) time.Duration { return time.Duration(n) * time.Second }
