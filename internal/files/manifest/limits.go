package manifest

import "errors"

// ErrMetadata is returned when the JSON doesn't have the format described in
// docs/files.md, docs/internals/integrity-exchange.md.
var ErrMetadata = errors.New("malformed metadata")

// ErrLimit is returned when the JSON exceeds a size limit.
var ErrLimit = errors.New("metadata too large")

// Limits bounds the input of Read and ReadDifference. A zero field selects the default.
type Limits struct {
	Entries   int   // maximum total number of entries; default 1,000,000
	PathBytes int   // maximum length of a path; default MaxPath
	Bytes     int64 // maximum size of the JSON; default 1 GiB
}

func (l Limits) withDefaults() Limits {
	if l.Entries <= 0 {
		l.Entries = 1_000_000
	}
	if l.PathBytes <= 0 {
		l.PathBytes = MaxPath
	}
	if l.Bytes <= 0 {
		l.Bytes = 1 << 30
	}
	return l
}
