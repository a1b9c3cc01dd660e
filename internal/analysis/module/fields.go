package module

import (
	"fmt"
	"strings"

	"testudo/internal/analysis/event"
	"testudo/internal/platform/jsontext"
)

// CheckPlace returns an error unless the event's location equals place, ignoring the agent
// prefix "(NAME) ADDRESS->".
func CheckPlace(e *event.Event, place string) error {
	got := e.Location
	if strings.HasPrefix(got, "(") {
		_, got, _ = strings.Cut(got, ">")
	}
	if got != place {
		return fmt.Errorf("the location is %q instead of %q", got, place)
	}
	return nil
}

// AddField adds a dynamic field to an event.
func AddField(e *event.Event, name, value string) {
	e.Dynamic = append(e.Dynamic, event.DynamicField{Name: name, Value: value})
}

// ListField turns a comma-separated list into the value of a field that alerts show as
// an array: `["a", " b"]` for "a, b,". It drops empty items and keeps blanks.
func ListField(list string) string {
	var short [256]byte
	text := append(short[:0], '[')
	for item := range strings.SplitSeq(list, ",") {
		if item == "" {
			continue
		}
		if len(text) > 1 {
			text = append(text, ", "...)
		}
		text = jsontext.AppendRaw(text, item)
	}
	return string(append(text, ']'))
}
