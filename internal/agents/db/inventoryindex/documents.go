package inventoryindex

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"hash/maphash"
	"strings"
	"unicode/utf8"

	"testudo/internal/platform/sqlitedb"
)

const (
	maxIDBytes    = 512      // a longer id makes the indexer refuse the whole request
	maxTableBytes = 32 << 20 // of the documents of one table; the other rows count as refused
)

// origin holds the values that all documents of an agent share.
type origin struct{ id, name, version, ip, cluster, node string }

// document is one row of a table, as the index should have it.
type document struct {
	id      string
	source  []byte
	leftOut []string // the fields whose value doesn't fit the mapping
}

// snapshot is the content of one table.
type snapshot struct {
	documents []document
	excess    int    // rows beyond maxTableBytes
	digest    uint64 // digest of the documents; never 0

	// keeps reports whether a stored document stays although the snapshot lacks it. It may be nil.
	keeps func(stored []byte) bool
}

var seed = maphash.MakeSeed()

// read returns the documents of an agent's table. They have only the fields for which
// accepts returns true.
func (k *kind) read(c *sqlitedb.Conn, from origin, accepts func(path string) bool) (s snapshot, err error) {
	r := k.newRenderer(accepts)
	query := "SELECT " + k.key
	for _, f := range r.fields {
		query += ", " + f.column
	}
	size, ids := 0, map[string]bool{}
	err = sqlitedb.SelectOnce(c, query+" FROM "+k.table, func(row *sqlitedb.Stmt) error {
		if size > maxTableBytes {
			s.excess++
			return nil
		}
		d := r.render(from.id+"_"+row.ColumnText(0), func(i int) string { return row.ColumnText(i + 1) })
		// Agents before 4.2 send no item_id, and some later ones repeat it.
		if d.id == from.id+"_" || ids[d.id] || len(d.id) > maxIDBytes || !utf8.ValidString(d.id) {
			sum := sha256.Sum256(append([]byte(d.id), d.source...))
			d.id = from.id + "_" + hex.EncodeToString(sum[:20])
		}
		if !ids[d.id] {
			ids[d.id], size = true, size+len(d.source)
			s.documents = append(s.documents, d)
			s.digest += maphash.Comparable(seed, [2]uint64{maphash.String(seed, d.id), maphash.Bytes(seed, d.source)})
		}
		return nil
	}, from.id, from.name, from.version, from.ip, from.cluster, from.node)
	s.digest |= 1
	return s, err
}

// renderer writes the documents of one index.
type renderer struct {
	fields     []field // only fields with a column
	isAccepted []bool  // by the index, for each field
	out        objectWriter
	value      []byte
}

func (k *kind) newRenderer(accepts func(path string) bool) *renderer {
	r := new(renderer)
	for _, f := range k.fields {
		if f.column != "" {
			r.fields = append(r.fields, f)
			r.isAccepted = append(r.isAccepted, accepts(f.path))
		}
	}
	return r
}

// render returns a document. text returns the value of r.fields[i].
func (r *renderer) render(id string, text func(i int) string) document {
	d := document{id: id}
	for i, f := range r.fields {
		var fits bool
		r.value, fits = f.appendValue(r.value[:0], text(i))
		switch {
		case len(r.value) == 0:
		case r.isAccepted[i]:
			r.out.add(f.path, r.value)
		default:
			fits = false
		}
		if !fits {
			d.leftOut = append(d.leftOut, f.path)
		}
	}
	d.source = r.out.finish()
	return d
}

// mapping returns the definition of a new index.
func (k *kind) mapping() map[string]any {
	var out objectWriter
	for _, f := range k.fields {
		out.add(strings.ReplaceAll(f.path, ".", ".properties."), []byte(f.mapping))
	}
	return map[string]any{
		"settings": map[string]any{"number_of_shards": 1, "auto_expand_replicas": "0-1", "refresh_interval": "2s"},
		"mappings": map[string]any{"dynamic": "strict", "date_detection": false, "properties": json.RawMessage(out.finish())},
	}
}

// objectWriter writes nested JSON objects, given dotted paths in sorted order.
type objectWriter struct {
	text []byte
	open string // the path of the innermost open object, with a final dot
}

func (w *objectWriter) add(path string, value []byte) {
	for !strings.HasPrefix(path, w.open) {
		w.text, w.open = append(w.text, '}'), w.open[:strings.LastIndexByte(w.open[:len(w.open)-1], '.')+1]
	}
	before := byte(',')
	if len(w.text) == 0 {
		before = '{'
	}
	for name := range strings.SplitSeq(path[len(w.open):], ".") {
		w.text, before = append(append(append(w.text, before, '"'), name...), '"', ':'), '{'
	}
	w.text, w.open = append(w.text, value...), path[:strings.LastIndexByte(path, '.')+1]
}

// finish returns the object, which must have a member, and resets w.
func (w *objectWriter) finish() []byte {
	text := append(w.text, strings.Repeat("}", strings.Count(w.open, ".")+1)...) //nolint:gocritic // w.text is replaced
	w.text, w.open = make([]byte, 0, len(text)+len(text)/8), ""
	return text
}
