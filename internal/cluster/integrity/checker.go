package integrity

import (
	"context"
	"fmt"
	"io"
	"maps"
	"slices"

	"testudo/internal/files/manifest"
	"testudo/internal/platform/status"
)

// Checker judges the content of files. One goroutine at a time calls it.
type Checker interface {
	// Select returns a function that tells which files Check can judge at present.
	Select() func(path string) bool
	// Check judges all files that differ from their last good versions, and sets Err of
	// the broken ones.
	Check(ctx context.Context, changes []*Change)
}

// Change is a new version of a file.
type Change struct {
	Path string
	// Content is the new version. A Checker may replace it with a form that all workers can
	// read, but doesn't change its bytes.
	Content []byte
	// Previous returns the version that workers have, if it is known.
	Previous func() (content []byte, known bool)
	Err      error // why the file is broken, with the line; it holds no secret
}

// maxChecked bounds the size of a file whose content is judged. Larger files pass.
const maxChecked = 256 << 20

// readEntry returns the content that a scan has found; false if the file has changed since.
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

// maxNamed bounds the files and directories that conditions name.
const maxNamed = 8

// describe returns a text for each of the first files of a map from path to reason.
func describe(reasons map[string]string) (paths, texts []string) {
	paths = slices.Sorted(maps.Keys(reasons))[:min(len(reasons), maxNamed)]
	for _, path := range paths {
		texts = append(texts, path+", "+reasons[path])
	}
	if more := len(reasons) - maxNamed; more > 0 {
		texts[maxNamed-1] += fmt.Sprintf(" (the log names %d more files)", more)
	}
	return paths, texts
}

// brokenCondition is a kind of condition that is raised for each broken file, as NAME:PATH.
type brokenCondition struct {
	name, detail, remedy string
	ofKeys               status.Severity // for client.keys; other files are warnings
}

// update changes the board from one set of broken files to the next.
func (c brokenCondition) update(board *status.Board, before, now map[string]string) {
	paths, texts := describe(now)
	for path := range before {
		if !slices.Contains(paths, path) {
			board.Clear(c.name + ":" + path)
		}
	}
	for i, path := range paths {
		severity := status.Warning
		if path == keysFile {
			severity = c.ofKeys
		}
		board.Raise(c.name+":"+path, severity, c.detail+texts[i], c.remedy)
	}
}
