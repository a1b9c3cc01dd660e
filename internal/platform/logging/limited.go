package logging

import (
	"context"
	"log/slog"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"
)

// The burst and the sustained rate of a Limited logger. They allow about 25 MB a day.
const (
	lineBurst      = 200
	linesPerSecond = 2
)

// Limited returns a rate-limited logger for lines that peers can trigger, so that a
// peer can't fill the disk. It allows a burst of 200 lines and then two a second. It
// counts the lines that it drops, and logs that count before the next line.
func Limited(log *slog.Logger) *slog.Logger {
	return slog.New(limited{log.Handler(), &limit{rate: rate.NewLimiter(linesPerSecond, lineBurst)}})
}

type limited struct {
	slog.Handler
	limit *limit
}

type limit struct {
	rate    *rate.Limiter
	dropped atomic.Uint64 // lines dropped since the last line was written
}

// Handle implements slog.Handler.
func (h limited) Handle(ctx context.Context, r slog.Record) error {
	if !h.limit.rate.Allow() {
		h.limit.dropped.Add(1)
		return nil
	}
	if n := h.limit.dropped.Swap(0); n > 0 {
		left := slog.NewRecord(time.Now(), slog.LevelWarn, "Too many log lines of this kind; some were dropped", 0)
		left.AddAttrs(slog.Uint64("lines", n))
		if err := h.Handler.Handle(ctx, left); err != nil {
			return err
		}
	}
	return h.Handler.Handle(ctx, r)
}

// WithAttrs implements slog.Handler.
func (h limited) WithAttrs(attrs []slog.Attr) slog.Handler {
	return limited{h.Handler.WithAttrs(attrs), h.limit}
}

// WithGroup implements slog.Handler.
func (h limited) WithGroup(name string) slog.Handler {
	return limited{h.Handler.WithGroup(name), h.limit}
}
