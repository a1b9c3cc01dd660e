package alertsearch

import (
	"cmp"
	"encoding/base64"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"testudo/internal/analysis/alerts/alertbucket"
	"testudo/internal/analysis/dayfile"
	"testudo/internal/platform/lazyregexp"
)

// Position is the place of an alert in the files of a node, in the bucket, or in the indexer. It
// stays valid when the file is compressed.
type Position struct {
	Day     int   `json:"day"`    // such as 20260514
	Number  int   `json:"number"` // the file's sequence number within its day, from 0
	Offset  int64 `json:"offset"` // in bytes of the uncompressed file
	Archive bool  `json:"archive,omitempty"`

	// Document is the alert's id in the indexer, or empty. With it, Day is in UTC, and Number and
	// Offset are 0. It names no index, so it can't lead outside those of the alerts.
	Document string `json:"document,omitempty"`

	// Run is set for an alert in the bucket; see alertbucket.Batch. The order of rows ignores it, so a
	// cursor stays valid when a node dies or returns.
	Run   int64              `json:"run,omitempty"`
	block *alertbucket.Block // only within a search of the bucket

	// Check is set only in a reference; see Row.Reference. Those of Testudo 0.3 and before lack it.
	Check string `json:"check,omitempty"`
}

// Reference returns the position to hand out to users. Cluster.Alert refuses another alert that has
// taken the row's place.
func (r *Row) Reference() Position {
	at := r.Position
	if at.Document == "" { // a document's id has a hash of the alert
		at.Check = r.check()
	}
	return at
}

func (r *Row) check() string { return dayfile.Check(r.Time, max(r.Rule, 0), int(r.Agent)) }

// refersTo reports whether p means the alert that was found at its offset. a may be nil.
func (p Position) refersTo(a *Alert) bool {
	return a != nil && (p.Check == "" || p.Check == a.check())
}

func (p Position) file() dayfile.ID { return dayfile.ID{Day: p.Day, Number: p.Number} }

// node returns the alert's node in a search of the bucket, which covers all nodes, and otherwise "".
func (p Position) node() string {
	if p.block == nil {
		return ""
	}
	return p.block.Index.Node
}

func (p Position) compare(other Position) int {
	return cmp.Or(p.file().Compare(other.file()), cmp.Compare(p.Offset, other.Offset), cmp.Compare(p.Document, other.Document))
}

// String returns the form that ParsePosition reads, such as "20260514-0-4711", or
// "20260514-x" and a document's id in base64. That of an archived event begins with "a". A run
// follows after "-b", and a check after "-c".
func (p Position) String() string {
	text := fmt.Sprintf("%d-%d-%d", p.Day, p.Number, p.Offset)
	if p.Run != 0 {
		text += fmt.Sprint("-b", p.Run)
	}
	if p.Check != "" {
		text += "-c" + p.Check
	}
	if p.Document != "" {
		text = fmt.Sprintf("%d-x%s", p.Day, base64.RawURLEncoding.EncodeToString([]byte(p.Document)))
	}
	if p.Archive {
		return "a" + text
	}
	return text
}

var (
	errPosition = errors.New("not the position of an alert")
	// A document's id has at most 512 bytes.
	positionForm = lazyregexp.New(`^(a?)(\d{1,8})-(?:(\d{1,9})-(\d{1,18})(?:-b(\d{1,18}))?(?:-c([0-9a-f]{6}))?|x([\w-]{2,683}))$`)
)

// ParsePosition is the inverse of Position.String.
func ParsePosition(text string) (Position, error) {
	m := positionForm.FindStringSubmatch(text)
	if m == nil {
		return Position{}, errPosition
	}
	number := func(digits string) int64 {
		n, _ := strconv.ParseInt(digits, 10, 64) // the pattern admits only digits
		return n
	}
	id, _ := base64.RawURLEncoding.DecodeString(m[7]) // String shows a failure
	p := Position{
		Day:      int(number(m[2])),
		Number:   int(number(m[3])),
		Offset:   number(m[4]),
		Run:      number(m[5]),
		Check:    m[6],
		Archive:  m[1] != "",
		Document: string(id),
	}
	if p.String() != text {
		return Position{}, errPosition
	}
	return p, nil
}

// compareRows orders rows as a Result lists them: the newest first, and those of one
// millisecond by node and position.
func compareRows(a, b *Row) int {
	// Only a cursor b can be of a node's files while a is of the indexer, or the reverse: the node has
	// died or returned between two pages. Repeating its alerts of that millisecond loses none.
	if a.Time.Equal(b.Time) && a.Node == b.Node && (a.Position.Document == "") != (b.Position.Document == "") {
		return 1
	}
	return cmp.Or(b.Time.Compare(a.Time), cmp.Compare(a.Node, b.Node), b.Position.compare(a.Position))
}

// ErrCursor is returned for an invalid cursor. Valid cursors come from Result.Older and Feed.Cursor.
var ErrCursor = errors.New("the cursor is damaged; start again without one")

func cursorAfter(r *Row) string {
	at := r.Position
	at.Run = 0 // the order of rows ignores it
	return fmt.Sprintf("%d~%s~%s", r.Time.UnixMilli(), at, r.Node)
}

// parseCursor returns the time, the node and the position of the row that a cursor follows. It
// returns nil for an empty cursor.
func parseCursor(cursor string) (*Row, error) {
	if cursor == "" {
		return nil, nil
	}
	parts := strings.SplitN(cursor, "~", 3)
	if len(parts) < 3 {
		return nil, ErrCursor
	}
	ms, timeErr := strconv.ParseInt(parts[0], 10, 56)
	at, err := ParsePosition(parts[1])
	if timeErr != nil || err != nil {
		return nil, ErrCursor
	}
	return &Row{Time: time.UnixMilli(ms).UTC(), Position: at, Node: parts[2]}, nil
}
