package registrar

import (
	"strings"

	"testudo/internal/agents/enrol/keystore"
)

// Change describes an agent that has got or lost its key.
type Change struct {
	ID, Name  string
	IsRemoval bool
	Groups    []string
	Replaced  []string // the ids of the agents whose place it takes
	Client    string   // the address from which it has enrolled; "" if that is unknown
	Worker    string   // the node that has passed the request on; "" for this node

	IsRestricted bool     // it had no credential, and open enrolment isn't confirmed
	Withheld     []string // the groups that it asked for, but didn't get for that reason
}

// reportNew passes a new agent to MasterConfig.Changed.
func (m *Master) reportNew(w candidate, e keystore.Entry, replaced []keystore.Entry) {
	c := Change{ID: e.ID, Name: e.Name, Groups: w.groups, Client: w.client, IsRestricted: w.isRestricted, Withheld: w.withheld}
	for _, old := range replaced {
		c.Replaced = append(c.Replaced, old.ID)
	}
	m.report(c, w.from)
}

// report passes a change to MasterConfig.Changed, unless its sender is the local socket.
func (m *Master) report(c Change, from string) {
	if m.cfg.Changed == nil || from == fromSocket {
		return
	}
	if worker, ok := strings.CutPrefix(from, fromWorker("")); ok {
		c.Worker = worker
	}
	m.cfg.Changed(c)
}
