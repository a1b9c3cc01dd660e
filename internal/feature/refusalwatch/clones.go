package refusalwatch

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"testudo/internal/agents/link/listener"
	"testudo/internal/installation/agent"
)

// cloneFinder finds the keys that two machines use at two nodes. Two links prove nothing, because an
// agent that has moved may leave a half-open connection. The earlier link must still carry new
// messages. The finder does no I/O and reads no clock.
type cloneFinder struct {
	lastNode map[agent.ID]string   // where each agent has last arrived
	suspects map[agent.ID]*overlap // the agents that may have links at several nodes
}

// overlap follows the links that one agent has at the same time.
type overlap struct {
	began time.Time
	links map[string]*nodeLink // by node
}

// nodeLink is a link at a node.
type nodeLink struct {
	listener.Link
	node string
	// spokeAfter is how long after the overlap began the link last had a new message. It is 0 if there was none.
	spokeAfter time.Duration
}

// nodeOrder is an order for a link's node.
type nodeOrder struct {
	order
	link nodeLink
}

func newCloneFinder() *cloneFinder {
	return &cloneFinder{lastNode: map[agent.ID]string{}, suspects: map[agent.ID]*overlap{}}
}

// arrive notes that an agent has a link at a node. It reports whether that makes a new suspect.
func (f *cloneFinder) arrive(id agent.ID, node string) (isNew bool) {
	last := f.lastNode[id]
	f.lastNode[id] = node
	if f.suspects[id] != nil || last == "" || last == node {
		return false
	}
	f.suspects[id] = new(overlap)
	return true
}

// next returns the suspects whose links the next round asks for. If there are too many, the map's
// random order gives each its turn.
func (f *cloneFinder) next() []agent.ID { return firstAgents(slices.Collect(maps.Keys(f.suspects))) }

// examine compares the links of the given suspects, and returns the resulting orders. skew is the longest possible
// time between two nodes' snapshots.
func (f *cloneFinder) examine(ids []agent.ID, states map[string]state, now time.Time, skew time.Duration) (orders []nodeOrder) {
	byAgent := map[agent.ID]map[string]*nodeLink{}
	for _, id := range ids {
		byAgent[id] = map[string]*nodeLink{}
	}
	for node, s := range states {
		for _, k := range s.Links {
			if links := byAgent[k.Agent]; links != nil {
				links[node] = &nodeLink{Link: k, node: node}
			}
		}
	}

	for id, links := range byAgent {
		if len(links) > 1 {
			orders = append(orders, f.suspects[id].follow(links, now, skew)...)
			continue
		}
		delete(f.suspects, id)
		for node := range links {
			f.lastNode[id] = node
		}
	}
	return orders
}

// follow records the current state of the links, and examines each pair.
func (o *overlap) follow(links map[string]*nodeLink, now time.Time, skew time.Duration) (orders []nodeOrder) {
	maps.DeleteFunc(links, func(_ string, k *nodeLink) bool { return !k.IsLive })
	isNew := !maps.EqualFunc(links, o.links, func(a, b *nodeLink) bool { return a.Number == b.Number })
	for node, k := range links {
		switch {
		case isNew:
			o.began = now
		case k.Last != o.links[node].Last:
			k.spokeAfter = now.Sub(o.began)
		default:
			k.spokeAfter = o.links[node].spokeAfter
		}
	}
	o.links = links

	list := slices.SortedFunc(maps.Values(links), func(a, b *nodeLink) int { return cmp.Compare(b.Age, a.Age) })
	for i, earlier := range list {
		for _, later := range list[i+1:] {
			switch {
			case earlier.IsUDP && later.IsUDP: // as on one node, UDP keeps nobody out
			case areTwoMachines(earlier, later, skew):
				return []nodeOrder{eviction(earlier, later)}
			case isNew && listener.IsOtherMachine(earlier.Last, later.First, 0):
				// Probe both links. Don't probe an agent that has only moved, because a message to its old
				// connection would make its kernel drop the unsent events.
				orders = append(orders, earlier.order(), later.order())
			}
		}
	}
	return orders
}

// areTwoMachines reports whether two links were in use at the same time.
func areTwoMachines(earlier, later *nodeLink, skew time.Duration) bool {
	isOrderKnown := earlier.Age-later.Age > skew && !later.IsResumed
	if !isOrderKnown {
		return earlier.outlasts(later) && later.outlasts(earlier)
	}
	isLaterUsed := later.Last != later.First // a frozen node may accept an attempt that the agent has abandoned
	return earlier.outlasts(later) && isLaterUsed
}

// outlasts reports whether k has carried a message that was sent after the other link's first message.
func (k *nodeLink) outlasts(other *nodeLink) bool {
	return k.spokeAfter > 0 && listener.IsOtherMachine(k.Last, other.First, k.spokeAfter)
}

// eviction returns the order that closes one of two links.
func eviction(stays, goes *nodeLink) nodeOrder {
	if stays.IsUDP {
		stays, goes = goes, stays
	}
	o := goes.order()
	o.Holder = placeOf(stays.node, stays.Link)
	return o
}

func (k *nodeLink) order() nodeOrder { return nodeOrder{order{Agent: k.Agent, Link: k.Number}, *k} }
