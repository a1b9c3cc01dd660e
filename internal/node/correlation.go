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

// masterSightings returns the exchange in which the master receives its workers'
// events for cluster-wide correlation, if that is enabled.
func (n *Node) masterSightings() []member.Exchange {
	if !n.countsOverCluster() {
		return nil
	}
	return []member.Exchange{sightings.NewMaster(func(records [][]byte, skew time.Duration) error {
		return n.analysis.service.CountSightings(records, skew) // the service is built later
	})}
}

// workerSightings returns the worker's side of that exchange. It must be called
// before addAnalysis.
func (n *Node) workerSightings() []member.Exchange {
	if !n.countsOverCluster() {
		return nil
	}
	n.analysis.sightings = sightings.NewWorker(n.board, n.log)
	return []member.Exchange{n.analysis.sightings}
}
