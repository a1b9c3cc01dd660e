package bench

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"runtime"
	"time"

	"golang.org/x/sync/errgroup"

	"testudo/internal/installation/layout"
	"testudo/internal/lab/poll"
)

// This file measures how searches and the analysis slow each other.

// steadyShare is the share of the processors that the steady load takes, in the node and in its sender.
const steadyShare = 1.0 / 3

// SteadySearch describes one search beside a steady load.
type SteadySearch struct {
	Name      string  `json:"name"`
	PerSecond float64 `json:"events_per_second"`
	IdleMS    Figure  `json:"idle_ms"`
	BusyMS    Figure  `json:"busy_ms"`
	AlertMS   Figure  `json:"alert_ms"` // from an event to its alert, while the search is repeated
}

func (s SteadySearch) sentence() string {
	return fmt.Sprintf("Beside %.0f events a second, a third of the machine, %q takes %.0fms in place of %.0fms (%.1f times); the p99 of an alert is %.0fms.\n",
		s.PerSecond, s.Name, s.BusyMS.Median, s.IdleMS.Median, s.BusyMS.Median/s.IdleMS.Median, s.AlertMS.P99)
}

// loadedSearch is a node that gets events while it searches.
type loadedSearch struct {
	*searchBench
	load eventBench
}

// underLoad measures searches beside a steady load, and the analysis at full load beside scans. It fails if an
// event is lost.
func (b *searchBench) underLoad(ctx context.Context, r *SearchReport, messages [][]byte, o SearchOptions) error {
	target, err := newEventTarget(ctx, b.node.Home)
	if err != nil {
		return err
	}
	defer func() { _ = target.close() }() // a datagram socket has nothing to flush
	l := loadedSearch{b, eventBench{target: target, messages: messages, time: o.Time}}

	o.Progress("searching beside a steady load")
	rate, err := l.steadyRate(ctx)
	if err != nil {
		return err
	}
	for _, s := range []timedSearch{topAddresses, partOfAWord} {
		steady, err := l.besideSteadyLoad(ctx, s, rate)
		if err != nil {
			return fmt.Errorf("%s: %w", s.name, err)
		}
		r.Steady = append(r.Steady, steady)
	}

	o.Progress("events at full load, with and without scans")
	return l.atFullLoad(ctx, r)
}

// steadyRate returns the events a second that take steadyShare. An event costs more at a
// lower rate, so it approaches that rate in steps.
func (l loadedSearch) steadyRate(ctx context.Context) (rate float64, err error) {
	for range 4 {
		run, err := l.load.run(ctx, rate, nil)
		if err != nil {
			return 0, err
		}
		rate = steadyShare * float64(runtime.NumCPU()) * 1e6 / (run.CPU + run.ClientCPU)
	}
	return rate, nil
}

func (l loadedSearch) besideSteadyLoad(ctx context.Context, s timedSearch, rate float64) (r SteadySearch, err error) {
	if err := waitUntilIdle(ctx, l.node); err != nil {
		return r, err
	}
	search := func() error { return l.check(ctx, s) }
	idle, err := repeatSearch(maxRepeats, search)
	if err != nil {
		return r, err
	}
	r = SteadySearch{Name: s.name, IdleMS: figure(idle)}

	alerts, err := poll.OpenTail(filepath.Join(l.node.Home, layout.AlertsJSON))
	if err != nil {
		return r, err
	}
	defer alerts.Close()
	probes := &alertProbes{alerts: alerts}
	l.load.time = max(3*l.load.time, 6*time.Duration(r.IdleMS.Median)*time.Millisecond)
	var busy Samples
	var user errgroup.Group
	end := time.Now().Add(l.load.time)
	user.Go(func() error {
		for last := time.Duration(0); last == 0 || time.Until(end) > last; { // the load must outlast each search
			start := time.Now()
			if err := search(); err != nil {
				return err
			}
			last = time.Since(start)
			busy = append(busy, last.Seconds()*1000)
		}
		return nil
	})
	run, err := l.load.run(ctx, rate, probes)
	if err := errors.Join(err, user.Wait(), run.loss()); err != nil {
		return r, err
	}
	r.PerSecond = run.PerSecond
	r.BusyMS = figure(busy)
	_, err = probes.figure(ctx)
	r.AlertMS = figure(probes.ms)
	return r, err
}

// atFullLoad measures the analysis in turns without and with two users who scan.
func (l loadedSearch) atFullLoad(ctx context.Context, r *SearchReport) error {
	const rounds, scanningUsers = 11, 2
	var alone, withScans Samples
	for range rounds {
		rate, err := l.rateBesideScans(ctx, 0)
		if err != nil {
			return err
		}
		alone = append(alone, rate)
		if rate, err = l.rateBesideScans(ctx, scanningUsers); err != nil {
			return err
		}
		withScans = append(withScans, rate)
	}
	r.Alone, r.WithScans = figure(alone), figure(withScans)
	return nil
}

// rateBesideScans returns the events a second of one run at full load, while some users repeat a scan. It
// then waits until the node is idle.
func (l loadedSearch) rateBesideScans(ctx context.Context, userCount int) (float64, error) {
	searching, cancel := context.WithCancel(ctx)
	var users errgroup.Group
	for i := range userCount {
		q := partOfAWord.query
		q.Rows += i // so that the users don't share one job
		users.Go(func() error {
			for {
				if _, err := l.count(searching, q); err != nil {
					return err
				}
			}
		})
	}
	run, err := l.load.run(ctx, 0, nil)
	cancel()
	failure := users.Wait()
	if errors.Is(failure, context.Canceled) {
		failure = nil
	}
	if err := errors.Join(err, failure, run.loss()); err != nil {
		return 0, err
	}
	return run.PerSecond, waitUntilIdle(ctx, l.node)
}

func (r EventRun) loss() error {
	if r.Lost > 0 {
		return fmt.Errorf("%d of %d events weren't analysed", r.Lost, r.Sent)
	}
	return nil
}
