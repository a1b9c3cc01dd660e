package wdb

import (
	"maps"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"testudo/internal/installation/release"
)

// actorStats counts the requests to one database (actor), and the time spent on them.
type actorStats struct {
	received atomic.Int64
	verbs    []verbStats
}

type verbStats struct{ received, micros atomic.Int64 }

func newActorStats(verbs int) *actorStats { return &actorStats{verbs: make([]verbStats, verbs)} }

// begin starts timing a request; i is the index of its command in a.verbs. The returned
// function records the request and its duration.
func (a *actorStats) begin(i int) func() {
	started := time.Now()
	return func() {
		a.verbs[i].received.Add(1)
		a.verbs[i].micros.Add(time.Since(started).Microseconds())
	}
}

// count records a request for a verb without timing it.
func (a *actor) count(verb string) {
	a.stats.received.Add(1)
	if i, listed := a.byName[verb]; listed {
		a.stats.verbs[i].received.Add(1)
	}
}

// appendStats appends one statistic for all databases (actors), as a JSON object in
// Wazuh's format:
// {"PREFIX":total,"PREFIX_breakdown":{"ACTOR":n,"ACTOR_breakdown":{...}}}. The function
// figure returns the statistic for one command, and whole returns it for one actor.
func (s *Server) appendStats(dst []byte, prefix string, figure func(*verbStats) int64, whole func(*actorStats) int64) []byte {
	var sum int64
	var parts []byte
	for i, name := range slices.Sorted(maps.Keys(s.actors)) {
		a := s.actors[name]
		n := whole(a.stats)
		sum += n
		if i > 0 {
			parts = append(parts, ',')
		}
		parts = appendFigure(parts, name, n)
		parts = append(parts, `,"`+name+`_breakdown":`...)
		parts = a.appendBreakdown(parts, s.o.Release.Get(), figure)
	}
	dst = appendFigure(append(dst, '{'), prefix, sum)
	dst = append(dst, `,"`+prefix+`_breakdown":{`...)
	return append(append(dst, parts...), "}}"...)
}

// appendBreakdown writes {"db":{...},"tables":{"GROUP":{...}}}, with the verbs that the
// release lists.
func (a *actor) appendBreakdown(dst []byte, r release.Release, figure func(*verbStats) int64) []byte {
	verbs := slices.DeleteFunc(slices.Clone(a.verbs), func(v verb) bool { return !r.ListsInStatistics(v.name) })
	dst = append(dst, '{')
	tables := false
	for i := 0; i < len(verbs); {
		group := verbs[i].group
		if group != "db" && !tables {
			tables = true
			dst = append(dst, `,"tables":{`...)
		} else if i > 0 {
			dst = append(dst, ',')
		}
		dst = append(dst, `"`+group+`":{`...)
		for first := true; i < len(verbs) && verbs[i].group == group; i, first = i+1, false {
			if !first {
				dst = append(dst, ',')
			}
			dst = appendFigure(dst, verbs[i].name, figure(&a.stats.verbs[a.byName[verbs[i].name]]))
		}
		dst = append(dst, '}')
	}
	if tables {
		dst = append(dst, '}')
	}
	return append(dst, '}')
}

func appendFigure(dst []byte, name string, n int64) []byte {
	dst = append(append(append(dst, '"'), name...), `":`...)
	return strconv.AppendInt(dst, n, 10)
}
