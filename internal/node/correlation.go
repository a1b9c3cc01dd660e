package node

import (
	"time"

	"testudo/internal/cluster/member"
	"testudo/internal/cluster/sightings"
)

// countsOverCluster returns whether this node takes part in correlation over all nodes.
func (n *Node) countsOverCluster() bool {
	return n.cfg.Testudo.Correlation.Cluster && n.cfg.AnalysisEmbedded()
}

// masterOfSightings returns the exchange in which a master gets the events to count.
func (n *Node) masterOfSightings() []member.Exchange {
	if !n.countsOverCluster() {
		return nil
	}
	return []member.Exchange{sightings.NewMaster(func(records [][]byte, skew time.Duration) error {
		return n.analysis.service.CountSightings(records, skew) // the service is built later
	})}
}

// workerOfSightings returns the worker's end. It comes before addAnalysis.
func (n *Node) workerOfSightings() []member.Exchange {
	if !n.countsOverCluster() {
		return nil
	}
	n.analysis.sightings = sightings.NewWorker(n.board, n.log)
	return []member.Exchange{n.analysis.sightings}
}
