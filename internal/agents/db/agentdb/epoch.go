package agentdb

import (
	"sync/atomic"

	"testudo/internal/installation/agent"
)

// labelEpochs counts the changes of agents' labels and groups. In a larger fleet, agents share a counter.
type labelEpochs struct {
	ofAll    atomic.Uint32
	ofAgents [1 << 14]atomic.Uint32
}

func (e *labelEpochs) of(id agent.ID) *atomic.Uint32 {
	return &e.ofAgents[uint(id)%uint(len(e.ofAgents))]
}

// LabelsEpoch returns a number that changes whenever the agent's labels or groups may have changed.
func (s *Store) LabelsEpoch(id agent.ID) uint32 {
	return s.labelEpochs.ofAll.Load() + s.labelEpochs.of(id).Load()
}

// noteBulkChange notes that the labels and groups of any agent may have changed, as in a restore.
func (s *Store) noteBulkChange() {
	s.groupsEpoch.Add(1)
	s.labelEpochs.ofAll.Add(1)
}
