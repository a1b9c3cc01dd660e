package alertindex

import (
	"slices"
	"sync"

	"testudo/internal/analysis/dayfile"
)

// maxCachedBlocks bounds a Cache. That many blocks take 9 MiB, and hold about 100 million alerts.
const maxCachedBlocks = 100_000

// Cache remembers the blocks of files, so that a search reads only the new records of their indexes.
// Its zero value is ready, and it is safe for concurrent use.
type Cache struct {
	mu     sync.Mutex
	blocks map[cachedFile][]Extent
	count  int // of all blocks
}

type cachedFile struct {
	dir      Dir
	id       dayfile.ID
	identity identity
}

// ReadIndex is like f.ReadIndex, but skips the records that c knows.
func (c *Cache) ReadIndex(f *File) {
	c.mu.Lock()
	known := c.blocks[cachedFile{f.dir, f.ID, f.identity}]
	c.mu.Unlock()
	f.cache = c
	f.readIndexAfter(known)
	f.Blocks = slices.Clip(f.Blocks) // other searches share them
	c.set(f, f.Blocks)
}

// set replaces the blocks of a file. c may be nil.
func (c *Cache) set(f *File, blocks []Extent) {
	if c == nil {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.blocks == nil || c.count > maxCachedBlocks {
		c.blocks = map[cachedFile][]Extent{}
		c.count = 0
	}
	key := cachedFile{f.dir, f.ID, f.identity}
	c.count += len(blocks) - len(c.blocks[key])
	c.blocks[key] = blocks
	if len(blocks) == 0 {
		delete(c.blocks, key)
	}
}
