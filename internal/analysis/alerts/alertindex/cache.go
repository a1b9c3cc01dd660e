package alertindex

import (
	"slices"
	"sync"
)

// Cache remembers the blocks of the files in use, so that the cost of reading their index doesn't
// grow during the day. Its zero value is ready, and it is safe for concurrent use.
type Cache struct {
	mu     sync.Mutex
	blocks map[Dir][]Extent
}

// ReadIndex is like f.ReadIndex, but reads only the new records of a file in use.
func (c *Cache) ReadIndex(f *File) {
	if !f.IsLinked {
		f.ReadIndex()
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.blocks == nil {
		c.blocks = map[Dir][]Extent{}
	}
	f.cache = c
	f.readIndexAfter(c.blocks[f.dir])
	c.blocks[f.dir] = f.Blocks
	f.Blocks = slices.Clip(f.Blocks)
}

// forget drops the blocks of a directory's file. c may be nil.
func (c *Cache) forget(d Dir) {
	if c == nil {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.blocks, d)
}
