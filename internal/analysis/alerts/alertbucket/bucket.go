package alertbucket

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"sort"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"
	"golang.org/x/sync/semaphore"

	"testudo/internal/analysis/dayfile"
	"testudo/internal/platform/objectstore"
)

const (
	// Requests is how many requests a Bucket has under way at most.
	Requests = 64

	// MaxNodes bounds the names in a bucket. Six new workers a day take 45 years to reach it.
	MaxNodes = 100_000
	maxDays  = 20_000

	// Bounds of one node's day. They allow for about 500 GB of alerts.
	maxDayObjects = 10_000
	maxDayBlocks  = 500_000
)

// ErrTooLarge means that a node's day exceeds the bounds of a search.
var ErrTooLarge = fmt.Errorf("the day has more than %d objects without a summary, or %d blocks", maxDayObjects, maxDayBlocks)

// Bucket reads the objects of all nodes. It is safe for concurrent use.
type Bucket struct {
	store objectstore.Store
	slots *semaphore.Weighted

	listings, ranges *cache
	snapshots        *atomic.Uint64 // the number of the last snapshot
	snapshot         uint64         // the number of this snapshot; 0 if the Bucket is no snapshot
}

// New returns a Bucket that sends each request to store.
func New(store objectstore.Store) *Bucket {
	return &Bucket{
		store:     store,
		slots:     semaphore.NewWeighted(Requests),
		listings:  newCache(maxListingBytes),
		ranges:    newCache(maxRangeBytes),
		snapshots: new(atomic.Uint64),
	}
}

// IsOutage reports whether an error concerns the whole bucket, so that further requests are useless.
func IsOutage(err error) bool {
	_, isFromStore := errors.AsType[*objectstore.Error](err)
	if !isFromStore || errors.Is(err, objectstore.ErrNotFound) || errors.Is(err, objectstore.ErrTooMany) {
		return false
	}
	ofOneObject := []objectstore.Cause{objectstore.Archived, objectstore.Denied, objectstore.Failed}
	return !slices.Contains(ofOneObject, objectstore.CauseOf(err))
}

func (b *Bucket) read(ctx context.Context, name string, r objectstore.Range) (data []byte, size int64, err error) {
	a := b.ranges.get(request{b.snapshot, name, r}, func() answer {
		if err := b.slots.Acquire(ctx, 1); err != nil {
			return answer{err: err}
		}
		defer b.slots.Release(1)
		data, size, err := objectstore.ReadRange(ctx, b.store, name, r)
		return answer{data: data, size: size, err: err}
	})
	return a.data, a.size, a.err
}

func (b *Bucket) readExactly(ctx context.Context, o Object, offset, length int64) ([]byte, error) {
	data, _, err := b.read(ctx, o.Name(), objectstore.Range{Offset: offset, Length: length})
	if err != nil {
		return nil, err
	}
	if int64(len(data)) != length {
		return nil, o.failure(ErrDamaged)
	}
	return data, nil
}

// list returns the names in a folder. With an error, it returns those that it has got.
func (b *Bucket) list(ctx context.Context, folder string, limit int) ([]string, error) {
	a := b.listings.get(request{snapshot: b.snapshot, name: folder}, func() answer {
		names, err := b.listStore(ctx, folder, limit)
		return answer{names: names, err: err}
	})
	return a.names, a.err
}

func (b *Bucket) listStore(ctx context.Context, folder string, limit int) (names []string, _ error) {
	if err := b.slots.Acquire(ctx, 1); err != nil {
		return nil, err
	}
	defer b.slots.Release(1)
	for e, err := range b.store.List(ctx, objectstore.Query{Prefix: folder, Folders: true, Limit: limit}) {
		if err != nil {
			return names, err
		}
		names = append(names, e.Name)
	}
	sort.Strings(names)
	return slices.Compact(names), nil
}

// CheckListing returns an error if the access keys can't list the bucket. It sends one request.
func (b *Bucket) CheckListing(ctx context.Context) error {
	for _, err := range b.store.List(ctx, objectstore.Query{Folders: true}) {
		return err
	}
	return nil
}

// Nodes returns the names of the nodes that have objects. It sends a request for each 1,000 names.
func (b *Bucket) Nodes(ctx context.Context) (nodes []string, _ error) {
	names, err := b.list(ctx, "", MaxNodes)
	for _, name := range names {
		node, _ := url.PathUnescape(strings.TrimSuffix(name, "/")) // comparing the names shows a failure
		if node != "" && (Folder{Node: node}).Below("") == name {
			nodes = append(nodes, node)
		}
	}
	return nodes, err
}

// Days returns the days of a folder, as in dayfile.ID, the oldest first.
func (b *Bucket) Days(ctx context.Context, f Folder) (days []int, _ error) {
	names, err := b.list(ctx, f.path(), maxDays)
	for _, name := range names {
		if date, err := time.Parse(time.DateOnly+"/", strings.TrimPrefix(name, f.path())); err == nil {
			days = append(days, dayfile.DayOf(date))
		}
	}
	return days, err
}

// Objects returns the summaries of a day, and the pieces of the batches that have none. Those of one
// file are ordered by their offsets.
func (b *Bucket) Objects(ctx context.Context, f Folder, day int) ([]Object, error) {
	names, err := b.list(ctx, f.dayPath(day), maxDayObjects)
	if err != nil {
		return nil, err
	}
	summaries := map[Batch]Object{}
	var batches []Batch
	for _, name := range names {
		batch, ok := f.parseBatch(day, name)
		if !ok {
			continue
		}
		if o, ok := batch.parseObject(name); ok && o.To > summaries[batch].To {
			summaries[batch] = o
		} else if name == batch.path()+"/" {
			batches = append(batches, batch)
		}
	}
	hasSummary := func(batch Batch) bool { return summaries[batch].IsSummary }
	pieces, err := b.pieces(ctx, slices.DeleteFunc(batches, hasSummary))
	objects := slices.AppendSeq(pieces, maps.Values(summaries))
	slices.SortFunc(objects, Object.Compare)
	return objects, err
}

// Compare orders the objects of a day by file and offset.
func (o Object) Compare(other Object) int {
	return cmp.Or(
		cmp.Compare(o.Key, other.Key),
		cmp.Compare(o.From, other.From),
		cmp.Compare(o.Run, other.Run),
		cmp.Compare(o.To, other.To),
		cmp.Compare(o.Sum, other.Sum),
		cmp.Compare(o.Start, other.Start),
		o.File.Compare(other.File),
		cmp.Compare(o.Node, other.Node),
	)
}

func (b *Bucket) pieces(ctx context.Context, batches []Batch) (pieces []Object, _ error) {
	var mu sync.Mutex
	listing, ctx := errgroup.WithContext(ctx)
	listing.SetLimit(Requests)
	for _, batch := range batches {
		listing.Go(func() error {
			names, err := b.list(ctx, batch.path()+"/", maxBlocks)
			mu.Lock()
			defer mu.Unlock()
			if len(pieces)+len(names) > maxDayObjects {
				return ErrTooLarge
			}
			for _, name := range names {
				if o, ok := batch.parseObject(name); ok {
					pieces = append(pieces, o)
				}
			}
			return err
		})
	}
	err := listing.Wait()
	return pieces, err
}
