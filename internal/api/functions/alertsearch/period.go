package alertsearch

import (
	"time"

	"testudo/internal/analysis/alerts/alertbucket"
	"testudo/internal/analysis/dayfile"
)

// period is a range of Unix milliseconds that includes both ends.
type period struct {
	First int64 `json:"first"`
	Last  int64 `json:"last"`
}

func periodOfBlock(b *alertbucket.Block) period { return period{b.Oldest, b.Newest} }

func periodOfDays(first, last int) period {
	return period{midnightOf(first).UnixMilli(), midnightOf(last).AddDate(0, 0, 1).UnixMilli() - 1}
}

// midnightOf returns the start of a day, as in dayfile.ID.
func midnightOf(day int) time.Time {
	year, month, date := dayfile.ID{Day: day}.Date().Date()
	return time.Date(year, month, date, 0, 0, 0, 0, time.Local)
}

func (p period) overlaps(other period) bool { return p.First <= other.Last && other.First <= p.Last }

// join returns the shortest period that contains both.
func (p period) join(other period) period {
	return period{min(p.First, other.First), max(p.Last, other.Last)}
}

func (p period) loss() Loss {
	l := Loss{Until: time.UnixMilli(p.Last)}
	if p.First > 0 {
		l.From = time.UnixMilli(p.First)
	}
	return l
}
