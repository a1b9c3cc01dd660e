package alertbucket

import (
	"container/list"
	"errors"
	"sync"
	"time"

	"testudo/internal/platform/objectstore"
)

const (
	// All snapshots of a Bucket share these bounds. Listings have a separate cache, so ranges can't evict them.
	maxListingBytes = 16 << 20
	maxRangeBytes   = 48 << 20

	entryBytes = 256 // the memory of an entry, without its texts

	// failureTime is how long a snapshot doesn't ask again for an object that is gone or archived.
	failureTime = time.Minute
)

// Snapshot returns a Bucket that repeats the store's first answer to each request, for as long as the
// cache has room for it. It doesn't see later uploads, so the caller decides when to take a new snapshot.
func (b *Bucket) Snapshot() *Bucket {
	s := *b
	s.snapshot = b.snapshots.Add(1)
	return &s
}

// Trim frees the cached answers that no snapshot has used since a time.
func (b *Bucket) Trim(since time.Time) {
	b.listings.trim(since)
	b.ranges.trim(since)
}

// request identifies the listing of a folder, or a range of an object.
type request struct {
	snapshot uint64 // 0 bypasses the cache
	name     string
	span     objectstore.Range
}

// answer is the store's answer to a request. Callers share its slices, and must not change them.
type answer struct {
	names []string
	data  []byte
	size  int64 // of the whole object
	err   error
}

// isUnreadable reports whether the object is gone or archived.
func (a answer) isUnreadable() bool {
	if a.err == nil {
		return false
	}
	return errors.Is(a.err, objectstore.ErrNotFound) || objectstore.CauseOf(a.err) == objectstore.Archived
}

func (a answer) isCacheable() bool {
	return a.err == nil || a.isUnreadable() || errors.Is(a.err, objectstore.ErrTooMany)
}

type cacheEntry struct {
	request
	answer
	bytes       int
	added, used time.Time
}

// cache holds the most recently used answers. It is safe for concurrent use.
type cache struct {
	limit int // in bytes

	mu        sync.Mutex
	bytes     int
	byRequest map[request]*list.Element
	byUse     list.List // of *cacheEntry, the most recent first
}

func newCache(limit int) *cache { return &cache{limit: limit, byRequest: map[request]*list.Element{}} }

// get returns the cached answer to a request, or else the result of ask.
func (c *cache) get(r request, ask func() answer) answer {
	if r.snapshot == 0 {
		return ask()
	}
	if a, ok := c.find(r); ok {
		return a
	}
	a := ask()
	if !a.isCacheable() {
		return a
	}
	return c.add(r, a)
}

func (c *cache) find(r request) (_ answer, ok bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	element := c.byRequest[r]
	if element == nil {
		return answer{}, false
	}
	e := element.Value.(*cacheEntry)
	if e.isUnreadable() && time.Since(e.added) >= failureTime {
		c.remove(element)
		return answer{}, false
	}
	e.used = time.Now()
	c.byUse.MoveToFront(element)
	return e.answer, true
}

// add caches a unless it is too large, and returns it. If a concurrent caller was faster, add returns
// that caller's answer.
func (c *cache) add(r request, a answer) answer {
	const stringBytes = 16
	e := &cacheEntry{request: r, answer: a, added: time.Now(), used: time.Now()}
	e.bytes = entryBytes + len(r.name) + len(a.data)
	for _, name := range a.names {
		e.bytes += stringBytes + len(name)
	}
	if e.bytes > c.limit/4 {
		return a
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	if first := c.byRequest[r]; first != nil {
		return first.Value.(*cacheEntry).answer
	}
	c.byRequest[r] = c.byUse.PushFront(e)
	c.bytes += e.bytes
	for c.bytes > c.limit {
		c.remove(c.byUse.Back())
	}
	return a
}

func (c *cache) trim(since time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for c.byUse.Len() > 0 && c.byUse.Back().Value.(*cacheEntry).used.Before(since) {
		c.remove(c.byUse.Back())
	}
}

// remove evicts an entry. The caller holds c.mu.
func (c *cache) remove(element *list.Element) {
	e := c.byUse.Remove(element).(*cacheEntry)
	delete(c.byRequest, e.request)
	c.bytes -= e.bytes
}
