package manifest

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"
)

// MaxPath and MaxName are the maximum lengths of a path and of each of its components,
// in bytes. They are Linux's limits, except that MaxPath is a little lower, to leave
// room for the longer name of a temporary file.
const (
	MaxPath = 4000
	MaxName = 255
)

// PathError reports why a path may not be synchronised.
type PathError struct {
	Path   string
	Reason string // a fixed phrase that never includes the path
}

// Error returns the message. It quotes and truncates the path, which may come from a
// peer.
func (e *PathError) Error() string { return fmt.Sprintf("path %.256q: %s", e.Path, e.Reason) }

// CheckPath returns a *PathError unless path is well-formed: relative, clean,
// slash-separated, valid UTF-8, free of control characters, and within MaxPath and
// MaxName. It doesn't check whether the path is in a synchronised directory.
func CheckPath(path string) error {
	if reason := formReason(path); reason != "" {
		return &PathError{Path: path, Reason: reason}
	}
	return nil
}

// Match returns the item (synchronised directory) that path belongs to. If several
// accept the path, the innermost wins. Match returns a *PathError if the path is
// malformed or no item accepts it.
func (it Items) Match(path string) (Item, error) {
	if err := CheckPath(path); err != nil {
		return Item{}, err
	}
	best, why := -1, "outside every synchronised directory"
	for i := range it.List {
		inside, reason := it.refusal(&it.List[i], path)
		switch {
		case inside && reason != "":
			why = reason
		case inside && (best < 0 || len(it.List[i].Key) > len(it.List[best].Key)):
			best = i
		}
	}
	if best < 0 {
		return Item{}, &PathError{Path: path, Reason: why}
	}
	return it.List[best], nil
}

// Check validates an entry received from a peer. It returns a *PathError unless the
// path is well-formed, e.ItemKey names a synchronised directory, and that directory
// accepts the path.
func (it Items) Check(e Entry) error {
	if err := CheckPath(e.Path); err != nil {
		return err
	}
	for i := range it.List {
		if it.List[i].Key != e.ItemKey {
			continue
		}
		inside, reason := it.refusal(&it.List[i], e.Path)
		if !inside {
			reason = "outside the directory of its cluster_item_key"
		}
		if reason != "" {
			return &PathError{Path: e.Path, Reason: reason}
		}
		return nil
	}
	return &PathError{Path: e.Path, Reason: "unknown cluster_item_key"}
}

// refusal reports whether path is inside the item's directory. If it is, reason
// explains why the item rejects it, or is empty if the item accepts it.
func (it Items) refusal(item *Item, path string) (inside bool, reason string) {
	dir := item.Dir()
	if len(path) <= len(dir)+1 || path[len(dir)] != '/' || path[:len(dir)] != dir {
		return false, ""
	}
	name := path[strings.LastIndexByte(path, '/')+1:]
	switch {
	case !item.Recursive && len(name) != len(path)-len(dir)-1:
		return true, "below a directory that is not synchronised recursively"
	case !item.lists(name):
		return true, "not among the files of its directory that are synchronised"
	case it.Excluded(name):
		return true, "excluded from synchronisation"
	}
	return true, ""
}

func formReason(path string) string {
	switch {
	case path == "":
		return "empty"
	case len(path) > MaxPath:
		return "too long"
	case path[0] == '/':
		return "absolute"
	}
	start := 0
	for i := 0; i <= len(path); i++ {
		if i == len(path) || path[i] == '/' {
			if reason := nameReason(path[start:i]); reason != "" {
				return reason
			}
			start = i + 1
		}
	}
	return ""
}

func nameReason(name string) string {
	switch {
	case name == "" || name == ".":
		return "not clean"
	case name == "..":
		return "contains a .. component"
	case len(name) > MaxName:
		return "a component is too long"
	}
	plain := true
	for i := 0; i < len(name); i++ {
		if name[i] < ' ' || name[i] >= 0x7f {
			plain = false
			break
		}
	}
	if plain {
		return ""
	}
	if !utf8.ValidString(name) {
		return "not valid UTF-8"
	}
	if strings.IndexFunc(name, unicode.IsControl) >= 0 {
		return "contains a control character"
	}
	return ""
}
