package alert

import (
	"fmt"
	"strings"
	"testing"
	"unsafe"

	"testudo/internal/analysis/event"
)

// The cases follow each other in one cache, and their names share one buffer as a decoder's do.
// The hash reads only the ends of a name, so the first two get the same slot.
func TestLayouts_FitOnlyTheirOwnFields(t *testing.T) {
	var r Renderer
	buffer := make([]byte, 64)
	for range 2 {
		for _, tc := range []struct{ name, value, user, want string }{
			{"win.eventdata.a.processId", "1", "", `{"win":{"eventdata":{"a":{"processId":"1"}}},"dstuser":"x"}`},
			{"win.eventdata.b.processId", "2", "", `{"win":{"eventdata":{"b":{"processId":"2"}}},"dstuser":"x"}`},
			{"win.eventdata.b.processId", "", "", `{"dstuser":"x"}`},
			{"win.eventdata.b.processId", "", "root", `{"dstuser":"root"}`},
			{"", "3", "root", `{"dstuser":"root","":"3"}`},
		} {
			name := unsafe.String(&buffer[0], copy(buffer, tc.name))
			e := &event.Event{Dynamic: []event.DynamicField{{Name: name, Value: tc.value}, {Name: "dstuser", Value: "x"}}}
			if tc.user != "" {
				e.Static.Set(event.DstUser, tc.user)
			}
			if got := string(r.appendData(nil, e, new(Outline))); got != `,"data":`+tc.want {
				t.Errorf("%+v: got %s", tc, got)
			}
		}
	}
}

func TestLayouts_KeepNoLargeOnes(t *testing.T) {
	var c layouts
	for length, isKept := range map[int]bool{10: true, maxCachedNames: false} {
		fields := []event.DynamicField{{Name: strings.Repeat("n", length), Value: "v"}}
		if first, second := c.of(fields, &event.Fields{}), c.of(fields, &event.Fields{}); first == second != isKept {
			t.Errorf("a name of %d bytes: kept is %v", length, !isKept)
		}
	}
}

func BenchmarkLayouts(b *testing.B) {
	var c layouts
	fields, static := make([]event.DynamicField, 35), &event.Fields{}
	for i := range fields {
		fields[i] = event.DynamicField{Name: fmt.Sprint("win.eventdata.field", i), Value: "v"}
	}
	b.Run("cached", func(b *testing.B) {
		for b.Loop() {
			c.of(fields, static)
		}
	})
	b.Run("new", func(b *testing.B) {
		for b.Loop() {
			newLayout(fields, static)
		}
	})
}
