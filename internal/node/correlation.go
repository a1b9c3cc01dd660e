package node

import (
	"time"

	"testudo/internal/cluster/exchange/sightings"
	"testudo/internal/cluster/transport/member"
)

// countsOverCluster reports whether this node takes part in cluster-wide correlation.
func (n *Node) countsOverCluster() bool {
	return n.cfg.Testudo.Correlation.Cluster && n.cfg.AnalysisEmbedded()
}

// addSightings creates the queue of events for the master, if the node takes part in
// cluster-wide correlation. The queue outlives roles, so that a change loses no events.
func (n *Node) addSightings() {
	if n.countsOverCluster() {
		n.analysis.sightings = sightings.NewWorker(n.board, n.log)
	}
}

// shareSighting passes one of this node's events to the master, which may be this node.
func (n *Node) shareSighting(record []byte) {
	n.analysis.sharing.RLock()
	defer n.analysis.sharing.RUnlock()
	if n.isWorker() {
		n.analysis.sightings.Send(record)
		return
	}
	_ = n.analysis.service.CountSightings([][]byte{record}, 0) // can't fail while events are analysed
}

// masterSightings returns the handler that receives the workers' events, or nil if
// cluster-wide correlation is disabled. It also counts the events that this node couldn't
// send while it was a worker.
func (n *Node) masterSightings() []member.Exchange {
	if !n.countsOverCluster() {
		return nil
	}
	n.analysis.sharing.Lock()
	unsent := n.analysis.sightings.Drain()
	n.analysis.sharing.Unlock()
	if len(unsent) > 0 {
		_ = n.analysis.service.CountSightings(unsent, 0) // fails only while the node stops
	}
	return []member.Exchange{sightings.NewMaster(func(records [][]byte, skew time.Duration) error {
		return n.analysis.service.CountSightings(records, skew) // the analysis service is created later, so look it up on each call
	})}
}

// workerSightings returns the component that sends this worker's events to the master,
// or nil if cluster-wide correlation is disabled.
func (n *Node) workerSightings() []member.Exchange {
	if !n.countsOverCluster() {
		return nil
	}
	return []member.Exchange{n.analysis.sightings}
}
