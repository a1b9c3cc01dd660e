// Package objectstore adds, reads and lists objects in an S3-compatible bucket, or in a directory
// such as a network share. It never replaces or deletes an object (docs/reference/stores.md).
//
// A call retries for about a second, and gives up after 30 seconds without progress. It fails with
// an *Error, unless its context has ended or its own input has failed.
package objectstore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"strings"
	"time"

	"testudo/internal/platform/objectstore/storeconfig"
)

// Config says where a store is, and how to log in to it.
type Config = storeconfig.Config

// Store is a set of objects. Their names are paths below the store's URL, in which no element
// starts with a dot. A Store is safe for concurrent use.
type Store interface {
	// Add stores an object durably. It appears whole or not at all. Add needs only the right
	// s3:PutObject, and doesn't touch body after it has returned.
	//
	// It returns ErrExists if the name is taken, perhaps by an attempt whose answer was lost. Some
	// S3 servers can't tell, so a name must always stand for the same bytes.
	Add(ctx context.Context, name string, body io.ReaderAt, size int64) error
	// AddStream is like Add for an object of unknown size. It holds at most 32 MiB of it in memory.
	AddStream(ctx context.Context, name string, body io.Reader) error
	// Read opens a range of an object with one request, or returns ErrNotFound. ctx also applies
	// to the Reader, which the caller must close.
	Read(ctx context.Context, name string, r Range) (*Reader, error)
	// List yields entries in the order of their names, and fetches them as they are needed. An
	// error ends the sequence.
	List(ctx context.Context, q Query) iter.Seq2[Entry, error]
	// Close closes idle connections. The store stays usable.
	Close()
}

// Range is a part of an object. The zero value is all of it. A range is cut at the object's end,
// but it is an error if a positive Offset lies there or beyond.
type Range struct {
	Offset int64 // negative for the last -Offset bytes
	Length int64 // 0 means up to the end
}

// Reader reads a range. It fails if the range arrives incomplete.
type Reader struct {
	io.ReadCloser
	Size int64 // size of the whole object
}

// Query selects entries.
//
// SeaweedFS sorts a folder without its slash, so "a/" comes before "a-1/" and "a.gz". Among such
// siblings, rely on neither After nor the order.
type Query struct {
	Prefix  string
	After   string // only names that sort after this text
	Folders bool   // yield the folders directly after Prefix instead of their objects
	Limit   int    // a further entry yields ErrTooMany; 0 means a million
}

// Entry is an object, or a folder if its name ends with a slash.
type Entry struct {
	Name string // includes the query's prefix
	Size int64
}

const (
	stallTime    = 30 * time.Second // the longest wait for progress
	cleanupTime  = 2 * time.Second  // the longest wait for the removal of an unfinished object
	defaultLimit = 1_000_000
)

// Open checks the form of c. It touches neither the network nor a file, so faults there show in
// the first call, and end without another Open.
func Open(c Config) (Store, error) {
	at, err := storeconfig.Parse(c.URL)
	if err != nil {
		return nil, err
	}
	if at.IsDirectory() {
		return openDirectory(c, at), nil
	}
	return openBucket(c, at)
}

// ReadRange returns a range of an object, and the object's size. r must have a Length or a negative
// Offset, which bounds the memory.
func ReadRange(ctx context.Context, s Store, name string, r Range) (data []byte, size int64, err error) {
	if r.Offset >= 0 && r.Length <= 0 {
		return nil, 0, fmt.Errorf("read %s: the range has no length", name)
	}
	reader, err := s.Read(ctx, name, r)
	if err != nil {
		return nil, 0, err
	}
	defer reader.Close()

	data = make([]byte, r.within(reader.Size).Length)
	if _, err := io.ReadFull(reader, data); err != nil {
		return nil, 0, err
	}
	return data, reader.Size, nil
}

// within returns the actual offset and length of r in an object of the given size.
func (r Range) within(size int64) Range {
	if r.Offset < 0 {
		length := min(-r.Offset, size)
		return Range{size - length, length}
	}
	rest := max(size-r.Offset, 0)
	if r.Length <= 0 {
		return Range{r.Offset, rest}
	}
	return Range{r.Offset, min(r.Length, rest)}
}

func checkName(name string) error {
	if !fs.ValidPath(name) || strings.Contains("/"+name, "/.") {
		return failure(Failed, "%.200q is not the name of an object", name)
	}
	return nil
}

// listing turns a walk, which ends with its visitor's first error, into the result of Store.List.
func listing(ctx context.Context, at storeconfig.Location, q Query, walk func(visit func(Entry) error) error) iter.Seq2[Entry, error] {
	return func(yield func(Entry, error) bool) {
		limit := cmp.Or(q.Limit, defaultLimit)
		count := 0
		err := walk(func(e Entry) error {
			count++
			if count > limit {
				return failure(Failed, "%w: the limit is %d", ErrTooMany, limit)
			}
			if !yield(e, nil) {
				return fs.SkipAll
			}
			return nil
		})
		if err != nil && !errors.Is(err, fs.SkipAll) {
			yield(Entry{}, withOperation(ctx, "list", at.Join(q.Prefix), err))
		}
	}
}

// rangeReader reads exactly the bytes of a range, and names the object in its errors.
type rangeReader struct {
	io.ReadCloser
	ctx  context.Context
	at   storeconfig.Location
	left int64
}

func (r *rangeReader) Read(p []byte) (int, error) {
	if r.left == 0 {
		return 0, io.EOF
	}
	n, err := r.ReadCloser.Read(p[:min(int64(len(p)), r.left)])
	r.left -= int64(n)
	if r.left == 0 {
		return n, nil
	}
	if err == io.EOF { //nolint:errorlint // a wrapped one is a failure with its own text
		err = failure(Unreachable, "the last %d bytes didn't arrive", r.left)
	}
	return n, withOperation(r.ctx, "read", r.at, err)
}
