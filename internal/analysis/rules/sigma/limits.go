package sigma

import (
	"fmt"
	"slices"
	"strings"
	"sync"

	"go.yaml.in/yaml/v3"
)

// Limits of one file; docs/reference/limits.md has their cost.
const (
	MaxFileBytes = 16 << 20
	maxItems     = 500_000 // see countItems
	maxDocuments = 20_000
	maxExpanded  = 4 * MaxFileBytes // with all aliases replaced, and nodeBytes added for each node
	nodeBytes    = 16
	maxDepth     = 64
	maxCondition = 1 << 20 // bytes
)

// MaxTotalBytes limits the size of all files together.
const MaxTotalBytes = 32 << 20

// maxSetBytes limits the estimated memory for loading all rules. A node may hold three sets at
// once: the one in use, its successor, and that of an older logtest session.
const maxSetBytes = 128 << 20

// Estimated memory in bytes, without texts.
const (
	documentBytes = 1 << 10
	yamlBytes     = 176 // a node of a document that waits until all files are read
	filterBytes   = 384 // for each rule that a filter applies to
	testBytes     = 256
	valueBytes    = 256
	patternBytes  = 2 << 10 // on top of the compiled form
)

var (
	errFileSize  = fmt.Errorf("it is larger than %d MiB; split it", MaxFileBytes>>20)
	errTotalSize = fmt.Errorf("with it, all Sigma files have more than %d MiB; remove some", MaxTotalBytes>>20)
	errSetSize   = fmt.Errorf("with it, all Sigma rules take more than %d MiB of memory; use fewer rules or values, or shorter lists for placeholders",
		maxSetBytes>>20)
)

// largeTrees lets one goroutine at a time hold large YAML trees. The analysis, the master's check
// and the API all read a changed file at the same moment.
var largeTrees sync.Mutex

// smallFile is the size in bytes up to which a file is parsed without largeTrees.
const smallFile = 64 << 10

// Quota adds up the sizes of files, in the order of loading.
type Quota struct{ used int64 }

// Take counts a file, or returns the File.Err for a file that is too large to be read.
func (q *Quota) Take(size int64) error {
	switch {
	case size > MaxFileBytes:
		return errFileSize
	case q.used+size > MaxTotalBytes:
		return errTotalSize
	}
	q.used += size
	return nil
}

// withinQuota returns a copy of files in which the files beyond a Quota have its error.
func withinQuota(files []File) []File {
	files = slices.Clone(files)
	var quota Quota
	for i, f := range files {
		if err := quota.Take(int64(len(f.Text))); err != nil {
			files[i] = File{Name: f.Name, Err: err}
		}
	}
	return files
}

// countItems estimates the number of keys, values and comments from YAML's punctuation, also
// within quotes. The parser has no limit of its own, and takes 160 bytes for a value of two.
func countItems(text string) (count int) {
	for i := range len(text) {
		switch text[i] {
		case ',', '[', '{', '#':
			count++
		case '-':
			if startsBlank(text[i+1:]) {
				count++
			}
		case ':', '?':
			followsQuote := i > 0 && (text[i-1] == '"' || text[i-1] == '\'')
			if followsQuote || startsBlank(text[i+1:]) {
				count += 2
			}
		}
	}
	return count
}

// startsBlank reports whether text is empty, or begins with one of YAML's spaces or line breaks.
func startsBlank(text string) bool {
	return text == "" || text[0] <= ' ' ||
		strings.HasPrefix(text, "\u0085") || strings.HasPrefix(text, "\u2028") || strings.HasPrefix(text, "\u2029")
}

// treeBytes returns the length of the texts at and below n, plus perNode for each node.
func treeBytes(n *yaml.Node, perNode int) int {
	size := perNode + len(n.Value)
	for _, child := range n.Content {
		size += treeBytes(child, perNode)
	}
	return size
}

// keptBytes estimates the memory that documents take without their detections, even if they are
// left out.
func keptBytes(roots []*yaml.Node) (size int) {
	for _, root := range roots {
		size += documentBytes
		if detection := member(root, "detection"); detection != nil {
			size += treeBytes(root, nodeBytes) - treeBytes(detection, nodeBytes)
		} else {
			size += treeBytes(root, yamlBytes)
		}
	}
	return size
}

func (l *loader) spend(at *yaml.Node, bytes int) error {
	if bytes > l.budget {
		return mistake(at, "%v", errSetSize)
	}
	l.budget -= bytes
	return nil
}

// addFilterInBudget is addFilter, but also counts the memory that the filter adds to its rules.
func (l *loader) addFilterInBudget(d *document) error {
	if filterBytes*len(l.Rules) > l.budget {
		return mistake(d.Node, "%v", errSetSize)
	}
	before := l.filterUses()
	err := l.addFilter(d)
	l.budget -= filterBytes * (l.filterUses() - before)
	return err
}

func (l *loader) filterUses() (count int) {
	for _, r := range l.Rules {
		count += len(r.Filters)
	}
	return count
}
