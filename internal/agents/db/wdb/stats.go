package wdb

import (
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"testudo/internal/installation/wazuhversion"
	"testudo/internal/platform/sorted"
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
	for i, name := range sorted.Keys(s.actors) {
		a := s.actors[name]
		n := whole(a.stats)
		sum += n
		if i > 0 {
			parts = append(parts, ',')
		}
		parts = appendFigure(parts, name, n)
		parts = append(parts, `,"`+name+`_breakdown":`...)
		parts = a.appendBreakdown(parts, s.o.Release.Get(), prefix == "execution", figure)
	}
	dst = appendFigure(append(dst, '{'), prefix, sum)
	dst = append(dst, `,"`+prefix+`_breakdown":{`...)
	return append(append(dst, parts...), "}}"...)
}

// appendBreakdown appends {"db":{...},"tables":{"GROUP":{...}}} for the verbs that release
// r lists in its statistics. In a.verbs, the verbs of each group must be adjacent, and the
// group "db" must come first.
func (a *actor) appendBreakdown(dst []byte, r wazuhversion.Release, timed bool, figure func(*verbStats) int64) []byte {
	dst = append(dst, `{"db":{`...)
	open := []string{"db"} // the currently open JSON objects
	if timed && a.opens {
		dst = appendFigure(dst, "open", 0) // always 0, because we count the time for opening files under each verb
	}
	for i, v := range a.verbs {
		if !r.ListsInStatistics(v.name) {
			continue
		}
		path := []string{"db"}
		if v.group != "db" {
			path = strings.Split("tables."+v.group, ".")
		}
		for len(open) > len(path) || !slices.Equal(open, path[:len(open)]) {
			dst, open = append(dst, '}'), open[:len(open)-1]
		}
		if dst[len(dst)-1] != '{' {
			dst = append(dst, ',')
		}
		for _, name := range path[len(open):] {
			dst = append(dst, `"`+name+`":{`...)
		}
		dst, open = appendFigure(dst, v.name, figure(&a.stats.verbs[i])), path
	}
	return append(dst, strings.Repeat("}", len(open)+1)...)
}

func appendFigure(dst []byte, name string, n int64) []byte {
	dst = append(append(append(dst, '"'), name...), `":`...)
	return strconv.AppendInt(dst, n, 10)
}
