package filesync

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"slices"
	"strings"

	"testudo/internal/files/manifest"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/ledger"
)

// The table ledger.Files has one record for each synchronised file except client.keys.
// The key is the file's path. The value is, with big-endian numbers:
//
//	 1 byte   length of the header, at least 80; a later release may append fields
//	64 bytes  digest
//	 8 bytes  size
//	 8 bytes  modification time in Unix seconds, as an IEEE 754 number
//	the rest  the content, unless Record.Content names it
//
// Keys that start with a slash aren't files. Readers skip those that they don't know.
const (
	recordHeader = manifest.DigestSize + 8 + 8
	// idKey is the key of a random ID that distinguishes this ledger from another
	// cluster's.
	idKey = "/id"
)

// Contents up to these sizes are stored in the log; larger ones go to ledger.Contents.
const (
	maxInlineFile   = 32 << 10
	maxInlineCommit = 1 << 20
)

// encodeHeader returns the value of a file's record without the content.
func encodeHeader(e manifest.Entry) []byte {
	value := append(make([]byte, 0, 1+recordHeader), recordHeader)
	value = append(value, e.Digest[:]...)
	value = binary.BigEndian.AppendUint64(value, uint64(e.Size))
	return binary.BigEndian.AppendUint64(value, math.Float64bits(e.ModTime))
}

// decodeRecord returns a file's manifest entry, without its ItemKey, and its content if the
// record holds that inline.
func decodeRecord(r *ledger.Record) (e manifest.Entry, content []byte, err error) {
	if len(r.Value) == 0 || r.Value[0] < recordHeader || len(r.Value) <= int(r.Value[0]) {
		return e, nil, fmt.Errorf("the ledger's record of %q is cut off", r.Key)
	}
	header, content := r.Value[1:], r.Value[1+int(r.Value[0]):]
	e = manifest.Entry{
		Path: r.Key, Digest: manifest.Digest(header),
		Size:    int64(binary.BigEndian.Uint64(header[manifest.DigestSize:])),
		ModTime: math.Float64frombits(binary.BigEndian.Uint64(header[manifest.DigestSize+8:])),
	}
	if isInline := r.Content.IsZero(); e.Size < 0 || isInline && e.Size != int64(len(content)) || !isInline && r.Content != e.Digest {
		return e, nil, fmt.Errorf("the ledger's record of %q doesn't match its content", r.Key)
	}
	return e, content, nil
}

// maxRecent is the largest size of committedFiles.recent.
const maxRecent = 128

// committedFiles is an immutable snapshot of the ledger's files, so a package for a worker
// stays consistent while later generations are committed.
type committedFiles struct {
	manifest *manifest.Manifest
	inline   map[string][]byte // file contents stored inline in the records, by path
	recent   map[string][]byte // later changes of inline, so that a commit needn't copy it; nil for no content
	contents ledger.Contents
}

// readCommitted returns the files in the ledger. It skips files that items doesn't cover;
// they stay in the ledger for any later master that synchronises them.
func readCommitted(lease ledger.Lease, items manifest.Items) (*committedFiles, error) {
	var records []*ledger.Record // sort pointers, which is much faster than sorting records
	for r := range lease.All(ledger.Files) {
		records = append(records, &r)
	}
	slices.SortFunc(records, func(a, b *ledger.Record) int { return strings.Compare(a.Key, b.Key) })
	f := &committedFiles{inline: make(map[string][]byte, len(records)), contents: lease.Contents()}
	entries := make([]manifest.Entry, 0, len(records))
	for _, r := range records {
		item, refused := items.Match(r.Key)
		if refused != nil || r.Key == layout.Keys {
			continue
		}
		e, content, err := decodeRecord(r)
		if err != nil {
			return nil, err
		}
		e.ItemKey = item.Key
		entries = append(entries, e)
		if r.Content.IsZero() {
			f.inline[e.Path] = content
		}
	}
	var err error
	f.manifest, err = manifest.New(entries)
	return f, err
}

// open returns a reader for the content of the committed file e.
func (f *committedFiles) open(ctx context.Context, e manifest.Entry) (io.ReadCloser, error) {
	content, changed := f.recent[e.Path]
	if !changed {
		content = f.inline[e.Path]
	}
	if content != nil {
		return io.NopCloser(bytes.NewReader(content)), nil
	}
	return f.contents.Open(ctx, e.Digest)
}

// after returns the set of files that results from committing p.
func (f *committedFiles) after(p *proposal) *committedFiles {
	next := &committedFiles{manifest: f.manifest.With(p.edits), inline: f.inline, recent: map[string][]byte{}, contents: f.contents}
	maps.Copy(next.recent, f.recent)
	for _, c := range p.changes {
		next.recent[c.Key] = nil
		if !c.Delete && c.Content.IsZero() {
			next.recent[c.Key] = c.Value[1+recordHeader:]
		}
	}
	if len(next.recent) > maxRecent {
		next.inline = maps.Clone(f.inline)
		maps.Copy(next.inline, next.recent)
		maps.DeleteFunc(next.inline, func(_ string, content []byte) bool { return content == nil })
		next.recent = nil
	}
	return next
}

// changesTo returns the changes that make the ledger's files equal to those of g. Files
// that g withholds keep their committed version.
func (f *committedFiles) changesTo(g *generation) manifest.Difference {
	d := g.spare(manifest.Compare(g.manifest, f.manifest))
	d.Missing = withoutPath(d.Missing, layout.Keys)
	return d
}

// proposal is one commit that is being prepared.
type proposal struct {
	changes   []ledger.Change
	edits     manifest.Edits    // the same changes, as edits to a manifest
	unsettled map[string]string // files left out because they have changed since the scan: path to reason
	inline    int64             // total bytes of file content embedded in the changes
}

// errUnsettled is returned for a file that has changed since the scan.
var errUnsettled = errors.New(reasonChanged)

// propose builds the ledger changes that turn base into generation g. It reads the new and
// changed files, and puts the large ones into the ledger's content store.
func (l *localTree) propose(ctx context.Context, base *committedFiles, g *generation) (*proposal, error) {
	d := base.changesTo(g)
	p := &proposal{edits: manifest.Edits{}, unsettled: map[string]string{}}
	for _, e := range d.Extra {
		p.changes, p.edits[e.Path] = append(p.changes, ledger.Delete(ledger.Files, e.Path)), nil
	}
	for _, entries := range [][]manifest.Entry{d.Missing, d.Shared} {
		for _, e := range entries {
			if err := ctx.Err(); err != nil {
				return nil, err
			}
			f, err := l.openReleased(g, e.Path)
			if err == nil {
				err = p.add(e, f, base.contents)
				_ = f.Close() // the file was only read
			} else {
				err = errUnsettled // skip the file for now; the next scan reports it if it is unreadable
			}
			if errors.Is(err, errUnsettled) {
				p.unsettled[e.Path] = reasonChanged
			} else if err != nil {
				return nil, fmt.Errorf("copy %s: %w", e.Path, err)
			}
		}
	}
	return p, nil
}

// add adds the record of one file. It ignores bytes that were appended since the scan.
func (p *proposal) add(e manifest.Entry, r io.Reader, contents ledger.Contents) error {
	r = io.LimitReader(r, e.Size)
	change := ledger.Put(ledger.Files, e.Path, encodeHeader(e))
	if e.Size <= maxInlineFile && p.inline+e.Size <= maxInlineCommit {
		content, err := io.ReadAll(r)
		if err != nil || manifest.DigestOf(content) != e.Digest {
			return errUnsettled
		}
		change.Value = append(change.Value, content...)
		p.inline += e.Size
	} else {
		change.Content = e.Digest
		if err := contents.Put(e.Digest, r); errors.Is(err, ledger.ErrMismatch) {
			return errUnsettled
		} else if err != nil {
			return err
		}
	}
	p.changes, p.edits[e.Path] = append(p.changes, change), &e
	return nil
}

// withoutPath returns entries without the one for a path. It doesn't modify entries.
func withoutPath(entries []manifest.Entry, path string) []manifest.Entry {
	for i := range entries {
		if entries[i].Path == path {
			return append(entries[:i:i], entries[i+1:]...)
		}
	}
	return entries
}
