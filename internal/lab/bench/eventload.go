package bench

import (
	"bytes"
	"context"
	"fmt"
	"path/filepath"
	"strconv"
	"time"

	"testudo/internal/installation/layout"
	"testudo/internal/lab/eventmix"
	"testudo/internal/lab/localcluster"
	"testudo/internal/lab/poll"
)

const (
	// eventWindow bounds the events that have been sent but not yet processed.
	// wazuh-analysisd drops events once 16384 are queued.
	eventWindow = 8192
	// eventSettle is how long to wait for outstanding events while the analysis makes
	// no progress (see eventTarget.settle).
	eventSettle = 30 * time.Second
	// probeInterval is the time between two of the events that measure alert latency
	// (see alertProbes).
	probeInterval = 10 * time.Millisecond
	// eventCount is the number of pregenerated messages, which are sent in a cycle.
	eventCount = 1 << 15
)

// eventMessages generates events in the format that the listener passes to the
// analysis.
func eventMessages(mix string, agents int) ([][]byte, error) {
	source, err := eventmix.New(mix, 1)
	if err != nil {
		return nil, err
	}
	messages := make([][]byte, eventCount)
	for i := range messages {
		agent := strconv.Itoa(i%agents + 1)
		messages[i] = source.Next().AppendFrom(nil, fmt.Sprintf("%03s", agent), "agent-"+agent)
	}
	return messages, nil
}

// eventBench sends events to the queue socket of one node's analysis service.
type eventBench struct {
	target   *eventTarget
	messages [][]byte
	next     int
	time     time.Duration
}

// measure runs the analysis at full load, and then at half of the rate reached under
// full load.
func (b *eventBench) measure(ctx context.Context, progress func(string)) (full, half EventRun, err error) {
	progress(b.target.home + ": full load")
	if full, err = b.run(ctx, 0, nil); err != nil {
		return full, half, err
	}
	progress(fmt.Sprintf("%s: %.0f events a second", b.target.home, full.PerSecond/2))
	alerts, err := poll.OpenTail(filepath.Join(b.target.home, layout.AlertsJSON))
	if err != nil {
		return full, half, err
	}
	defer alerts.Close()
	probes := &alertProbes{alerts: alerts}
	if half, err = b.run(ctx, full.PerSecond/2, probes); err != nil {
		return full, half, err
	}
	half.Half = true
	half.MS, err = probes.figure(ctx)
	return full, half, err
}

// run measures one load. A rate of 0 sends as fast as the analysis accepts events.
func (b *eventBench) run(ctx context.Context, rate float64, probes *alertProbes) (EventRun, error) {
	return b.target.run(ctx, func(processed int) (int, error) { return b.send(ctx, rate, processed, probes) })
}

// run measures one load. It calls send with the analysis's current count of processed
// events, and then waits until the sent events have been processed too.
func (t *eventTarget) run(ctx context.Context, send func(processed int) (sent int, err error)) (r EventRun, err error) {
	before, err := t.counts(ctx)
	if err != nil {
		return r, err
	}
	var after eventCounts
	cost, err := cpuMeter{master: t.pid}.measure(func() (err error) {
		began := time.Now()
		if r.Sent, err = send(before.processed); err != nil {
			return err
		}
		after, err = t.settle(ctx, before.processed+r.Sent)
		r.PerSecond = float64(max(r.Sent, 1)) / time.Since(began).Seconds()
		return err
	})
	if err != nil {
		return r, err
	}
	r.Lost = max(before.processed+r.Sent-after.processed, 0) // could be negative, because the node also counts events of its own
	r.Alerts = after.alerts - before.alerts
	r.CPU, r.ClientCPU = cost.per(r.Sent).Master, cost.per(r.Sent).Client
	usage, err := localcluster.UsageOf(t.pid)
	r.PeakRSS = usage.PeakRSS
	return r, err
}

// send sends events for the configured duration and returns how many it sent.
func (b *eventBench) send(ctx context.Context, rate float64, processed int, probes *alertProbes) (sent int, err error) {
	began, taken := time.Now(), 0
	for {
		elapsed := time.Since(began)
		if elapsed >= b.time {
			return sent, nil
		}
		n := 64
		if rate > 0 {
			if n = min(n, int(rate*elapsed.Seconds())-sent); n <= 0 {
				time.Sleep(time.Millisecond / 2)
				continue
			}
		} else if sent-taken >= eventWindow {
			counts, err := b.target.counts(ctx)
			if err != nil {
				return sent, err
			}
			if taken = counts.processed - processed; sent-taken >= eventWindow {
				time.Sleep(time.Millisecond)
				continue
			}
		}
		for range n {
			if err := b.target.send(ctx, b.messages[b.next%len(b.messages)]); err != nil {
				return sent, err
			}
			b.next++
		}
		sent += n
		if probes != nil {
			probed, err := probes.step(ctx, b.target)
			if err != nil {
				return sent, err
			}
			sent += probed
		}
	}
}

// settle waits until the analysis has processed the given total number of events. It
// gives up if the counters haven't changed for the duration eventSettle.
func (t *eventTarget) settle(ctx context.Context, processed int) (counts eventCounts, err error) {
	since := time.Now()
	err = poll.Until(ctx, sendEvery, func() (bool, error) {
		now, err := t.counts(ctx)
		if now != counts {
			counts, since = now, time.Now()
		}
		return now.processed >= processed || time.Since(since) > eventSettle, err
	})
	return counts, err
}

// alertProbes measures alert latency: it sends numbered failed logins and finds their
// alerts in alerts.json.
type alertProbes struct {
	alerts *poll.Tail
	sent   []time.Time // send times, indexed by probe number
	last   time.Time
	ms     Samples
}

// probeUser is the prefix of the user name in a probe. The probe number follows it.
const probeUser = "testudo-probe-"

// step sends a probe if one is due and reads new alerts. It returns the number of
// events sent, 0 or 1.
func (p *alertProbes) step(ctx context.Context, t *eventTarget) (sent int, err error) {
	now := time.Now()
	if now.Sub(p.last) >= probeInterval {
		p.last = now
		p.sent = append(p.sent, now)
		message := fmt.Sprintf("1:[001] (agent-1) any->/var/log/auth.log:%s web-01 sshd[1]: Failed password for %s%d from 10.0.0.1 port 22 ssh2",
			now.Format(time.Stamp), probeUser, len(p.sent)-1)
		if err := t.send(ctx, []byte(message)); err != nil {
			return 0, err
		}
		sent = 1
	}
	return sent, p.readAlerts()
}

// readAlerts reads the new part of alerts.json, and records the latency of each probe
// event whose alert it finds there.
func (p *alertProbes) readAlerts() error {
	text, err := p.alerts.Next()
	for {
		at := bytes.Index(text, []byte(`"`+probeUser))
		if at < 0 {
			return err
		}
		text = text[at+1+len(probeUser):]
		number, _, _ := bytes.Cut(text, []byte(`"`))
		if i, err := strconv.Atoi(string(number)); err == nil && i < len(p.sent) {
			p.ms = append(p.ms, time.Since(p.sent[i]).Seconds()*1000)
		}
	}
}

// figure waits up to five seconds for the remaining alerts and returns the latency, or
// nil if no probe raised an alert.
func (p *alertProbes) figure(ctx context.Context) (*Figure, error) {
	began := time.Now()
	err := poll.Until(ctx, time.Millisecond, func() (bool, error) {
		err := p.readAlerts()
		return len(p.ms) >= len(p.sent) || time.Since(began) >= 5*time.Second, err
	})
	if err != nil || len(p.ms) == 0 { // no samples is not an error: some rulesets raise no alert for a failed login
		return nil, err
	}
	f := figure(p.ms)
	return &f, nil
}
