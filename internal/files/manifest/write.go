package manifest

import (
	"io"
	"math"
	"strconv"

	"testudo/internal/platform/jsontext"
)

// flushAt is the number of buffered bytes that triggers a write.
const flushAt = 32 << 10

// WriteJSON writes the manifest as a worker's files_metadata.json, an object that maps
// paths to entries. The output matches Wazuh's byte for byte: ASCII only, with a space
// after each colon and comma.
func (m *Manifest) WriteJSON(w io.Writer) error {
	a := appender{w: w, buf: make([]byte, 0, flushAt+4096)}
	a.object(m.Entries())
	return a.flush()
}

// WriteJSON writes the difference as a master's files_metadata.json: an object with the
// keys "missing", "extra" and "shared", in that order.
func (d Difference) WriteJSON(w io.Writer) error {
	a := appender{w: w, buf: make([]byte, 0, flushAt+4096)}
	a.buf = append(a.buf, `{"missing": `...)
	a.object(d.Missing)
	a.buf = append(a.buf, `, "extra": `...)
	a.object(d.Extra)
	a.buf = append(a.buf, `, "shared": `...)
	a.object(d.Shared)
	a.buf = append(a.buf, '}')
	return a.flush()
}

// JSONSize returns how many bytes WriteJSON writes.
func (d Difference) JSONSize() int64 {
	size := len(`{"missing": {}, "extra": {}, "shared": {}}`)
	var text []byte
	for _, entries := range [][]Entry{d.Missing, d.Extra, d.Shared} {
		size += len(", ") * max(0, len(entries)-1)
		for i := range entries {
			text = appendEntry(text[:0], &entries[i])
			size += len(text)
		}
	}
	return int64(size)
}

// appender buffers JSON and writes it in large blocks. After an error it writes nothing
// more, and flush returns that error.
type appender struct {
	w   io.Writer
	buf []byte
	err error
}

func (a *appender) flush() error {
	if a.err == nil {
		_, a.err = a.w.Write(a.buf)
	}
	a.buf = a.buf[:0]
	return a.err
}

func (a *appender) object(entries []Entry) {
	a.buf = append(a.buf, '{')
	for i := range entries {
		if i > 0 {
			a.buf = append(a.buf, ", "...)
		}
		a.buf = appendEntry(a.buf, &entries[i])
		if len(a.buf) >= flushAt && a.flush() != nil {
			return
		}
	}
	a.buf = append(a.buf, '}')
}

// appendEntry appends `"path": {…}` for one entry. It always writes "merged": false,
// because Wazuh can't do anything useful with true
// (docs/reference/files.md#what-is-synchronised).
func appendEntry(b []byte, e *Entry) []byte {
	b = jsontext.AppendASCII(b, e.Path)
	b = append(b, `: {"mod_time": `...)
	b = appendFloat(b, e.ModTime)
	b = append(b, `, "cluster_item_key": `...)
	b = jsontext.AppendASCII(b, e.ItemKey)
	b = append(b, `, "merged": false, "hash": "`...)
	b = e.Digest.appendHex(b)
	return append(b, `"}`...)
}

// appendFloat appends f the way Python does: the shortest text that parses back to f,
// with a decimal point or an exponent. NaN and infinity become 0.0.
func appendFloat(b []byte, f float64) []byte {
	if math.IsNaN(f) || math.IsInf(f, 0) {
		f = 0
	}
	if abs := math.Abs(f); abs != 0 && (abs < 1e-4 || abs >= 1e16) {
		return strconv.AppendFloat(b, f, 'e', -1, 64)
	}
	start := len(b)
	b = strconv.AppendFloat(b, f, 'f', -1, 64)
	for _, c := range b[start:] {
		if c == '.' {
			return b
		}
	}
	return append(b, ".0"...)
}
