package hostfacts

import (
	"hash/maphash"
	"maps"
	"slices"
	"sync"
	"unique"
	"weak"
)

// Pool lets hosts with equal lists share them. It keeps no host alive. The zero value is ready for
// concurrent use.
type Pool struct {
	mu      sync.Mutex
	hash    maphash.Hash
	hosts   map[uint64]weak.Pointer[Host] // the latest host for each hash of lists
	pruneAt int                           // the size of hosts at which its dead entries are removed
}

// Share gives a new host the lists of an earlier one, if they are equal.
func (p *Pool) Share(h *Host) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.hash.Reset()
	hashList(&p.hash, h.Packages)
	hashList(&p.hash, h.Ports)
	hashList(&p.hash, h.Failed)
	hashList(&p.hash, h.Passed)
	sum := p.hash.Sum64()

	if twin := p.hosts[sum].Value(); twin != nil && h.hasListsOf(twin) {
		h.Packages = twin.Packages
		h.Ports = twin.Ports
		h.Failed = twin.Failed
		h.Passed = twin.Passed
	}
	if p.hosts == nil {
		p.hosts = map[uint64]weak.Pointer[Host]{}
	}
	p.hosts[sum] = weak.Make(h)
	if len(p.hosts) >= p.pruneAt {
		maps.DeleteFunc(p.hosts, func(_ uint64, host weak.Pointer[Host]) bool { return host.Value() == nil })
		p.pruneAt = 2 * len(p.hosts)
	}
}

func hashList[T comparable](hash *maphash.Hash, list []unique.Handle[T]) {
	maphash.WriteComparable(hash, len(list))
	for _, item := range list {
		maphash.WriteComparable(hash, item)
	}
}

func (h *Host) hasListsOf(other *Host) bool {
	return slices.Equal(h.Packages, other.Packages) && slices.Equal(h.Ports, other.Ports) &&
		slices.Equal(h.Failed, other.Failed) && slices.Equal(h.Passed, other.Passed)
}

func (h *Host) hasFactsOf(other *Host) bool {
	return other != nil && h.System == other.System && h.hasListsOf(other)
}
