package status

import "time"

// lossWarningTime is how long the warning stays after the last loss.
const lossWarningTime = 10 * time.Minute

// Losses raises a warning when a counter of lost items grows, and clears it after ten
// minutes without growth. It isn't safe for concurrent use.
type Losses struct {
	Health    *Board
	Condition Declaration

	count uint64
	grown time.Time
}

// Update raises or clears the warning, given the current value of the counter. It calls
// describe only if the counter has grown.
func (l *Losses) Update(now time.Time, count uint64, describe func() (detail, remedy string)) {
	switch {
	case count > l.count:
		l.count, l.grown = count, now
		detail, remedy := describe()
		l.Health.Raise(l.Condition, detail, remedy)
	case !l.grown.IsZero() && now.Sub(l.grown) >= lossWarningTime:
		l.grown = time.Time{} // clear the warning only once, because another Losses may use the same name
		l.Health.Clear(l.Condition)
	}
}
