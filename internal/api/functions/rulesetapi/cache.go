package rulesetapi

import (
	"context"
	"encoding/json"
	"os"
	"slices"
	"sync"
)

// cacheLimits limits the file sizes that a fileCache accepts.
type cacheLimits struct {
	total int64 // maximum bytes in all cached files together
	file  int64 // maximum bytes in one file
}

// parsedFile is the result of parsing one file. It is immutable.
type parsedFile[T any] struct {
	file  file
	stamp stamp
	items []T
	err   error // set if the file could not be read or parsed
}

// fileCache caches the parsed items of files until the files change. It keeps only the
// files that the most recent call of load asked for.
type fileCache[T any] struct {
	limits cacheLimits
	parse  func(f file, text []byte) ([]T, error)
	order  func(items []T) // sorts the items of all files; nil keeps file order

	mu      sync.Mutex
	byPath  map[string]*parsedFile[T]
	last    []*parsedFile[T] // the files of the most recent call of load
	all     []T              // the items of those files, sorted
	decoded *decodeCache     // caches the decoded JSON of those items
}

func newFileCache[T any](l cacheLimits, parse func(file, []byte) ([]T, error), order func([]T)) *fileCache[T] {
	return &fileCache[T]{limits: l, parse: parse, order: order, byPath: map[string]*parsedFile[T]{}, decoded: newDecodeCache()}
}

// load returns the items of all files, and the files that could not be read or parsed.
// The items are shared and must not be modified. load fails only if ctx is done; the
// files parsed up to that point stay cached for the next request.
func (s *fileCache[T]) load(ctx context.Context, home disk, files []file) (items []T, broken []*parsedFile[T], err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	d := openDirs{home: home, open: map[string]*os.Root{}}
	defer d.close()
	var kept int64
	parsed := make([]*parsedFile[T], len(files))
	for i, f := range files {
		if err := ctx.Err(); err != nil {
			for _, b := range parsed[:i] {
				s.byPath[b.file.path()] = b
			}
			return nil, nil, err
		}
		b := s.loadFile(&d, f, s.limits.total-kept)
		kept += b.stamp.size
		parsed[i] = b
		if b.err != nil {
			broken = append(broken, b)
		}
	}
	if s.all == nil || !slices.Equal(parsed, s.last) {
		s.replace(parsed)
	}
	return s.all, broken, nil
}

// loadFile returns the cached parse of f, or parses f again if it has changed. budget
// is the number of bytes left in the cache.
func (s *fileCache[T]) loadFile(d *openDirs, f file, budget int64) *parsedFile[T] {
	now, err := d.stampOf(f)
	if err != nil {
		return &parsedFile[T]{file: f, err: err}
	}
	if old := s.byPath[f.path()]; old != nil && old.file == f && old.stamp.same(now) && now.size <= budget {
		return old
	}
	text, now, err := d.home.readFile(f.path(), min(s.limits.file, max(budget, 0)))
	if err != nil {
		return &parsedFile[T]{file: f, err: err}
	}
	items, err := s.parse(f, text)
	return &parsedFile[T]{file: f, stamp: now, items: items, err: err}
}

// replace replaces the content of the cache with the given files and rebuilds the
// sorted item list.
func (s *fileCache[T]) replace(parsed []*parsedFile[T]) {
	clear(s.byPath)
	all := []T{}
	for _, b := range parsed {
		s.byPath[b.file.path()] = b
		all = append(all, b.items...)
	}
	if s.order != nil {
		s.order(all)
	}
	s.last, s.all, s.decoded = parsed, all, newDecodeCache()
}

// decodeFunc returns a function that decodes the JSON of a cached item. The function
// remembers its results until the cached files change.
func (s *fileCache[T]) decodeFunc() func(json.RawMessage) (any, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.decoded.decode
}

// forgetDecoded drops the remembered results of decodeFunc.
func (s *fileCache[T]) forgetDecoded() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.decoded = newDecodeCache()
}

// maxOpenDirs bounds the descriptors of openDirs. A release of Sigma rules has hundreds of
// directories.
const maxOpenDirs = 16

// openDirs keeps directories open during one fileCache.load, so that each file's stat
// call doesn't have to resolve the whole path.
type openDirs struct {
	home disk
	open map[string]*os.Root // a nil value means that opening failed
}

func (d *openDirs) close() {
	for _, root := range d.open {
		if root != nil {
			root.Close()
		}
	}
	clear(d.open)
}

// stampOf returns the metadata that shows whether f has changed. If f is a symbolic
// link, it may point outside its directory.
func (d *openDirs) stampOf(f file) (stamp, error) {
	root, ok := d.open[f.dir]
	if !ok {
		if len(d.open) == maxOpenDirs {
			d.close()
		}
		root, _ = d.home.root.OpenRoot(f.dir)
		d.open[f.dir] = root
	}
	if root != nil {
		if s, err := (disk{root, d.home.now}).stampOf(f.name); err == nil {
			return s, nil
		}
	}
	return d.home.stampOf(f.path())
}
