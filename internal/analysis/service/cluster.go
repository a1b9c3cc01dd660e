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
	"testudo/internal/analysis/event"
	"testudo/internal/analysis/rules/engine"
	"testudo/internal/analysis/spool"
	"testudo/internal/platform/logging"
)

// ErrNotCounting is returned by CountForwarded before the analysis has started and after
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

// CountForwarded feeds events from one node to the cluster-wide frequency rules and
// writes any resulting alerts. Each record describes an event, as that node passed it
// to Config.Share. skew is how far that node's clock is behind ours.
// Config.CountsCluster must be set.
func (s *Service) CountForwarded(records [][]byte, skew time.Duration) error {
	return s.correlate(records, func(c *engine.Correlator, record []byte) error {
		e, v, err := c.Count(record, skew)
		if err != nil {
			return fmt.Errorf("%w; compare the versions of the nodes", err)
		}
		age := time.Since(e.Received)
		s.cluster.noteLag(age)
		s.writeCounted(e, &v)
		if v.Rule == nil && age > engine.NodeLateness {
			return fmt.Errorf("it arrives %v late, so related events may have expired", age.Round(time.Second))
		}
		return nil
	})
}

func (c *clusterCounter) noteLag(age time.Duration) {
	if now := time.Now(); age >= c.lag || now.After(c.lagUntil) {
		c.lag = min(age, engine.NodeLateness)
		c.lagUntil = now.Add(lagTime)
	}
}

// CountLogins is like CountForwarded for the records of a worker's Config.Logins. It returns the
// answers for that worker's LearnAttacks.
func (s *Service) CountLogins(records [][]byte, skew time.Duration) (answers [][]byte, err error) {
	err = s.correlate(records, func(c *engine.Correlator, record []byte) error {
		e, v, answer, err := c.CountLogin(record, skew)
		if err != nil {
			return fmt.Errorf("%w; compare the versions of the nodes", err)
		}
		if answer != nil {
			answers = append(answers, answer)
		}
		s.writeCounted(e, &v)
		return nil
	})
	return answers, err
}

// LearnAttacks notes the attacks that other nodes have reported, so that this one doesn't.
func (s *Service) LearnAttacks(answers [][]byte) {
	_ = s.correlate(answers, func(c *engine.Correlator, answer []byte) error { // fails only while no event is analysed
		err := c.Learn(answer)
		s.cluster.output.Finish(nil, c.Changes())
		return err
	})
}

// recordCounter passes one record of another node to the correlator.
type recordCounter func(c *engine.Correlator, record []byte) error

// correlate calls count for each record, with s.cluster.mu held. It logs the errors of single records.
func (s *Service) correlate(records [][]byte, count recordCounter) error {
	c := &s.cluster
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.correlator == nil {
		return ErrNotCounting
	}
	c.correlator.Update()
	defer c.output.Flush()
	for _, record := range records {
		if err := c.guard(count, record); err != nil {
			c.failures.Fail(s.log, slog.LevelWarn, "Cluster-wide frequency rules may miss an event from another node", slog.Any("error", err))
		}
	}
	return nil
}

// guard calls count, and turns a panic into an error.
func (c *clusterCounter) guard(count recordCounter, record []byte) (err error) {
	defer func() {
		if v := recover(); v != nil { // don't crash: the sender would resend the record and crash us again
			c.output.Cut()
			err = fmt.Errorf("panic: %v\n%s", v, debug.Stack())
		}
	}()
	return count(c.correlator, record)
}

// writeCounted writes the alerts that the correlator has raised for an event, and responds. The
// caller holds s.cluster.mu.
func (s *Service) writeCounted(e *event.Event, v *event.Verdict) {
	c := &s.cluster
	s.writeCorrelated(context.Background(), c.correlator.Findings())
	if v.Rule == nil {
		return
	}
	e.Received = time.Now()
	responds := s.prepareResponse(spool.Ticket{}, e, v)
	c.output.WriteAlert(e, v)
	if responds {
		s.respond(context.Background(), c.output, c.output.Position(), e, v, true)
	}
}
