package audit

import (
	"cmp"
	"net/http"
	"net/netip"
	"slices"
	"sync"
	"time"
)

// Limits on the logins and on the refusals of unauthenticated callers, per floodWindow.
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

// source is the key by which entries are grouped for counting.
type source struct {
	user         string // only of a successful login, since a guesser chooses the name
	network      netip.Prefix
	via          string
	kind         Kind
	status, code int
	isOnMaster   bool
}

// sourceOf returns an entry's source. It counts an IPv6 client by its /64, in which it can choose any address.
func sourceOf(e Entry) source {
	address := e.Address.Unmap()
	bits := address.BitLen()
	if address.Is6() && !address.IsLoopback() {
		bits = 64
	}
	network, _ := address.Prefix(bits) // bits is in range
	return source{network: network, via: e.Via, kind: e.Kind, status: e.Status, code: e.Code, isOnMaster: e.IsOnMaster}
}

// entry returns an entry with the fields that all entries of the source share.
func (s source) entry(action string) Entry {
	e := Entry{User: s.user, Via: s.via, Action: action, Status: s.status, Code: s.code, IsOnMaster: s.isOnMaster}
	if s.network.IsSingleIP() {
		e.Address = s.network.Addr()
	} else if s.network.IsValid() {
		e.Object = "network=" + s.network.String()
	}
	return e
}

// flood counts the entries of the current window. The zero value is ready to use.
// Each joined worker has its own maxSources, because it can state any addresses.
type flood struct {
	mu      sync.Mutex
	counts  map[source]int
	sources map[string]int // by Via: the keys in counts
	unknown map[string]int // by Via: the refusals from further sources
}

// admit counts a refusal and reports whether it should be recorded individually.
func (f *flood) admit(e Entry) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	count := f.count(sourceOf(e))
	if count == 0 {
		f.unknown[e.Via]++
	}
	return count > 0 && count <= linesPerSource
}

// admitKnown is like admit for a successful login, which other sources can't crowd out.
func (f *flood) admitKnown(e Entry) bool {
	from := sourceOf(e)
	from.user = e.User
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.count(from) <= linesPerSource
}

// count adds an entry, and returns the source's number of entries, or 0 if there is no room for it.
func (f *flood) count(from source) int {
	if f.counts == nil {
		f.counts = map[source]int{}
		f.sources = map[string]int{}
		f.unknown = map[string]int{}
	}
	if f.counts[from] == 0 {
		if f.sources[from.via] == maxSources {
			return 0
		}
		f.sources[from.via]++
	}
	f.counts[from]++
	return f.counts[from]
}

// reset starts a new window. It returns a line with the given action for each source with omitted
// entries, the largest number first.
func (f *flood) reset(action string) (summaries []line) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for from, count := range f.counts {
		if count > linesPerSource {
			summaries = append(summaries, summaryOf(from.entry(action), count-linesPerSource))
		}
	}
	for via, count := range f.unknown {
		summaries = append(summaries, summaryOf(Entry{Via: via, Action: action}, count))
	}
	slices.SortFunc(summaries, func(a, b line) int { return cmp.Compare(b.Omitted, a.Omitted) })
	f.counts, f.sources, f.unknown = nil, nil, nil
	return summaries
}

func summaryOf(e Entry, omitted int) line {
	summary := lineOf(e)
	summary.Omitted = omitted
	return summary
}
