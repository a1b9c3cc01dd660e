package result

import (
	"fmt"
	"unicode/utf8"

	"testudo/internal/installation/errcode"
	"testudo/internal/platform/jsontext"
)

// Limits bounds a payload from a peer. A zero field selects the default.
type Limits struct {
	// Bytes bounds the size of the JSON. The default is 256 MiB.
	Bytes int
	// Depth bounds the nesting of objects and lists. The default is 64.
	Depth int
	// Items bounds the number of affected items. The default is 1,048,576.
	Items int
	// Failures bounds the number of distinct errors among failed items. The default is
	// 10,000.
	Failures int
	// IDs bounds the number of failed IDs in a result, and the number of IDs in an
	// error. The default is 1,048,576.
	IDs int
}

func (l Limits) orDefault() Limits {
	set := func(field *int, value int) {
		if *field <= 0 {
			*field = value
		}
	}
	set(&l.Bytes, 256<<20)
	set(&l.Depth, 64)
	set(&l.Items, 1<<20)
	set(&l.Failures, 10000)
	set(&l.IDs, 1<<20)
	return l
}

// check returns an error unless data is one JSON value in UTF-8 within the size and
// depth limits. It doesn't decode data.
func (l Limits) check(data []byte) error {
	l = l.orDefault()
	if len(data) > l.Bytes {
		return undecodable("%d bytes, at most %d", len(data), l.Bytes)
	}
	valid := jsontext.Validate(data, l.Depth) == nil
	if !valid && jsontext.IsDeeper(data, l.Depth) {
		return undecodable("nested deeper than %d", l.Depth)
	}
	if !utf8.Valid(data) {
		return &errcode.Error{Code: errcode.NotJSON, Class: errcode.ClassInternal, Extra: "not UTF-8"}
	}
	if !valid {
		return &errcode.Error{Code: errcode.NotJSON, Class: errcode.ClassInternal}
	}
	return nil
}

// undecodable returns error 1000 for a result or other wire object that can't be decoded.
// The reason is formatted as by fmt.Sprintf.
func undecodable(format string, a ...any) *errcode.Error {
	return errcode.New(errcode.Unspecified, "result: "+fmt.Sprintf(format, a...))
}
