// Package statusview holds the parts of /status that combine several components, or that add metrics
// or an explanation for "testudo doctor" to a component's counters (docs/monitoring.md).
package statusview

import (
	"fmt"
	"time"

	"testudo/internal/cluster/exchange/health"
)

// OptionalTime returns nil for the zero time, which /status then leaves out.
func OptionalTime(t time.Time) *time.Time {
	if t.IsZero() {
		return nil
	}
	return &t
}

func note(format string, args ...any) health.Finding {
	return health.Finding{Severity: health.Note, Text: fmt.Sprintf(format, args...)}
}
