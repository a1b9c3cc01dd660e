package service

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	"testudo/internal/installation/config"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
)

// memoryFull is the condition of a node whose frequency rules forget events too early.
const memoryFull = "correlation-memory-full"

// calmTime is how long the condition stays after the last such event.
const calmTime = 10 * time.Minute

// memoryBytes returns the size of each memory of the frequency rules. A site that has
// raised <memory_size> keeps room for that many events of 1 KiB.
func (s *Service) memoryBytes() int64 {
	return max(s.c.MemoryBytes, int64(s.c.Settings.MemorySize)<<10)
}

// watchMemory reports a full memory of the frequency rules, until ctx ends.
func (s *Service) watchMemory(ctx context.Context) error {
	ticks := time.NewTicker(time.Second)
	defer ticks.Stop()
	var failures logging.Recurring
	var calm <-chan time.Time
	reported := make(map[int]uint64) // evicted events by memory
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-calm:
			s.c.Health.Clear(memoryFull)
			failures.Recovered(s.log, "The memory of frequency rules has room again.")
		case <-ticks.C:
		}
		for i, u := range s.engine.MemoryUsage() {
			if u.Evicted == reported[i] {
				continue
			}
			reported[i], calm = u.Evicted, time.After(calmTime)
			text := fmt.Sprintf("The memory of frequency rules is full at %v. Rule %d takes the most room; it forgets its idle keys early and can miss slow attacks.",
				config.ByteSize(u.Limit), u.EvictedFrom)
			const remedy = "Shorten the rule's timeframe, or raise correlation.memory_bytes in etc/testudo.yaml."
			s.c.Health.Raise(memoryFull, status.Warning, text, remedy)
			failures.Fail(s.log, slog.LevelWarn, "The memory of frequency rules is full, so a rule can miss slow attacks. "+remedy, slog.Int("rule", u.EvictedFrom))
		}
	}
}
