package bench

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"testudo/internal/lab/eventmix"
)

const (
	// eventWindow is how many events may be on their way. The original drops
	// events when 16384 of them wait.
	eventWindow = 8192
	// eventSettle is how long the last events may take.
	eventSettle = 30 * time.Second
	// probeTime is the time between two events whose alerts are waited for.
	probeTime = 10 * time.Millisecond
	// eventCount is how many different messages there are.
	eventCount = 1 << 15
)

// eventMessages returns messages as a node passes them on to its analysis.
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

// eventBench measures one analysis.
type eventBench struct {
	target   *eventTarget
	messages [][]byte
	next     int
	time     time.Duration
}

// measure sends as many events as the analysis takes, then half as many.
func (b *eventBench) measure(ctx context.Context, progress func(string)) (full, half EventRun, err error) {
	progress(b.target.home + ": as many events as it takes")
	if full, err = b.run(ctx, 0, nil); err != nil {
		return full, half, err
	}
	progress(fmt.Sprintf("%s: %.0f events a second", b.target.home, full.PerSecond/2))
	probes, err := newAlertProbes(b.target.home)
	if err != nil {
		return full, half, err
	}
	defer probes.file.Close()
	if half, err = b.run(ctx, full.PerSecond/2, probes); err != nil {
		return full, half, err
	}
	half.Half = true
	if half.MS, err = probes.figure(); err != nil {
		return full, half, err
	}
	return full, half, nil
}

// run sends events for a while, at a rate or as fast as they are taken, and waits
// until they are analysed.
func (b *eventBench) run(ctx context.Context, rate float64, probes *alertProbes) (r EventRun, err error) {
	countsBefore, err := b.target.counts(ctx)
	if err != nil {
		return r, err
	}
	usageBefore, err := b.target.usage()
	if err != nil {
		return r, err
	}
	ownBefore, err := ownCPU()
	if err != nil {
		return r, err
	}
	began := time.Now()
	if r.Sent, err = b.send(ctx, rate, countsBefore.processed, probes); err != nil {
		return r, err
	}
	counts, err := b.target.settle(ctx, countsBefore.processed+r.Sent)
	if err != nil {
		return r, err
	}
	took := time.Since(began)
	own, err := ownCPU()
	if err != nil {
		return r, err
	}
	usage, err := b.target.usage()
	if err != nil {
		return r, err
	}
	sent := float64(max(r.Sent, 1))
	r.PerSecond = sent / took.Seconds()
	r.Lost = max(countsBefore.processed+r.Sent-counts.processed, 0) // a node raises events too
	r.Alerts = counts.alerts - countsBefore.alerts
	r.CPU, r.ClientCPU = micros(usage.CPU-usageBefore.CPU)/sent, (own-ownBefore)/sent
	r.PeakRSS = usage.PeakRSS
	return r, nil
}

// send sends events until the time is over and returns their number.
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

// settle waits until the count of processed events is reached, or stands still for
// eventSettle.
func (t *eventTarget) settle(ctx context.Context, processed int) (counts eventCounts, err error) {
	turn := time.NewTicker(sendEvery)
	defer turn.Stop()
	for since := time.Now(); ; {
		now, err := t.counts(ctx)
		if err != nil || now.processed >= processed {
			return now, err
		}
		if now != counts {
			counts, since = now, time.Now()
		}
		if time.Since(since) > eventSettle {
			return now, nil
		}
		select {
		case <-turn.C:
		case <-ctx.Done():
			return now, ctx.Err()
		}
	}
}

// alertProbes are events whose alerts are waited for in alerts.json.
type alertProbes struct {
	file   *os.File
	read   []byte // behind the last line end
	buffer []byte
	sent   []time.Time // by number
	last   time.Time
	ms     Samples
}

func newAlertProbes(home string) (*alertProbes, error) {
	file, err := os.Open(filepath.Join(home, "logs/alerts/alerts.json"))
	if err != nil {
		return nil, err
	}
	if _, err := file.Seek(0, io.SeekEnd); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return &alertProbes{file: file, buffer: make([]byte, 1<<20)}, nil
}

// probeUser begins the name of the user in a probe.
const probeUser = "testudo-probe-"

// step sends a probe if one is due, looks for alerts, and returns how many events it
// sent.
func (p *alertProbes) step(ctx context.Context, t *eventTarget) (sent int, err error) {
	now := time.Now()
	if now.Sub(p.last) >= probeTime {
		p.last = now
		p.sent = append(p.sent, now)
		message := fmt.Sprintf("1:[001] (agent-1) any->/var/log/auth.log:%s web-01 sshd[1]: Failed password for %s%d from 10.0.0.1 port 22 ssh2",
			now.Format(time.Stamp), probeUser, len(p.sent)-1)
		if err := t.send(ctx, []byte(message)); err != nil {
			return 0, err
		}
		sent = 1
	}
	return sent, p.look()
}

// look notes the alerts that came since the last look.
func (p *alertProbes) look() error {
	n, err := p.file.Read(p.buffer)
	if err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	p.read = append(p.read, p.buffer[:n]...)
	end := bytes.LastIndexByte(p.read, '\n') + 1
	for text := p.read[:end]; ; {
		at := bytes.Index(text, []byte(`"`+probeUser))
		if at < 0 {
			break
		}
		text = text[at+1+len(probeUser):]
		number, _, _ := bytes.Cut(text, []byte(`"`))
		if i, err := strconv.Atoi(string(number)); err == nil && i < len(p.sent) {
			p.ms = append(p.ms, time.Since(p.sent[i]).Seconds()*1000)
		}
	}
	p.read = append(p.read[:0], p.read[end:]...)
	return nil
}

// figure waits for the last alerts and sums up.
func (p *alertProbes) figure() (*Figure, error) {
	for begun := time.Now(); len(p.ms) < len(p.sent) && time.Since(begun) < 5*time.Second; {
		if err := p.look(); err != nil {
			return nil, err
		}
		time.Sleep(time.Millisecond)
	}
	if len(p.ms) == 0 {
		return nil, nil // these rules raise no alert for a failed login
	}
	f := figure(p.ms)
	return &f, nil
}
