package localnode

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"syscall"
	"time"

	"testudo/internal/analysis/notify/bucketout"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/ops/ctl"
	"testudo/internal/platform/terminal"
)

// killTimeout bounds the wait after SIGKILL. A process blocked on a hung disk may not
// exit.
const killTimeout = 10 * time.Second

// Stopped is the outcome of [Stop].
type Stopped struct {
	PID     int    `json:"pid,omitempty"` // 0 if no node was running
	Killed  bool   `json:"killed"`
	Warning string `json:"warning,omitempty"` // set if the bucket may lack some of the node's records
}

// Stop stops the node in dir, if it is running. If the node hasn't exited within timeout, Stop
// fails or, with kill, kills it.
func Stop(ctx context.Context, dir string, timeout time.Duration, kill bool) (r Stopped, err error) {
	stop := func(signal syscall.Signal, timeout time.Duration) (int, error) {
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		return ctl.Stop(ctx, dir, signal)
	}
	r.PID, err = stop(syscall.SIGTERM, timeout)
	if errors.Is(err, context.DeadlineExceeded) {
		if !kill {
			return r, fmt.Errorf("process %d hasn't exited within %s; see %s, or kill it with 'testudo stop --kill'",
				r.PID, timeout, layout.ClusterLog)
		}
		r.Killed = true
		_, err = stop(syscall.SIGKILL, killTimeout)
	}
	switch {
	case errors.Is(err, fs.ErrPermission):
		return r, fmt.Errorf("stop the node in %s: %w; run this as root, or as the account that runs the node", dir, err)
	case err != nil:
		return r, fmt.Errorf("stop the node in %s: %w", dir, err)
	}
	if r.PID != 0 {
		r.Warning = uploadWarning(dir)
	}
	return r, nil
}

// uploadWarning says what a stopped node hasn't uploaded. It returns "" if nothing is left, or without a bucket.
func uploadWarning(dir string) string {
	cfg, _ := config.Load(config.LoadOptions{Home: dir}) // only the bucket matters
	var left int64
	for _, d := range bucketout.Destinations(bucketout.Options{Settings: bucketout.SettingsOf(cfg)}) {
		waiting, err := d.Mirror.Inspect()
		if err != nil {
			return fmt.Sprintf("Can't tell whether the bucket has all of the node's alerts: %v. Keep its disk.", err)
		}
		left += waiting.Bytes
	}
	if left == 0 {
		return ""
	}
	return fmt.Sprintf("The bucket lacks %s of the node's alerts; see %s. Keep its disk, and start it again to upload them.",
		terminal.Size(left), layout.ClusterLog)
}
