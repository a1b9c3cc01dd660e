package nodeinfo

import "sync/atomic"

const (
	// keptFilters is the number of parsed get_nodes arguments in the cache. Clients
	// tend to repeat the same few arguments.
	keptFilters = 8
	// maxKept is the size in bytes of the largest argument that is cached.
	maxKept = 4 << 10
)

// recentFilters caches the most recently parsed arguments of get_nodes. The zero value
// is an empty cache.
type recentFilters struct {
	next atomic.Uint32
	list [keptFilters]atomic.Pointer[askedNodes]
}

type askedNodes struct {
	argument string
	filter   NodeFilter
}

// find returns the cached filter for an argument. The caller must not modify its
// slices.
func (r *recentFilters) find(argument []byte) (f NodeFilter, ok bool) {
	for i := range r.list {
		if a := r.list[i].Load(); a != nil && a.argument == string(argument) {
			return a.filter, true
		}
	}
	return f, false
}

// keep caches a filter in place of the oldest one, unless the argument is too long.
func (r *recentFilters) keep(argument []byte, f NodeFilter) {
	if len(argument) <= maxKept {
		place := r.next.Add(1) % keptFilters
		r.list[place].Store(&askedNodes{string(argument), f})
	}
}
