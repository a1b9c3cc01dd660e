package rulesetapi

import (
	"context"
	"encoding/json"
	"os"
	"slices"
	"sync"
)

// cacheLimits limits the file sizes that a fileCache accepts.
type libraryLimits struct {
	kept int64 // bytes in all cached files together
	file int64 // bytes in one file
}

// parsedFile is the result of parsing one file. It is immutable.
type book[T any] struct {
	file  file
	stamp stamp
	items []T
	err   error // set if the file could not be read or parsed
}

// fileCache caches the parsed items of files until the files change. It holds only the
// files of the most recent load.
type shelf[T any] struct {
	limits libraryLimits
	parse  func(f file, text []byte) ([]T, error)
	order  func(items []T) // sorts the items of all files; nil keeps file order

	mu     sync.Mutex
	books  map[string]*book[T]
	last   []*book[T] // the files of the most recent load
	all    []T        // the sorted items of last
	values *values    // decoded JSON of the items in all
}

func newShelf[T any](l libraryLimits, parse func(file, []byte) ([]T, error), order func([]T)) *shelf[T] {
	return &shelf[T]{limits: l, parse: parse, order: order, books: map[string]*book[T]{}, values: newValues()}
}

// load returns the items of all files, and the files that could not be read or parsed.
// The items are shared and must not be modified. load fails only if ctx is done; the
// files parsed until then stay cached for the next request.
func (s *shelf[T]) load(ctx context.Context, home disk, files []file) (items []T, broken []*book[T], err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	d := folders{home: home, open: map[string]*os.Root{}}
	defer d.close()
	var kept int64
	books := make([]*book[T], len(files))
	for i, f := range files {
		if err := ctx.Err(); err != nil {
			for _, b := range books[:i] {
				s.books[b.file.path()] = b
			}
			return nil, nil, err
		}
		b := s.open(&d, f, s.limits.kept-kept)
		kept += b.stamp.size
		books[i] = b
		if b.err != nil {
			broken = append(broken, b)
		}
	}
	if s.all == nil || !slices.Equal(books, s.last) {
		s.put(books)
	}
	return s.all, broken, nil
}

// loadFile returns the cached parse of f, or parses f again if it has changed. budget
// is the number of bytes left in the cache.
func (s *shelf[T]) open(d *folders, f file, room int64) *book[T] {
	now, err := d.stampOf(f)
	if err != nil {
		return &book[T]{file: f, err: err}
	}
	if old := s.books[f.path()]; old != nil && old.file == f && old.stamp.same(now) && now.size <= room {
		return old
	}
	text, now, err := d.home.readFile(f.path(), min(s.limits.file, max(room, 0)))
	if err != nil {
		return &book[T]{file: f, err: err}
	}
	items, err := s.parse(f, text)
	return &book[T]{file: f, stamp: now, items: items, err: err}
}

// replace makes files the content of the cache and rebuilds the sorted item list.
func (s *shelf[T]) put(books []*book[T]) {
	clear(s.books)
	all := []T{}
	for _, b := range books {
		s.books[b.file.path()] = b
		all = append(all, b.items...)
	}
	if s.order != nil {
		s.order(all)
	}
	s.last, s.all, s.values = books, all, newValues()
}

// decoder returns a function that decodes the cached items and memoises the results.
func (s *shelf[T]) decoded() func(json.RawMessage) (any, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.values.of
}

// openDirs keeps directories open during a load, so that a stat call doesn't resolve
// the whole path for each file.
type folders struct {
	home disk
	open map[string]*os.Root // a nil value means that opening failed
}

func (d *folders) close() {
	for _, root := range d.open {
		if root != nil {
			root.Close()
		}
	}
}

// stampOf returns the stamp of f. A symbolic link may point outside its directory, but
// not outside the installation directory.
func (d *folders) stampOf(f file) (stamp, error) {
	root, ok := d.open[f.dir]
	if !ok {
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
