package service

import (
	"errors"
	"log/slog"
	"sync"
	"time"

	"testudo/internal/analysis/engine"
	"testudo/internal/analysis/output"
)

// ErrNotCounting is returned by CountSightings before the analysis has started and after
// it has stopped.
var ErrNotCounting = errors.New("the analysis isn't running")

// clusterCounter counts the events of all nodes, on a master.
type clusterCounter struct {
	mu         sync.Mutex
	correlator *engine.Correlator // nil while the analysis isn't running
	output     *output.Worker
}

func (c *clusterCounter) use(correlator *engine.Correlator, out *output.Worker) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.correlator, c.output = correlator, out
}

// CountSightings counts the records that a node gave to Config.Share, and writes the
// alerts that follow. Skew is how far that node's clock is behind ours. It needs
// Config.CountsCluster.
func (s *Service) CountSightings(records [][]byte, skew time.Duration) error {
	c := &s.cluster
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.correlator == nil {
		return ErrNotCounting
	}
	c.correlator.Update()
	for _, record := range records {
		e, v, err := c.correlator.Count(record, skew)
		if err != nil {
			s.refusals.Fail(s.log, slog.LevelError, "An event of another node isn't counted; compare the versions of the nodes", slog.Any("error", err))
		} else if v.Rule != nil {
			e.Received = time.Now()
			c.output.WriteAlert(e, &v)
		}
	}
	return nil
}

// countOwn counts an event of the master itself.
func (s *Service) countOwn(record []byte) {
	_ = s.CountSightings([][]byte{record}, 0) // the counter outlives the workers
}
