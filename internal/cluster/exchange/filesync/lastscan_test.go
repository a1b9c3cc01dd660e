package filesync

import (
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/files/filetree"
)

// changedAt is a fake Tree whose files last changed at a fixed time. It implements only
// Quiet.
type changedAt struct {
	Tree
	at time.Time
}

func (h changedAt) Quiet(since time.Time) bool { return h.at.Before(since) }

func TestLastScan_CurrentWhileTheWatchIsQuiet(t *testing.T) {
	for name, c := range map[string]struct {
		changed bool
		age     time.Duration // maximum age passed to isCurrent
		after   time.Duration
		want    bool
	}{
		"younger than age": {age: 8 * time.Second, after: 7 * time.Second, want: true},
		"later":            {age: 8 * time.Second, after: 9 * time.Second},
		"after a change":   {changed: true, age: 8 * time.Second, after: 5 * time.Second},
		"age zero":         {after: time.Millisecond},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				tree := changedAt{at: time.Now()}
				time.Sleep(time.Second)
				last := lastScan{&filetree.Scan{}, time.Now()}
				time.Sleep(c.after)
				if c.changed {
					tree.at = time.Now()
				}
				if got := last.isCurrent(tree, c.age); got != c.want {
					t.Errorf("%v, want %v", got, c.want)
				}
			})
		})
	}
	if (lastScan{}).isCurrent(changedAt{}, time.Hour) {
		t.Error("a missing scan counts as current")
	}
}
