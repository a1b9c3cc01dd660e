package forward

import (
	"context"
	"errors"
	"log/slog"
	"time"
)

const (
	// The alerts that are offered to SendBatch end at either of these limits.
	maxBatchAlerts = 2048
	maxBatchBytes  = 1 << 20

	ackInterval = time.Second // between calls of PollAcks
)

// deliverBatch is deliver for the mode Batched. It sends the alert "first" together with the
// waiting ones. It halves a refused batch, and leaves a single refused alert to deliver, which
// tells an outage from an offending alert.
func (f *Forwarder) deliverBatch(ctx, sending context.Context, first *Alert) bool {
	backoff := sendRetries.Start()
	for ctx.Err() == nil {
		if f.skipIfOld(first) {
			return true
		}
		f.setOldest(first.Time, first.File, first.Offset)
		batch := f.fillBatch(ctx, first)
		accepted, err := f.d.SendBatch(sending, batch)
		unavailable, isDown := errors.AsType[*unavailableError](err)
		switch {
		case accepted > 0:
			f.settleBatch(ctx, accepted)
			if err == nil {
				return true
			}
			refused := f.nextInTurn(ctx)
			return f.deliver(ctx, sending, []*Alert{refused})
		case ctx.Err() != nil:
		case isDown:
			f.reportSend(0, err)
			f.wait(ctx, unavailable.delay(backoff.Next()))
			f.pollAcksIfDue(sending)
		case len(batch) == 1:
			return f.deliver(ctx, sending, batch)
		default:
			f.batchSize = len(batch) / 2
			if !IsRejected(err) { // a batch that is merely too large is no trouble
				f.reportAttempt(batch, err)
			}
		}
	}
	return false
}

// fillBatch returns the alert "first" and the next ones, which stay in f.ahead.
func (f *Forwarder) fillBatch(ctx context.Context, first *Alert) []*Alert {
	for 1+len(f.ahead) < f.batchSize && f.aheadBytes < maxBatchBytes {
		if !f.readAhead(ctx) {
			break
		}
	}
	rest := f.ahead[:min(len(f.ahead), f.batchSize-1)]
	batch := make([]*Alert, 0, 1+len(rest))
	batch = append(batch, first)
	for _, q := range rest {
		batch = append(batch, q.alert)
	}
	return batch
}

// settleBatch records that the destination has accepted the first alerts of fillBatch.
func (f *Forwarder) settleBatch(ctx context.Context, accepted int) {
	for range accepted - 1 {
		f.nextInTurn(ctx)
	}
	f.reportSend(accepted, nil)
	f.batchSize = min(2*f.batchSize, maxBatchAlerts)
	f.evidence = evidence{}
	f.markSent()
	f.advance()
}

// Acks counts the alerts that a destination has accepted, but not acknowledged as stored.
type Acks struct {
	Pending int
	GivenUp int // since the previous call of PollAcks
}

func (f *Forwarder) pollAcksIfDue(ctx context.Context) {
	isResendEnding := f.period != nil && f.atEnd
	if isResendEnding || time.Since(f.polledAt) >= ackInterval {
		f.pollAcks(ctx)
	}
}

func (f *Forwarder) pollAcks(ctx context.Context) {
	if f.d.PollAcks == nil {
		return
	}
	acks, err := f.d.PollAcks(ctx)
	f.polledAt = time.Now()
	f.unacked = acks.Pending
	if f.period != nil {
		f.period.noteAcks(err)
	}
	if acks.GivenUp > 0 {
		f.lose(&f.status.Failed, loss{Undated: acks.GivenUp}, "A destination hasn't acknowledged alerts; they are not sent again.",
			"accepted twice but never acknowledged, so they may have arrived")
	}
	if err != nil && ctx.Err() == nil {
		f.ackLog.Fail(f.log, slog.LevelWarn, "Can't ask a destination for its acknowledgements; retrying.", slog.Any("error", err))
	}
}
