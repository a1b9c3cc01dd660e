package objectstore

import (
	"context"
	"fmt"
	"io"
	"iter"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"testudo/internal/platform/objectstore/storeconfig"
)

// pageEntries is the most that S3 lists at once.
const pageEntries = 1000

// maxEmptyPages ends a listing that makes no progress. S3 sends empty pages while it skips the
// markers of deleted objects.
const maxEmptyPages = 1000

// bucket is a Store on an S3 server.
type bucket struct {
	*client
	at          storeconfig.Location
	prefix      string // starts every key; empty, or with a final slash
	partBytes   int64
	pageEntries int
}

func openBucket(c Config, at storeconfig.Location) (Store, error) {
	client, err := newClient(c, at.Bucket)
	if err != nil {
		return nil, err
	}
	return &bucket{
		client:      client,
		at:          at,
		prefix:      strings.TrimPrefix(at.Path+"/", "/"),
		partBytes:   partBytes,
		pageEntries: pageEntries,
	}, nil
}

func (b *bucket) Read(ctx context.Context, name string, r Range) (*Reader, error) {
	reader, err := b.get(ctx, name, r)
	return reader, withOperation(ctx, "read", b.at.Join(name), err)
}

func (b *bucket) get(ctx context.Context, name string, r Range) (*Reader, error) {
	if err := checkName(name); err != nil {
		return nil, err
	}
	response, err := b.send(ctx, request{method: http.MethodGet, key: b.prefix + name, span: r})
	if statusOf(err) == http.StatusRequestedRangeNotSatisfiable && r.Offset <= 0 {
		return &Reader{ReadCloser: http.NoBody}, nil // an empty object has no ranges
	}
	if err != nil {
		return nil, err
	}

	offset, size := extentOf(response)
	wanted := r.within(size)
	if size < 0 || offset != wanted.Offset {
		response.Body.Close()
		return nil, failure(Failed, "the store, or a proxy before it, didn't answer with the requested range and the object's size")
	}
	body := &rangeReader{ReadCloser: response.Body, ctx: ctx, at: b.at.Join(name), left: wanted.Length}
	return &Reader{ReadCloser: body, Size: size}, nil
}

// header returns the value of the header Range for a part of an object.
func (r Range) header() string {
	switch {
	case r.Offset < 0:
		return fmt.Sprintf("bytes=%d", r.Offset)
	case r.Length <= 0:
		return fmt.Sprintf("bytes=%d-", r.Offset)
	}
	return fmt.Sprintf("bytes=%d-%d", r.Offset, r.Offset+r.Length-1)
}

// extentOf returns where a response starts in its object, and the object's size or -1.
func extentOf(response *http.Response) (offset, size int64) {
	if response.StatusCode != http.StatusPartialContent {
		return 0, response.ContentLength
	}
	var last int64
	if _, err := fmt.Sscanf(response.Header.Get("Content-Range"), "bytes %d-%d/%d", &offset, &last, &size); err != nil {
		return 0, -1
	}
	return offset, size
}

// page is an answer to ListObjectsV2.
type page struct {
	XMLName               struct{} `xml:"ListBucketResult"`
	IsTruncated           bool
	NextContinuationToken string
	Folders               []string `xml:"CommonPrefixes>Prefix"`
	Contents              []struct {
		Key  string
		Size int64
	}
}

func (b *bucket) List(ctx context.Context, q Query) iter.Seq2[Entry, error] {
	return listing(ctx, b.at, q, func(visit func(Entry) error) error {
		return b.walk(ctx, q, visit)
	})
}

// walk lists each folder by itself if the prefix ends inside a name. Otherwise SeaweedFS would
// silently leave out the folders after the one in which a page ends.
func (b *bucket) walk(ctx context.Context, q Query, visit func(Entry) error) error {
	parent, partial := path.Split(q.Prefix)
	if q.Folders || partial == "" {
		return b.page(ctx, q, visit)
	}

	top := Query{Prefix: q.Prefix, After: q.After, Folders: true}
	if rest, isInside := strings.CutPrefix(q.After, parent); isInside {
		first, _, _ := strings.Cut(rest, "/")
		top.After = parent + first
	}
	return b.page(ctx, top, func(e Entry) error {
		switch {
		case strings.HasSuffix(e.Name, "/"):
			return b.page(ctx, Query{Prefix: e.Name, After: q.After}, visit)
		case e.Name > q.After:
			return visit(e)
		}
		return nil
	})
}

// page visits the entries of one listing, page by page.
func (b *bucket) page(ctx context.Context, q Query, visit func(Entry) error) error {
	query := url.Values{"list-type": {"2"}, "prefix": {b.prefix + q.Prefix}, "max-keys": {strconv.Itoa(b.pageEntries)}}
	if q.Folders {
		query.Set("delimiter", "/")
	}
	if start := shortlyBefore(q.After); start > q.Prefix {
		query.Set("start-after", b.prefix+start)
	}

	for empty := 0; empty < maxEmptyPages; empty++ {
		p, err := ask[page](ctx, b.client, request{method: http.MethodGet, query: query})
		if err != nil {
			return err
		}
		for _, e := range p.entries(b.prefix, q) {
			if err := visit(e); err != nil {
				return err
			}
			empty = 0
		}
		if !p.IsTruncated {
			return nil
		}
		if p.NextContinuationToken == "" || p.NextContinuationToken == query.Get("continuation-token") {
			break
		}
		query.Set("continuation-token", p.NextContinuationToken)
	}
	return failure(Failed, "the store doesn't continue its listing; it must support ListObjectsV2")
}

// shortlyBefore returns a start for a listing that can't miss the folder name+"/". SeaweedFS skips
// that folder if the start is its name.
func shortlyBefore(name string) string {
	if last, size := utf8.DecodeLastRuneInString(name); last > '/' {
		return name[:len(name)-size]
	}
	return name
}

// entries returns the page's entries that match q, in order and without the store's prefix.
func (p *page) entries(prefix string, q Query) (entries []Entry) {
	add := func(key string, size int64) {
		name, isInside := strings.CutPrefix(key, prefix)
		matches := isInside && strings.HasPrefix(name, q.Prefix) && name > q.After
		if matches && checkName(strings.TrimSuffix(name, "/")) == nil {
			entries = append(entries, Entry{name, size})
		}
	}
	for _, folder := range p.Folders {
		add(folder, 0)
	}
	for _, object := range p.Contents {
		if !strings.HasSuffix(object.Key, "/") { // consoles mark a folder with an empty object
			add(object.Key, object.Size)
		}
	}
	slices.SortFunc(entries, func(a, b Entry) int { return strings.Compare(a.Name, b.Name) })
	return entries
}

func (b *bucket) Add(ctx context.Context, name string, body io.ReaderAt, size int64) error {
	section := io.NewSectionReader(body, 0, size)
	if size > maxPutBytes {
		return b.AddStream(ctx, name, &exactReader{section, size})
	}
	if err := checkName(name); err != nil {
		return err
	}
	err := b.put(ctx, b.prefix+name, section)
	return withOperation(ctx, "add", b.at.Join(name), err)
}

func (b *bucket) AddStream(ctx context.Context, name string, body io.Reader) error {
	if err := checkName(name); err != nil {
		return err
	}
	err := b.stream(ctx, b.prefix+name, body)
	return withOperation(ctx, "add", b.at.Join(name), err)
}
