package bundle

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"
)

// MetadataName is the path of the metadata file, which describes the other files in a
// bundle. Writer puts it last, but receivers accept it in any position.
const MetadataName = "files_metadata.json"

const (
	pathSeparator = "|//@@//|"
	fileSeparator = "|@@//@@|"
	// Both separators have '|' as their first and last byte and nowhere else. Two
	// separators therefore overlap by at most one byte, and a search never has to
	// backtrack.
	separatorSize = len(fileSeparator)
)

var (
	// ErrPath is returned for a member path that is not clean and relative, is not
	// UTF-8, or contains a separator.
	ErrPath = errors.New("invalid member path")
	// ErrMalformed is returned for a bundle that is empty or truncated, or has a
	// member without a path or with an invalid zlib stream.
	ErrMalformed = errors.New("malformed package")
	// ErrDuplicate is returned when two members have the same path.
	ErrDuplicate = errors.New("duplicate member path")
)

// MemberSize returns how many bytes a file counts towards the size limit of a bundle
// (docs/internals/integrity-exchange.md#size-limit): the length of its path, both
// separators, and its compressed size (the parameter packed).
func MemberSize(path string, packed int64) int64 {
	return int64(len(path)) + 2*int64(separatorSize) + packed
}

// CheckPath returns ErrPath if path is not valid for a member. Such a path would make
// the whole bundle unreadable.
func CheckPath(path string) error {
	if !fs.ValidPath(path) || path == "." || strings.ContainsRune(path, 0) {
		return fmt.Errorf("%w: %q", ErrPath, path)
	}
	// Check the path together with the separator that follows it. The end of the path
	// and the start of that separator could combine into an earlier separator, and a
	// receiver would split there.
	whole := path + pathSeparator
	if strings.Index(whole, pathSeparator) != len(path) || strings.Contains(whole, fileSeparator) {
		return fmt.Errorf("%w, it contains a separator: %q", ErrPath, path)
	}
	return nil
}
