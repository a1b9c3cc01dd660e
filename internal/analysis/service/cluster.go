package service

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"runtime/debug"
	"sync"
	"time"

	"testudo/internal/analysis/alerts/output"
	"testudo/internal/analysis/rules/engine"
	"testudo/internal/analysis/spool"
	"testudo/internal/platform/logging"
)

// ErrNotCounting is returned by CountSightings before the analysis has started and after
// it has stopped.
var ErrNotCounting = errors.New("the analysis isn't running")

// clusterCounter runs cluster-wide rules on the master, and closes the windows of Sigma's
// correlations on every node.
type clusterCounter struct {
	mu         sync.Mutex
	correlator *engine.Correlator // nil while the analysis isn't running
	output     *output.Worker
	failures   logging.Recurring

	lag      time.Duration // the age of the oldest event that has recently arrived
	lagUntil time.Time     // how long that counts as recent
}

func (c *clusterCounter) use(correlator *engine.Correlator, out *output.Worker) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.correlator, c.output = correlator, out
}

// CountSightings feeds events from one node to the cluster-wide frequency rules and
// writes any resulting alerts. Each record describes an event, as that node passed it
// to Config.Share. skew is how far that node's clock is behind ours.
// Config.CountsCluster must be set.
func (s *Service) CountSightings(records [][]byte, skew time.Duration) error {
	c := &s.cluster
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.correlator == nil {
		return ErrNotCounting
	}
	c.correlator.Update()
	defer c.output.Flush()
	for _, record := range records {
		if err := s.countSighting(record, skew); err != nil {
			c.failures.Fail(s.log, slog.LevelWarn, "Cluster-wide frequency rules may miss an event from another node", slog.Any("error", err))
		}
	}
	return nil
}

// countSighting applies the cluster-wide frequency rules to the event in one record. If
// a rule fires, it writes an alert and responds. The caller holds s.cluster.mu.
func (s *Service) countSighting(record []byte, skew time.Duration) (err error) {
	c := &s.cluster
	defer func() {
		if v := recover(); v != nil { // don't crash: the sender would resend the record and crash us again
			c.output.Cut()
			err = fmt.Errorf("panic: %v\n%s", v, debug.Stack())
		}
	}()
	e, v, err := c.correlator.Count(record, skew)
	if err != nil {
		return fmt.Errorf("%w; compare the versions of the nodes", err)
	}
	if age, now := time.Since(e.Received), time.Now(); age >= c.lag || now.After(c.lagUntil) {
		c.lag, c.lagUntil = min(age, engine.NodeLateness), now.Add(lagTime)
	}
	s.writeCorrelated(context.Background(), c.correlator.Findings())
	if v.Rule != nil {
		e.Received = time.Now()
		responds := s.prepareResponse(spool.Ticket{}, e, &v)
		c.output.WriteAlert(e, &v)
		if responds {
			s.respond(context.Background(), c.output, c.output.Position(), e, &v, true)
		}
	} else if age := time.Since(e.Received); age > engine.NodeLateness {
		return fmt.Errorf("it arrives %v late, so related events may have expired", age.Round(time.Second))
	}
	return nil
}
