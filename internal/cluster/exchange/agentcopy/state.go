package agentcopy

import "testudo/internal/installation/ledger"

// State declares the agents' states, which change too often for the ledger.
var State = &ledger.Declaration{
	Name:         "agent states",
	Holds:        "where each agent is connected, and its last keep-alive",
	Storage:      ledger.OutsideLedger,
	OnWorkers:    true,
	OnRestore:    ledger.GoBack,
	IfLost:       "The states follow with the agents' next keep-alives. Agents of a lost node count as active until they move or time out.",
	IfUnreadable: "the node doesn't start",
}
