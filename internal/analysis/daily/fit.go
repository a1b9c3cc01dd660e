package daily

import (
	"context"
	"slices"
	"syscall"
	"time"

	"testudo/internal/analysis/dayfile"
	"testudo/internal/installation/diskreserve"
)

// This file keeps the dated files within their limits of size (docs/reference/disk.md#the-limit-of-size).

// stepsPerLimit says how often a round is due while an open file grows by the whole limit.
const stepsPerLimit = 128

// finishAndFit signs and compresses the finished files, and only then deletes the oldest that
// exceed the limit. If the disk has no room for a compression, it deletes a few and tries again.
// A day's files go in the order of their numbers, so records that a restore has merged into a further file go
// last.
func (w *worker) finishAndFit(ctx context.Context, today time.Time) (stock, error) {
	for {
		var failed failures
		st, err := w.takeStock(today)
		failed.add(err)

		w.isOverLimit = w.oversize(st, w.Retention, nil) != nil
		w.measureLag(st)
		isFull := false
		for _, l := range st {
			pastErr := w.finishSeries(ctx, l.past)
			failed.add(pastErr)
			cutErr := w.compressCut(ctx, l) // also after a failure, or older days would go in their place
			failed.add(cutErr)
			isFull = isFull || isDiskFull(pastErr) || isDiskFull(cutErr)
		}
		w.isOverLimit = false
		w.measureLag(st)
		if !w.Retention.LimitsSize() {
			return st, failed.first
		}

		w.measureAgain(st)
		hasDeleted, err := w.retain(ctx, w.oversize(st, w.Retention, nil), today, isFull)
		failed.add(err)
		if !isFull || !hasDeleted {
			return st, failed.first
		}
	}
}

// compressCut compresses the finished files of today, if there is a limit of size.
func (w *worker) compressCut(ctx context.Context, l *listing) error {
	if l.cut == nil || !w.Settings.Compress || w.sizeLimit(l.series) == 0 {
		return nil
	}
	for i, p := range l.cut.parts {
		if p.plain && p.compressed {
			// Leave a real conflict until the day is over, because the next number is in use.
			if isCopy, err := w.isCopy(ctx, l.name(l.cut.date, p.number)); !isCopy {
				return err
			}
		}
		if err := w.compressDay(ctx, l.cut.with(l.cut.parts[i:i+1]...)); err != nil {
			return err
		}
	}
	return nil
}

// measureAgain updates the sizes after a compression. An open file counts with at most the size at
// which the alert writer cuts it, because a larger one is about to be compressed.
func (w *worker) measureAgain(st stock) {
	for _, l := range st {
		for _, d := range l.all {
			w.measure(d)
		}
		for i, p := range l.open {
			if p.plain {
				l.open[i].bytes = min(p.bytes, w.sizeLimit(l.series)/dayfile.PartsPerLimit)
			}
		}
	}
}

// sizeLimit returns the strictest limit of size for a series in bytes, or 0 for none.
func (w *worker) sizeLimit(s series) int64 {
	if !w.Retention.LimitsSize() {
		return 0
	}
	return w.Retention.SizeOf(s.Dir, w.spaceOf(s).Total)
}

func (w *worker) spaceOf(s series) diskreserve.Space { return diskreserve.At(w.path(s.Dir)) }

// hasGrown reports whether a limit of size needs a round: since the last call, an open file was
// cut or has grown by a step, or a minute has begun.
func (w *worker) hasGrown() bool {
	if !w.Retention.LimitsSize() {
		return false
	}
	state := []int64{time.Now().Unix() / 60}
	for _, s := range analysisSeries {
		limit := w.sizeLimit(s)
		if open := w.linked(s); open != nil && limit > 0 {
			inode := int64(open.Sys().(*syscall.Stat_t).Ino)
			step := max(limit/stepsPerLimit, 1)
			state = append(state, inode, open.Size()/step)
		}
	}
	hasGrown := !slices.Equal(state, w.openState)
	w.openState = state
	return hasGrown
}
