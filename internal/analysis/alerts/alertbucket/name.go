package alertbucket

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"net/url"
	"strings"
	"time"

	"testudo/internal/analysis/dayfile"
)

// maxOffset bounds the offsets in names, so that sums of them can't overflow.
const maxOffset = 1 << 50

// Folder holds the alerts, or the archives, of one node.
type Folder struct {
	Node     string
	Archives bool
}

// Kind returns "alerts" or "archives".
func (f Folder) Kind() string {
	if f.Archives {
		return "archives"
	}
	return "alerts"
}

// Below returns the name of an object below the node's name, where the node may add objects.
func (f Folder) Below(name string) string { return url.PathEscape(f.Node) + "/" + name }

func (f Folder) path() string { return f.Below(f.Kind() + "/") }

func (f Folder) dayPath(day int) string {
	return f.path() + dayfile.ID{Day: day}.Date().Format(time.DateOnly) + "/"
}

// Batch identifies consecutive pieces of one file.
type Batch struct {
	Folder
	File  dayfile.ID
	Start int64  // in the uncompressed file
	Key   uint64 // the alertindex.Landmark.Sum of the file's first record

	// Run is the time at which a process began to upload the file, in milliseconds. After a restore,
	// two runs can have different records at the same offsets.
	Run int64
}

func (b Batch) path() string {
	return b.dayPath(b.File.Day) + fmt.Sprintf("%03d-%013d-%016x-%d", b.File.Number, b.Start, b.Key, b.Run)
}

// Object identifies a piece, or the summary of a batch.
type Object struct {
	Batch
	From, To  int64  // in the uncompressed file
	Sum       uint32 // checksum of a piece's compressed text, or of a summary
	IsSummary bool
}

// Name returns the object's name in the bucket.
func (o Object) Name() string {
	if o.IsSummary {
		return o.path() + fmt.Sprintf("-%013d-%08x.index.gz", o.To, o.Sum)
	}
	return o.path() + fmt.Sprintf("/%013d-%013d-%08x.json.gz", o.From, o.To, o.Sum)
}

// parseBatch reads the start of a name in a day's folder.
func (f Folder) parseBatch(day int, name string) (b Batch, ok bool) {
	b = Batch{Folder: f, File: dayfile.ID{Day: day}}
	base := strings.TrimPrefix(name, f.dayPath(day))
	_, err := fmt.Sscanf(base, "%9d-%15d-%x-%15d", &b.File.Number, &b.Start, &b.Key, &b.Run)
	isInRange := b.File.Number >= 0 && b.Start >= 0 && b.Run > 0
	return b, err == nil && isInRange && strings.HasPrefix(name, b.path())
}

// parseObject is the inverse of Object.Name.
func (b Batch) parseObject(name string) (o Object, ok bool) {
	rest := strings.TrimPrefix(name, b.path())
	o = Object{Batch: b, From: b.Start, IsSummary: strings.HasPrefix(rest, "-")}
	if o.IsSummary {
		_, _ = fmt.Sscanf(rest, "-%d-%x", &o.To, &o.Sum) // comparing the names shows a failure
	} else {
		_, _ = fmt.Sscanf(rest, "/%d-%d-%x", &o.From, &o.To, &o.Sum)
	}
	return o, b.Start <= o.From && o.From < o.To && o.To < maxOffset && o.Name() == name
}

// Token returns a hash of a node's name and a file's key. Nodes name their files by it, so one node can't
// claim another's file and thereby hide its objects from a search.
func Token(node string, key uint64) uint64 {
	hash := sha256.Sum256(fmt.Appendf(nil, "%x %s", key, node))
	return binary.BigEndian.Uint64(hash[:])
}

// Link says that a node has had a file. Each file links to the one before it, so a search notices
// the files that a bucket lacks. The zero value is no link.
type Link struct {
	Day    int32  `json:"day"`
	Number int32  `json:"number,omitempty"`
	Token  uint64 `json:"token,omitempty"` // 0 if the file was deleted before the node had the bucket
	Size   int64  `json:"size,omitempty"`  // the file had at least this much text
}

// LinkTo returns a link to a file of which nothing else is known.
func LinkTo(id dayfile.ID) Link { return Link{Day: int32(id.Day), Number: int32(id.Number)} }

// File returns the ID of the linked file.
func (l Link) File() dayfile.ID { return dayfile.ID{Day: int(l.Day), Number: int(l.Number)} }
