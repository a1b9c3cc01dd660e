package status

import "time"

// lossTime is how long losses are shown after the last one.
const lossTime = 10 * time.Minute

// Losses puts up a warning when a counter of lost things has grown, and takes it down
// when it hasn't for ten minutes. It is for one goroutine.
type Losses struct {
	Board *Board
	Name  string

	count uint64
	grown time.Time
}

// Look takes the counter as it is now. describe is called if it has grown.
func (l *Losses) Look(now time.Time, count uint64, describe func() (detail, remedy string)) {
	switch {
	case count > l.count:
		l.count, l.grown = count, now
		detail, remedy := describe()
		l.Board.Raise(l.Name, Warning, detail, remedy)
	case now.Sub(l.grown) >= lossTime:
		l.Board.Clear(l.Name)
	}
}
