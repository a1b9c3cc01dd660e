package manifest

import (
	"fmt"
	"io"
	"slices"
)

// Read decodes a worker's files_metadata.json, an object that maps paths to entries. It
// streams the input, so memory grows only with the number of entries.
//
// It returns ErrMetadata for malformed input, wrapping ErrDuplicatePath if a path
// occurs twice, and ErrLimit for input beyond the limits. It ignores unknown keys in an
// entry. It omits entries whose path contains an unpaired surrogate, which is how Wazuh
// writes file names that aren't UTF-8. It doesn't validate paths; use Items.Check for
// that.
func Read(r io.Reader, l Limits) (*Manifest, error) {
	p := newReader(r, l)
	entries := p.entries()
	if err := p.finish(); err != nil {
		return nil, fmt.Errorf("reading metadata: %w", err)
	}
	m, err := New(entries)
	if err != nil {
		return nil, fmt.Errorf("reading metadata: %w: %w", ErrMetadata, err)
	}
	return m, nil
}

// ReadDifference decodes a master's files_metadata.json: an object with the keys
// "missing", "extra" and "shared", each in the format that Read accepts. All three keys
// are required, other keys are ignored, and no path may occur twice. It returns the
// same errors as Read.
func ReadDifference(r io.Reader, l Limits) (Difference, error) {
	p := newReader(r, l)
	var d Difference
	seen := map[string]bool{}
	classes := map[string]*[]Entry{"missing": &d.Missing, "extra": &d.Extra, "shared": &d.Shared}
	for p.Enter('{'); p.More('}'); {
		name := string(p.name())
		p.Colon()
		switch class := classes[name]; {
		case class == nil:
			p.skip(0)
		case seen[name]:
			p.malformed(name + " given twice")
		default:
			seen[name], *class = true, p.entries()
		}
	}
	err := p.finish()
	if err == nil && len(seen) < 3 {
		err = fmt.Errorf("%w: missing, extra and shared are required", ErrMetadata)
	}
	if err == nil {
		err = d.sortAndCheck()
	}
	if err != nil {
		return Difference{}, fmt.Errorf("reading metadata: %w", err)
	}
	return d, nil
}

// sortAndCheck sorts the three lists, and returns an error if a path occurs twice in
// them.
func (d *Difference) sortAndCheck() error {
	for _, class := range [][]Entry{d.Missing, d.Extra, d.Shared} {
		if !slices.IsSortedFunc(class, byPath) {
			slices.SortFunc(class, byPath)
		}
	}
	if _, err := New(slices.Concat(d.Missing, d.Extra, d.Shared)); err != nil {
		return fmt.Errorf("%w: %w", ErrMetadata, err)
	}
	return nil
}

// reader decodes entries and counts them against the limit.
type reader struct {
	scanner
	limits Limits
	count  int
	keys   []string // distinct ItemKey values seen so far, so that entries share the strings
}

func newReader(r io.Reader, l Limits) *reader {
	l = l.withDefaults()
	return &reader{scanner: newScanner(r, l), limits: l}
}

func (p *reader) entries() []Entry {
	var entries []Entry
	for p.Enter('{'); p.More('}'); {
		path, unicode := p.text(p.limits.PathBytes)
		p.count++
		if p.count > p.limits.Entries {
			p.Fail(fmt.Errorf("%w: more than %d entries", ErrLimit, p.limits.Entries))
			break
		}
		if len(entries) == cap(entries) {
			entries = slices.Grow(entries, max(64, len(entries)))
		}
		entries = append(entries, Entry{Path: string(path), Size: SizeUnknown})
		p.Colon()
		p.entry(&entries[len(entries)-1])
		if !unicode {
			entries = entries[:len(entries)-1]
		}
	}
	return entries
}

// Bits that record which keys of an entry have been read.
const (
	seenModTime = 1 << iota
	seenItemKey
	seenMerged
	seenHash
	required = seenItemKey | seenHash
)

// entry decodes one entry's JSON object into e.
func (p *reader) entry(e *Entry) {
	seen := 0
	for p.Enter('{'); p.More('}'); {
		bit := memberBit(p.name())
		p.Colon()
		if seen&bit != 0 {
			p.malformed("a key given twice")
		}
		seen |= bit
		switch bit {
		case seenModTime:
			e.ModTime = p.number()
		case seenItemKey:
			e.ItemKey = p.itemKey()
		case seenMerged:
			e.Merged = p.boolean()
		case seenHash:
			e.Digest = p.digest()
		default:
			p.skip(0)
		}
	}
	if seen&required != required {
		p.malformed("entry without cluster_item_key or hash")
	}
}

// memberBit returns the bit for a key of an entry, or 0 for an unknown key.
func memberBit(key []byte) int {
	switch string(key) {
	case "mod_time":
		return seenModTime
	case "cluster_item_key":
		return seenItemKey
	case "merged":
		return seenMerged
	case "hash":
		return seenHash
	}
	return 0
}

func (p *reader) itemKey() string {
	text, unicode := p.text(p.limits.PathBytes)
	if !unicode {
		p.malformed("cluster_item_key that is not Unicode")
	}
	for _, k := range p.keys {
		if k == string(text) {
			return k
		}
	}
	key := string(text)
	if len(p.keys) < 64 {
		p.keys = append(p.keys, key)
	}
	return key
}

func (p *reader) digest() Digest {
	d, err := parseDigest(p.name())
	if err != nil {
		p.Fail(fmt.Errorf("%w: hash before byte %d: %w", ErrMetadata, p.Offset(), err))
	}
	return d
}
