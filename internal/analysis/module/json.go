package module

import (
	"testudo/internal/analysis/event"
	"testudo/internal/platform/cjson"
)

// ParseLog parses the event's log into d. If a string loses its text after an escaped NUL, it
// sets e.Cut, so that the node reports the loss.
func ParseLog(e *event.Event, d *cjson.Document) (root cjson.Value, ok bool) {
	if root, ok = d.Parse(e.Log); ok && d.HasCutString() {
		e.Cut |= event.CutValue
	}
	return root, ok
}
