package nodeinfo

import "sync/atomic"

const (
	// cachedFilters is the capacity of the cache of parsed get_nodes arguments. It can
	// be small, because clients tend to repeat the same few arguments.
	cachedFilters = 8
	// maxCachedArgument is the size in bytes of the largest argument that is cached.
	maxCachedArgument = 4 << 10
)

// filterCache caches the most recently parsed arguments of get_nodes. The zero value
// is an empty cache.
type filterCache struct {
	next atomic.Uint32
	list [cachedFilters]atomic.Pointer[cachedFilter]
}

type cachedFilter struct {
	argument string
	filter   NodeFilter
}

// find returns the cached filter for an argument. The caller must not modify its
// slices.
func (r *filterCache) find(argument []byte) (f NodeFilter, ok bool) {
	for i := range r.list {
		if a := r.list[i].Load(); a != nil && a.argument == string(argument) {
			return a.filter, true
		}
	}
	return f, false
}

// add caches a filter in place of the oldest one, unless the argument is too long.
func (r *filterCache) add(argument []byte, f NodeFilter) {
	if len(argument) <= maxCachedArgument {
		place := r.next.Add(1) % cachedFilters
		r.list[place].Store(&cachedFilter{string(argument), f})
	}
}
