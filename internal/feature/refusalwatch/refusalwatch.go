package refusalwatch

import (
	"net/netip"
	"time"

	"testudo/internal/agents/enrol/refusals"
	"testudo/internal/agents/link/listener"
	"testudo/internal/cluster/transport/operator"
	"testudo/internal/installation/agent"
)

const feature = "refusals"

var (
	// nodeCommand asks a worker for its state.
	nodeCommand = operator.Command[request, state]{Name: "t_refused"}
	// holderCommand asks the master where an agent is connected, apart from the asking worker. The
	// answer is zero if there is no such connection.
	holderCommand = operator.Command[agent.ID, listener.Holder]{Name: "t_holder"}
)

const (
	// roundInterval equals the interval of the health rounds, so that both wake the nodes together.
	roundInterval = 2 * time.Second
	// nodeTimeout is how long the master waits for a worker.
	nodeTimeout = time.Second
	// maxAgents limits each list of agents in a request. Further agents get their turn in later rounds.
	maxAgents = 1024

	maxRequestBytes = 1 << 20
	maxStateBytes   = 8 << 20
)

// request is the master's question to a node.
type request struct {
	Links []agent.ID `json:"links,omitempty"` // the agents whose links the node reports
	Round *round     `json:"round,omitempty"` // nil for a question between the rounds
}

// round holds the part of a request that only the regular rounds have.
type round struct {
	// Since is the last state.Newest that the master has got on this session. It is nil if the
	// cluster has no other node.
	Since  *uint64     `json:"since,omitempty"`
	Shared []sharedKey `json:"shared,omitempty"`
	Orders []order     `json:"orders,omitempty"`
}

// sharedKey is an agent whose key a second machine is trying to use.
type sharedKey struct {
	Agent  agent.ID       `json:"agent"`
	Rivals []netip.Addr   `json:"rivals"`          // the addresses of the refused machine
	Holder refusals.Place `json:"holder,omitzero"` // as of the last round
}

// order tells a node what to do with one link.
type order struct {
	Agent agent.ID `json:"agent"`
	Link  uint64   `json:"link"`
	// Holder, if set, makes the node close the link. Otherwise the node probes the agent.
	Holder refusals.Place `json:"holder,omitzero"`
}

// state is a node's answer.
type state struct {
	Links []listener.Link `json:"links,omitempty"`

	// Only the rounds have these fields.
	Refusals refusals.Report `json:"refusals,omitzero"`
	Arrived  []agent.ID      `json:"arrived,omitempty"` // the connected agents whose links are newer than round.Since
	Newest   uint64          `json:"newest,omitempty"`  // the number of the node's latest link
}

// connectionsIn returns the connections in the nodes' states.
func connectionsIn(states map[string]state) map[agent.ID][]refusals.Connection {
	all := map[agent.ID][]refusals.Connection{}
	for node, s := range states {
		for _, k := range s.Links {
			all[k.Agent] = append(all[k.Agent], refusals.Connection{Place: placeOf(node, k), Age: k.Age})
		}
	}
	return all
}

// holdersIn returns, for each agent in the nodes' states, the oldest link that keeps other machines out.
func holdersIn(states map[string]state) map[agent.ID]listener.Holder {
	holders, ages := map[agent.ID]listener.Holder{}, map[agent.ID]time.Duration{}
	for node, s := range states {
		for _, k := range s.Links {
			if k.IsLive && !k.IsUDP && k.Age >= ages[k.Agent] {
				holders[k.Agent] = listener.Holder{Place: placeOf(node, k), Last: k.Last}
				ages[k.Agent] = k.Age
			}
		}
	}
	return holders
}

func placeOf(node string, k listener.Link) refusals.Place {
	return refusals.Place{Node: node, Address: k.Address.WithZone("")}
}

func firstAgents(ids []agent.ID) []agent.ID { return ids[:min(len(ids), maxAgents)] }
