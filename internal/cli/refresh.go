package cli

import (
	"time"

	"testudo/internal/platform/screen"
)

// refreshLoop calls fetch and show once per interval, the given number of times or
// forever if times is 0. It returns nil if a signal ends the loop.
func refreshLoop[P any](e *env, every time.Duration, times int, fetch func() P, show func(*screen.Screen, P) error) error {
	out := screen.New(e.out)
	ticker := time.NewTicker(every)
	defer ticker.Stop()
	for n := 1; ; n++ {
		p := fetch()
		if e.ctx.Err() != nil {
			break
		}
		if err := show(out, p); err != nil {
			return err
		}
		if n == times {
			break
		}
		select {
		case <-ticker.C:
			continue
		case <-e.ctx.Done():
		}
		break
	}
	out.Leave()
	if e.signal() != 0 {
		return nil // Ctrl-C is the normal way to stop
	}
	return e.ctx.Err()
}
