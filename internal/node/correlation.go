package node

import (
	"time"

	"testudo/internal/cluster/member"
	"testudo/internal/cluster/sightings"
)

// countsOverCluster reports whether this node takes part in cluster-wide correlation.
func (n *Node) countsOverCluster() bool {
	return n.cfg.Testudo.Correlation.Cluster && n.cfg.AnalysisEmbedded()
}

// masterSightings returns the handler that receives the workers' events for
// cluster-wide correlation, or nil if that is disabled.
func (n *Node) masterSightings() []member.Exchange {
	if !n.countsOverCluster() {
		return nil
	}
	return []member.Exchange{sightings.NewMaster(func(records [][]byte, skew time.Duration) error {
		return n.analysis.service.CountSightings(records, skew) // the analysis service is created later, so look it up on each call
	})}
}

// workerSightings returns the component that sends this worker's events to the master
// for cluster-wide correlation, or nil if that is disabled. It must be called before
// addAnalysis.
func (n *Node) workerSightings() []member.Exchange {
	if !n.countsOverCluster() {
		return nil
	}
	n.analysis.sightings = sightings.NewWorker(n.board, n.log)
	return []member.Exchange{n.analysis.sightings}
}
