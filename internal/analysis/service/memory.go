package service

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	"testudo/internal/installation/config"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
)

// calmTime is how long the memoryFull health condition stays raised after the last
// event was evicted.
const calmTime = 10 * time.Minute

// memoryFull means that a frequency rule forgets events early
// (docs/reference/rules.md#memory-for-counts).
var memoryFull = status.Declaration{
	Name:     "correlation-memory-full",
	Severity: status.Warning,
	Title:    "The memory of frequency rules is full",
}

// memoryBytes returns the size limit of each store in which frequency rules keep
// earlier events. It allows at least 1 KiB for each event that <memory_size> asks for.
func (s *Service) memoryBytes() int64 {
	return max(s.c.MemoryBytes, int64(s.c.Settings.MemorySize)<<10)
}

// watchMemory raises a health condition whenever frequency rules run out of memory and
// have to evict events. It runs until ctx ends.
func (s *Service) watchMemory(ctx context.Context) error {
	var failures logging.Recurring
	var calm <-chan time.Time
	reported := make(map[int]uint64) // evictions reported so far, by index in MemoryUsage
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-calm:
			s.c.Health.Clear(memoryFull)
			failures.Recovered(s.log, "The memory of frequency rules is no longer full.")
		case <-lifecycle.Tick(time.Second):
		}
		for i, u := range s.engine.MemoryUsage() {
			if u.Evicted == reported[i] {
				continue
			}
			reported[i], calm = u.Evicted, time.After(calmTime)
			text := fmt.Sprintf("The memory of frequency rules is full at %v. Rule %d uses the most; its oldest events are evicted early, so it can miss slow attacks.",
				config.ByteSize(u.Limit), u.EvictedFrom)
			const remedy = "Shorten the rule's timeframe, or raise correlation.memory_bytes in etc/testudo.yaml."
			s.c.Health.Raise(memoryFull, text, remedy)
			failures.Fail(s.log, slog.LevelWarn, "The memory of frequency rules is full, so a rule can miss slow attacks. "+remedy, slog.Int("rule", u.EvictedFrom))
		}
	}
}
