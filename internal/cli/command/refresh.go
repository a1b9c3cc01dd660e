package command

import (
	"fmt"
	"time"

	"testudo/internal/platform/terminal"
)

// RefreshLoop calls fetch and show once per interval, the given number of times or
// forever if times is 0. It returns nil if a signal ends the loop.
func RefreshLoop[P any](e *Env, every time.Duration, times int, fetch func() P, show func(*terminal.Screen, P) error) error {
	out := terminal.New(e.Out)
	ticker := time.NewTicker(every)
	defer ticker.Stop()
	for n := 1; ; n++ {
		p := fetch()
		if e.Ctx.Err() != nil {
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
		case <-e.Ctx.Done():
		}
		break
	}
	out.Leave()
	if e.Signal() != 0 {
		return nil // Ctrl-C is the normal way to stop
	}
	return e.Ctx.Err()
}

// minRefresh is the shortest refresh interval in watch mode. It limits the load on the node.
const minRefresh = 100 * time.Millisecond

// CheckRefresh checks the value of --every.
func CheckRefresh(every time.Duration) error {
	if every < minRefresh {
		return fmt.Errorf("--every must be at least %s", minRefresh)
	}
	return nil
}
