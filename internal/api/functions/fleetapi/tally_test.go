package fleetapi

import (
	"strings"
	"testing"
	"time"

	"testudo/internal/agents/vulnerability/feed"
)

// A feed of Windows that lacks a month has a recent date, so its age doesn't show the fault.
func TestFaults_NameAFeedThatIsHeldBack(t *testing.T) {
	now := time.Now()
	info := &feed.Info{Name: feed.Name(feed.Windows), Published: now}
	whole := Coverage{Feeds: []Feed{FeedAt(now, info, false)}}
	if faults := whole.Faults(); len(faults) > 0 {
		t.Errorf("a whole feed has the faults %q", faults)
	}

	info.Held = []feed.Hold{{Part: "2025-Feb", Cause: feed.DownloadFails}}
	held := Coverage{Feeds: []Feed{FeedAt(now, info, false)}}
	if faults := held.Faults(); len(faults) != 1 || !strings.Contains(faults[0], "held back") {
		t.Errorf("a feed without its latest month has the faults %q", faults)
	}
}
