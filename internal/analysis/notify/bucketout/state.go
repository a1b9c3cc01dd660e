package bucketout

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path"
	"path/filepath"
	"slices"
	"sort"
	"strings"
	"time"

	"testudo/internal/analysis/alerts/alertbucket"
	"testudo/internal/analysis/alerts/alertindex"
	"testudo/internal/analysis/dayfile"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/blockgzip"
	"testudo/internal/platform/statefile"
)

const stateVersion = 1

// state says how much of one day file is uploaded. It is named after the file's day and first record,
// and outlives the file, so a file that a restore brings back or renumbers isn't uploaded again.
type state struct {
	Version  int               `json:"version"`
	File     dayfile.ID        `json:"file"`
	Key      uint64            `json:"key"`
	Previous *alertbucket.Link `json:"previous,omitempty"` // nil until the first plan
	Runs     []alertbucket.Run `json:"runs,omitempty"`

	Size   int64 `json:"size"`             // size of the text; a lower bound until a compressed file is read
	Packed int64 `json:"packed,omitempty"` // the size of the compressed file, once that is planned

	Planned   int64                 `json:"planned"`             // the text before it is uploaded, or in Spans
	Block     int64                 `json:"block"`               // the start of the block with Planned
	Landmarks []alertindex.Landmark `json:"landmarks,omitempty"` // the last records of the latest plans
	Spans     []*span               `json:"spans,omitempty"`
}

// span is a range of a file that waits for its upload. Its fields determine the names and bytes of its objects.
type span struct {
	From    int64 `json:"from"`
	To      int64 `json:"to"`    // alertbucket.Unlimited for the end of a compressed file
	Block   int64 `json:"block"` // the start of the block with From
	Number  int   `json:"number"`
	Run     int64 `json:"run"`
	Batch   int64 `json:"batch"`
	Settled int64 `json:"settled"` // see alertbucket.NewPiece

	// Indexed is the end of the file's index at the first attempt, or nil before that.
	Indexed *int64 `json:"indexed,omitempty"`

	planned time.Time // zero if an earlier process has planned it
	source  *alertindex.File
	section *alertindex.Section // nil unless source is open
}

func (s *span) isOpenEnded() bool { return s.To == alertbucket.Unlimited }

func (s *span) close() {
	if s.section != nil {
		s.source.Close()
		s.source, s.section = nil, nil
	}
}

func (s *state) isValid() bool {
	isBroken := func(s *span) bool {
		return s == nil || s.Block < 0 || s.Block > s.From || s.Batch > s.From || s.From >= s.To
	}
	hasValidBlock := 0 <= s.Block && s.Block <= s.Planned
	isLinked := s.Previous != nil || len(s.Spans) == 0
	return hasValidBlock && !slices.ContainsFunc(s.Spans, isBroken) && isLinked
}

// waiting returns about how much text isn't uploaded, and at least 1 if any isn't.
func (s *state) waiting() int64 {
	size := max(s.Size-s.Planned, 0)
	for _, span := range s.Spans {
		size += max(min(span.To, s.Size)-span.From, 1)
	}
	return size
}

// hasPlanned reports whether the plans cover a whole compressed file. size is its TextSize, which gzip
// stores in 32 bits.
func (s *state) hasPlanned(f *alertindex.File, size int64) bool {
	return s.Packed == f.Stored || s.Packed == 0 && s.Planned > 0 && uint32(s.Planned) == uint32(size)
}

// Catalogue reads a node's day files and their states. The node needn't be running.
type Catalogue struct {
	folder alertbucket.Folder
	dir    alertindex.Dir
	states string // the directory in the home; another bucket has another one
}

// CatalogueOf returns the Catalogue of a home's alerts or archives.
func CatalogueOf(s Settings, archives bool) Catalogue {
	return catalogueAt(s, archives, recordedEndpoint(s.Dir))
}

func catalogueAt(s Settings, archives bool, defaultEndpoint string) Catalogue {
	if s.usesEnvironment() {
		s.Store.Endpoint = defaultEndpoint
	}
	folder := alertbucket.Folder{Node: s.Node, Archives: archives}
	bucketURL := strings.TrimRight(s.Store.URL, "/")
	endpointURL := strings.TrimRight(s.Store.Endpoint, "/")
	target := sha256.Sum256(fmt.Appendf(nil, "%q %q %q", bucketURL, endpointURL, s.Node))
	return Catalogue{
		folder: folder,
		dir:    alertindex.Dir{Home: s.Dir, Archives: archives},
		states: fmt.Sprintf("%s/%s-%x", layout.BucketStates, folder.Kind(), target[:8]),
	}
}

// Target returns a key that identifies the bucket, its endpoint and the node's name.
func (c Catalogue) Target() string { return path.Base(c.states) }

const stateForm = "%d-%016x.json"

func (c Catalogue) stateFile(day int, key uint64) statefile.File[state] {
	return statefile.File[state]{Name: c.states + "/" + fmt.Sprintf(stateForm, day, key), Mode: 0o640, Version: stateVersion}
}

// load returns the state of a file. If that is missing or damaged, nothing counts as uploaded.
func (c Catalogue) load(id dayfile.ID, key uint64) (state, error) {
	saved, err := statefile.LoadFrom(c.dir.Home, c.stateFile(id.Day, key))
	isUsable := err == nil && saved.isValid() && saved.Key == key && saved.File.Day == id.Day
	if isUsable || statefile.MustKeep(err) {
		return saved, err
	}
	return state{Version: stateVersion, File: id, Key: key}, nil
}

// listStates returns the state files, sorted by name.
func (c Catalogue) listStates() []fs.DirEntry {
	entries, _ := os.ReadDir(filepath.Join(c.dir.Home, c.states)) // without the directory, nothing is uploaded
	return entries
}

// hasUploaded reports whether the node has added an object. It plans a file only after its first mark.
func (c Catalogue) hasUploaded() bool {
	entries := c.listStates()
	return slices.ContainsFunc(entries, func(entry fs.DirEntry) bool {
		stateFile := statefile.File[state]{Name: c.states + "/" + entry.Name(), Version: stateVersion}
		saved, err := statefile.LoadFrom(c.dir.Home, stateFile)
		return err == nil && saved.Previous != nil
	})
}

// keyOf returns the key of a file, or alertindex.ErrNoRecord if it is empty.
func (c Catalogue) keyOf(f *alertindex.File) (uint64, error) {
	first, err := f.First()
	if errors.Is(err, alertindex.ErrNoRecord) && hasText(f) || isDamage(f, err) { // its beginning is damaged
		return uint64(f.ID.Number) + 1, nil
	}
	if err != nil {
		return 0, err
	}
	saved, err := c.load(f.ID, first.Sum)
	if err != nil || saved.File == f.ID || !c.beginsWith(saved.File, first) {
		return first.Sum, err
	}
	return first.Sum + uint64(f.ID.Number) + 1, nil // two files begin alike
}

// isDamage reports whether an error comes from the content of a compressed file, and not from its disk.
func isDamage(f *alertindex.File, err error) bool {
	_, isFromDisk := errors.AsType[*fs.PathError](err)
	return f.Compressed && err != nil && !isFromDisk && !isEmpty(err)
}

func hasText(f *alertindex.File) bool {
	size, _ := f.TextSize() // 0 after an error
	return size >= blockgzip.BlockSize
}

func (c Catalogue) beginsWith(id dayfile.ID, record alertindex.Landmark) bool {
	f, err := c.dir.Open(id)
	if err != nil {
		return false
	}
	defer f.Close()
	first, _ := f.First() // zero after an error
	return first == record
}

// afterAll follows the ID of every file.
var afterAll = dayfile.ID{Day: math.MaxInt32}

// linkBefore returns a link to the last file that the node has had before the one with an ID and a key.
func (c Catalogue) linkBefore(id dayfile.ID, key uint64) (link alertbucket.Link) {
	entries := c.listStates()
	end := sort.Search(len(entries), func(i int) bool { return id != afterAll && entries[i].Name() > fmt.Sprint(id.Day+1) })
	for _, entry := range slices.Backward(entries[:end]) {
		var other state
		if _, err := fmt.Sscanf(entry.Name(), stateForm, &other.File.Day, &other.Key); err != nil || other.Key == key {
			continue
		}
		if other.File.Day < int(link.Day) {
			break
		}
		other, err := c.load(other.File, other.Key)
		if err == nil && other.File.Compare(id) <= 0 && other.File.Compare(link.File()) > 0 {
			link = alertbucket.LinkTo(other.File)
			link.Token = alertbucket.Token(c.folder.Node, other.Key)
			link.Size = other.Size
		}
	}
	if pruned := c.dir.Pruned(); pruned.Precedes(id) && pruned.File.Compare(link.File()) > 0 {
		return alertbucket.LinkTo(pruned.File)
	}
	return link
}
