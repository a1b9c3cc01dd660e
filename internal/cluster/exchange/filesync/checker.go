package filesync

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"testudo/internal/files/manifest"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/sorted"
	"testudo/internal/platform/status"
)

// Checker validates the content of files. It is called by one goroutine at a time.
type Checker interface {
	// Select returns a function that reports whether Check validates the file at path.
	// The set of such files can change with the configuration.
	Select() func(path string) bool
	// CheckSize returns an error if a selected file is too large for its reader. That file
	// counts as broken, and isn't read.
	CheckSize(path string, size int64) error
	// Check validates the files that differ from their last good versions. It sets Err
	// for each broken file. The files of groups may come in separate calls.
	Check(ctx context.Context, changes []*Change)
}

// Change is a new version of a file.
type Change struct {
	Path string
	// Content is the new version. A Checker may replace the slice with a form that all
	// workers can read, but must not modify the bytes.
	Content []byte
	// Previous returns the version that workers have, if it is known.
	Previous func() (content []byte, known bool)
	// Err says why the file is broken, with the line number; it never contains secrets. If
	// CheckSize has refused the file, Err is set before Check, and Content is nil.
	Err error

	entry    manifest.Entry
	original []byte // Content before the check; nil if the file isn't in memory
}

// maxChecked is the size of the largest file that is validated. Larger files pass
// unchecked, unless CheckSize refuses them.
const maxChecked = 256 << 20

// maxGroupBytes limits the content of groups' files that a changeSet keeps in memory. CheckSize
// limits the ruleset, whose files must be checked together.
const maxGroupBytes = 8 << 20

// changeSet reads changed files for a Checker.
type changeSet struct {
	checker Checker
	tree    Tree

	changes    []*Change
	unchecked  []*Change
	groupBytes int64
}

// add reads the file of c, unless c.Err is set. It returns false if the file has changed since the
// scan. Beyond maxGroupBytes, it checks a group's file at once and frees the content.
func (s *changeSet) add(ctx context.Context, c *Change) bool {
	if c.Err == nil {
		content, ok := readEntry(s.tree, c.entry)
		if !ok {
			return false
		}
		c.Content, c.original = content, content
	}
	s.changes = append(s.changes, c)

	size := int64(len(c.Content))
	isOfGroup := strings.HasPrefix(c.Path, layout.SharedDir+"/") || strings.HasPrefix(c.Path, layout.MultigroupsDir+"/")
	switch {
	case !isOfGroup:
		s.unchecked = append(s.unchecked, c)
	case s.groupBytes+size <= maxGroupBytes:
		s.groupBytes += size
		s.unchecked = append(s.unchecked, c)
	default:
		s.checker.Check(ctx, []*Change{c})
		if !c.isConverted() {
			c.Content, c.original = nil, nil
		}
	}
	return true
}

// check validates the remaining changes, and returns all changes.
func (s *changeSet) check(ctx context.Context) []*Change {
	s.checker.Check(ctx, s.unchecked)
	return s.changes
}

// isConverted reports whether the Checker has replaced the content.
func (c *Change) isConverted() bool { return !bytes.Equal(c.Content, c.original) }

// readEntry returns the content of a scanned file, or false if the file has changed
// since the scan.
func readEntry(tree Tree, e manifest.Entry) ([]byte, bool) {
	f, err := tree.OpenFile(e.Path)
	if err != nil {
		return nil, false
	}
	defer f.Close()
	content := make([]byte, e.Size)
	_, err = io.ReadFull(f, content)
	return content, err == nil && manifest.DigestOf(content) == e.Digest
}

// maxNamed is the maximum number of files and directories listed in a health condition.
const maxNamed = 8

// describe takes a map from path to reason. It returns the first maxNamed paths in
// sorted order, and a "path, reason" text for each.
func describe(reasons map[string]string) (paths, texts []string) {
	paths = sorted.Keys(reasons)[:min(len(reasons), maxNamed)]
	for _, path := range paths {
		texts = append(texts, path+", "+reasons[path])
	}
	if more := len(reasons) - maxNamed; more > 0 {
		texts[maxNamed-1] += fmt.Sprintf(" (the log names %d more files)", more)
	}
	return paths, texts
}

// brokenCondition is a health condition that is raised for each broken file, under the
// name NAME:PATH.
type brokenCondition struct {
	declared       status.Declaration
	detail, remedy string
	ofKeys         status.Severity // the severity for client.keys
}

// update raises the condition for each file that is broken now, and clears it for files
// that were broken before and have been repaired.
func (c brokenCondition) update(board *status.Board, before, now map[string]string) {
	paths, texts := describe(now)
	for path := range before {
		if !slices.Contains(paths, path) {
			board.Clear(c.declared.For(path))
		}
	}
	for i, path := range paths {
		condition := c.declared.For(path)
		if path == layout.Keys {
			condition = condition.As(c.ofKeys)
		}
		board.Raise(condition, c.detail+texts[i], c.remedy)
	}
}
