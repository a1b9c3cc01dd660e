package pairtest

import (
	"cmp"
	"maps"
	"slices"
)

// Pending tracks which rows of a fake database still have to be sent. The caller must
// hold the database's lock when it calls any method, or the function that Take returns.
type Pending[K cmp.Ordered] struct {
	version  int
	versions map[K]int
}

// Change marks a row as modified, so that it has to be sent.
func (p *Pending[K]) Change(key K) {
	if p.versions == nil {
		p.versions = map[K]int{}
	}
	p.version++
	p.versions[key] = p.version
}

// Remove forgets a deleted row.
func (p *Pending[K]) Remove(key K) { delete(p.versions, key) }

// Len returns the number of pending rows.
func (p *Pending[K]) Len() int { return len(p.versions) }

// Keys returns the sorted keys of the pending rows.
func (p *Pending[K]) Keys() []K { return slices.Sorted(maps.Keys(p.versions)) }

// Take records that rows are being sent. Call the returned function once the peer has
// acknowledged them. It clears the pending mark of the rows that haven't changed since
// Take, and returns their keys.
func (p *Pending[K]) Take(keys []K) (arrived func() []K) {
	sent := make(map[K]int, len(keys))
	for _, key := range keys {
		sent[key] = p.versions[key]
	}
	return func() (done []K) {
		for key, version := range sent {
			if p.versions[key] == version {
				delete(p.versions, key)
				done = append(done, key)
			}
		}
		return done
	}
}
