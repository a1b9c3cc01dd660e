package forward

import (
	"os"
	"testing"
	"time"

	"testudo/internal/testkit/check"
)

// A new installation has run before the restore. Both sides have delivered one alert, and another waits.
func TestRestore_DeliversBothBacklogsOnce(t *testing.T) {
	const day = "2000/Jan/ossec-alerts-01"
	for _, isBulk := range []bool{false, true} {
		inVirtualTime(t, func(s *testHome) {
			start := func(h *testHome) {
				if isBulk {
					h.startBulk()
				} else {
					h.start(Destination{})
				}
			}
			lost := newTestHome(s.t, JSON)
			for name, h := range map[string]*testHome{"old": lost, "new": s} {
				start(h)
				h.alert(name + " sent")
				h.expect(2*time.Second, name+" sent")
				h.stop()
				h.alert(name)
			}
			name := lost.all[0].stateFile
			position, _ := lost.home.ReadFile(name)
			text, _ := os.ReadFile(lost.path(day))
			arrival := Arrival{Kind: Added, File: day + "-001.json", From: day + ".json", Size: int64(len(text))}
			restore := Restore{Home: s.home, Archived: map[string][]byte{name: position}, Arrivals: []Arrival{arrival}}
			files, err := restore.Positions()
			check.Must(s.t, err)
			check.Must(s.t, s.home.WriteFile(name, files[name], 0o640))
			s.rotate(day + "-001")
			s.write(string(text))
			s.alert("later")
			start(s)
			if isBulk {
				s.expect(2*time.Second, "new+old+later")
			} else {
				s.expect(2*time.Second, "new", "old", "later")
			}
			start(s)
			s.expect(2 * time.Second)
			s.stop()
			if left := s.all[0].state.Delivered; left != nil {
				s.t.Errorf("the state still has %v", left)
			}
		})
	}
}

// The backup's position is old, and has another path because the destination's settings have changed.
func TestRestore_KeepsTheNewerPosition(t *testing.T) {
	inVirtualTime(t, func(s *testHome) {
		s.start(Destination{Settings: "old"})
		name := s.all[0].stateFile
		position, _ := s.home.ReadFile(name)
		s.start(Destination{Settings: "new"})
		s.stop()
		files, err := Restore{Home: s.home, Archived: map[string][]byte{name: position}}.Positions()
		if len(files) > 0 || err != nil {
			s.t.Errorf("got %q, %v", files, err)
		}
	})
}
