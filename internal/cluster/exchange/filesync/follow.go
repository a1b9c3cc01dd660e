package filesync

import (
	"context"
	"time"

	"testudo/internal/files/filetree"
	"testudo/internal/platform/monotime"
	"testudo/internal/platform/wakeup"
)

// settleDelay is how long the files must stay unchanged before a scan, so that copying
// many files counts as one change.
const settleDelay = 50 * time.Millisecond

// maxSettleDelay limits the wait for a scan when the files keep changing, as when many
// agents enrol.
const maxSettleDelay = 2 * time.Second

// lastScan is the most recent scan of a tree.
type lastScan struct {
	scan *filetree.Scan
	at   time.Time // when the scan started
}

// isCurrent reports whether the scan can be reused. The file watcher must have seen no
// change since, and the scan must be younger than age.
func (l lastScan) isCurrent(tree Tree, age time.Duration) bool {
	return l.scan != nil && time.Since(l.at) < age && tree.Quiet(l.at)
}

// scanThrottle delays scans after large changes. Without it, a large client.keys would
// be hashed and sent to every node continuously while many agents enrol.
type scanThrottle struct{ until monotime.Time }

const (
	// throttleBytes limits how many bytes of changed files are hashed per second, on
	// average, when the file watcher triggers the scans.
	throttleBytes = 16 << 20
	// maxThrottle is the longest time for which a scan is delayed.
	maxThrottle = time.Second
)

// after is called after a scan that has read the given number of bytes. It delays the
// next scan in proportion to that number.
func (r *scanThrottle) after(bytes int64) {
	d := min(time.Duration(float64(bytes)/throttleBytes*float64(time.Second)), maxThrottle)
	r.until.Store(time.Now().Add(d))
}

// remaining returns the rest of the delay.
func (r *scanThrottle) remaining() time.Duration { return max(time.Until(r.until.Load()), 0) }

// follow watches the tree and sends to wake once changes have settled. It returns when
// ctx ends.
func follow(ctx context.Context, tree Tree, throttle *scanThrottle, wake chan<- struct{}) error {
	changed := make(chan struct{}, 1)
	done := make(chan error, 1)
	go func() { done <- tree.Watch(ctx, changed) }()
	quiet := time.NewTimer(time.Hour)
	quiet.Stop()
	var first time.Time // time of the first change since wake was last notified; zero if none
	for {
		select {
		case <-changed:
			if first.IsZero() {
				first = time.Now()
			}
			quiet.Reset(max(0, throttle.remaining(), min(settleDelay, maxSettleDelay-time.Since(first))))
		case <-quiet.C:
			first = time.Time{}
			wakeup.Notify(wake)
		case err := <-done:
			return err
		}
	}
}
