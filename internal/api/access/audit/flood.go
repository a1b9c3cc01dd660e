package audit

import (
	"cmp"
	"net/http"
	"net/netip"
	"slices"
	"sync"
	"time"
)

// Limits on the logged refusals of unauthenticated callers, per floodWindow.
const (
	floodWindow    = time.Minute
	linesPerSource = 20
	maxSources     = 100
)

// codeBlocked is the error number for a blocked address.
const codeBlocked = 6000

// canFlood reports whether a client could cause unlimited refusals like e, because they
// need no valid credentials or aren't subject to the request rate limit.
func (e Entry) canFlood() bool {
	switch e.Status {
	case http.StatusUnauthorized, http.StatusRequestEntityTooLarge, http.StatusTooManyRequests:
		return true
	}
	return e.Code == codeBlocked
}

// source is the key by which refusals are grouped for counting.
type source struct {
	address      netip.Addr
	status, code int
}

// flood counts the refusals of the current window. The zero value is ready to use.
type flood struct {
	mu      sync.Mutex
	counts  map[source]int
	unknown int // refusals from new sources once counts is full
}

// admit counts e and reports whether it should be logged individually.
func (f *flood) admit(e Entry) bool {
	from := source{e.Address, e.Status, e.Code}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.counts[from] == 0 && len(f.counts) == maxSources {
		f.unknown++
		return false
	}
	if f.counts == nil {
		f.counts = make(map[source]int)
	}
	f.counts[from]++
	return f.counts[from] <= linesPerSource
}

// reset starts a new window. It returns a line for each source with omitted refusals, the
// largest number first.
func (f *flood) reset() (summaries []line) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for from, count := range f.counts {
		if count > linesPerSource {
			entry := Entry{Address: from.address, Status: from.status, Code: from.code}
			summaries = append(summaries, line{Entry: entry, Omitted: count - linesPerSource})
		}
	}
	if f.unknown > 0 {
		summaries = append(summaries, line{Omitted: f.unknown})
	}
	slices.SortFunc(summaries, func(a, b line) int { return cmp.Compare(b.Omitted, a.Omitted) })
	f.counts, f.unknown = nil, 0
	return summaries
}
