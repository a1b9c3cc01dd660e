package alertindex

import (
	"maps"
	"slices"
	"sync"

	"testudo/internal/analysis/dayfile"
)

// excerptOverhead is about how much memory an ExcerptCache needs for an excerpt besides its bytes.
const excerptOverhead = 64

// ExcerptCache keeps the rows from some level on in memory, so that the searches for them needn't read the
// index again. The overview, the inbox and the report need only these rows, but of any age. It serves one
// Dir, and is safe for concurrent use.
type ExcerptCache struct {
	level, limit int

	mu    sync.Mutex
	files map[dayfile.ID]*fileExcerpts
	size  int
}

type fileExcerpts struct {
	blocks map[blockID][]byte
	size   int
}

// blockID identifies a block of a file. It stays the same when the file is compressed.
type blockID struct {
	start   int64
	textSum uint32
}

// NewExcerptCache returns a cache for the rows from a level on. Beyond limit bytes, it keeps the newest files.
func NewExcerptCache(level, limit int) *ExcerptCache {
	return &ExcerptCache{level: level, limit: limit, files: map[dayfile.ID]*fileExcerpts{}}
}

// Load is like r.Load, but the block may lack the rows below the cache's level.
func (c *ExcerptCache) Load(r *Reader, f *File, e Extent) (*Block, error) {
	id := blockID{e.Start, e.textSum}
	stored, hasRoom := c.find(f.ID, id)
	if stored != nil {
		return r.openExcerpt(stored, f, e, false), nil
	}
	if !hasRoom || !r.readBody(f, &e) {
		return r.Load(f, e)
	}
	stored = r.excerpter.store(&r.block, c.level)
	c.put(f.ID, id, stored)
	return r.openExcerpt(stored, f, e, true), nil
}

// find returns an excerpt, or else tries to make room for it by dropping older files.
func (c *ExcerptCache) find(file dayfile.ID, id blockID) (stored []byte, hasRoom bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if own := c.files[file]; own != nil && own.blocks[id] != nil {
		return own.blocks[id], false
	}
	for c.size >= c.limit {
		oldest := slices.MinFunc(slices.Collect(maps.Keys(c.files)), dayfile.ID.Compare)
		if oldest.Compare(file) >= 0 {
			return nil, false
		}
		c.size -= c.files[oldest].size
		delete(c.files, oldest)
	}
	return nil, true
}

func (c *ExcerptCache) put(file dayfile.ID, id blockID, stored []byte) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.files[file] == nil {
		c.files[file] = &fileExcerpts{blocks: map[blockID][]byte{}}
	}
	own := c.files[file]
	if own.blocks[id] == nil { // another search may have been quicker
		own.blocks[id] = stored
		own.size += len(stored) + excerptOverhead
		c.size += len(stored) + excerptOverhead
	}
}
