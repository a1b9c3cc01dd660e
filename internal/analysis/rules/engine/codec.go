package engine

import (
	"encoding/binary"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/rules/logtime"
)

// This file encodes the fields of forwarded events and of the rules' saved memory.

// recordWriter appends the fields of a record.
type recordWriter []byte

func (w *recordWriter) number(n int) { *w = binary.AppendVarint(*w, int64(n)) }

// flag writes a flag and returns it.
func (w *recordWriter) flag(set bool) bool {
	if set {
		w.number(1)
	} else {
		w.number(0)
	}
	return set
}

func (w *recordWriter) hash(h uint64) { *w = binary.LittleEndian.AppendUint64(*w, h) }

func (w *recordWriter) texts(texts ...string) {
	for _, text := range texts {
		w.number(len(text))
		*w = append(*w, text...)
	}
}

func (w *recordWriter) fields(fields []event.DynamicField) {
	w.number(len(fields))
	for _, f := range fields {
		w.texts(f.Name, f.Value)
	}
}

// recordReader reads the fields that a recordWriter has written. After an error, its methods return
// zero values.
type recordReader struct {
	rest []byte
	err  error
}

// fail marks the record as malformed.
func (r *recordReader) fail() {
	r.rest = nil
	r.err = errForwarded
}

func (r *recordReader) number() int {
	n, size := binary.Varint(r.rest)
	if size <= 0 {
		r.fail()
		return 0
	}
	r.rest = r.rest[size:]
	return int(n)
}

func (r *recordReader) hash() (h uint64) {
	if len(r.rest) < 8 {
		r.fail()
		return 0
	}
	h = binary.LittleEndian.Uint64(r.rest)
	r.rest = r.rest[8:]
	return h
}

func (r *recordReader) delay() logtime.Delay { return logtime.Delay(r.number()) }

func (r *recordReader) flag() bool { return r.number() != 0 }

// length reads a count of bytes or items. It fails if the count exceeds the remaining
// bytes.
func (r *recordReader) length() int {
	n := r.number()
	if n < 0 || n > len(r.rest) {
		r.fail()
		return 0
	}
	return n
}

func (r *recordReader) text() string {
	n := r.length()
	text := string(r.rest[:n])
	r.rest = r.rest[n:]
	return text
}

func (r *recordReader) fields() (fields []event.DynamicField) {
	for range r.length() {
		fields = append(fields, event.DynamicField{Name: r.text(), Value: r.text()})
	}
	return fields
}
