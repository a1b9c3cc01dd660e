package localfile

import (
	"bytes"
	"errors"
	"hash/crc32"
	"io"
	"log/slog"
	"os"
	"strings"
	"time"
	"unicode/utf8"

	"golang.org/x/text/encoding"

	"testudo/internal/analysis/event/unwrap"
	"testudo/internal/installation/config"
	"testudo/internal/platform/textfile"
)

const (
	sumBytes = 1024 // number of bytes before a position that its checksum covers
	// readBytes is the size of one read. It is more than maxMessage characters in every
	// encoding, so a line that fills a whole read is always reported as too long.
	readBytes = 4 * (maxMessage + 1)
	// unfinishedTime is how long to wait for the newline of an incomplete last line.
	unfinishedTime = 10 * time.Second
)

// position is an offset in a file, with a checksum of the bytes before it. The checksum
// reveals whether the file's content has changed, and identifies copies of the file.
type position struct {
	Offset     int64  `json:"offset"`
	Sum        uint32 `json:"sum"`
	Unchecked  bool   `json:"unchecked,omitempty"`    // the file couldn't be read, so Sum is unknown
	InLongLine bool   `json:"in_long_line,omitempty"` // the next bytes are the rest of a line that was cut
	Sent       int    `json:"sent,omitempty"`         // bytes of the next line that were already sent, although it had no line end

	Array unwrap.Cursor `json:"array,omitzero"` // not zero within an array of records
}

// positionAfter returns the position for offset, with its checksum. data holds the bytes of
// the file that precede offset.
func positionAfter(data []byte, offset int64) position {
	return position{Offset: offset, Sum: crc32.ChecksumIEEE(data[max(0, len(data)-sumBytes):])}
}

// hasSum reports whether the checksum can identify a file.
func (p position) hasSum() bool { return p.Offset > 0 && !p.Unchecked }

// isIn reports whether a file contains the bytes that p's checksum covers.
func (p position) isIn(file io.ReaderAt) bool {
	data := make([]byte, min(p.Offset, sumBytes))
	n, _ := file.ReadAt(data, p.Offset-int64(len(data)))
	return n == len(data) && (p.Unchecked || crc32.ChecksumIEEE(data) == p.Sum)
}

// tail follows one file, even across renames. The exported fields are saved.
type tail struct {
	Location string    `json:"location"` // <location> of the tail's section, which may be a wildcard
	Path     string    `json:"path"`     // path that matched the section; events show it as their location
	Name     string    `json:"name"`     // where the file was last found, with symlinks resolved
	ID       fileID    `json:"id"`
	Rotated  bool      `json:"rotated,omitempty"` // the file is no longer at Path
	Modified time.Time `json:"modified"`          // the file's modification time at the last read
	Seen     time.Time `json:"seen"`              // last time at which the file was known to be at Path; later rotations may have been missed
	Saved    position  `json:"position"`          // all events before this position have been submitted

	section *section
	out     *outlet
	file    *os.File // nil while it is closed
	form    *form    // nil until it has been detected
	at      position // start of the next line; ahead of Saved while lines wait in group
	source  string   // its name in the spool; "" until it has been saved
	group   group
	partial string    // the last line, while it has no line end
	size    int64     // file size when it was last read to its end; -1 if it must be read
	active  time.Time // when the file last changed, by the node's clock
	readAt  time.Time // when the file was last read
	copy    found     // logrotate's copy of the file, if a wildcard has matched it; see isCopy

	container ContainerName

	isBacklog bool // the unread lines were written before the node started
	isPacked  bool // file is an unpacked copy of a compressed file
	isDone    bool // the follower drops the tail after this round
}

// form is the encoding of a file.
type form struct {
	decoder  *encoding.Decoder // nil for UTF-8 and other encodings with single bytes
	newline  string
	endsAtCR bool // lines may end with a lone CR
	isBinary bool
}

func detectForm(file io.ReaderAt) *form {
	head := make([]byte, 4096)
	n, _ := file.ReadAt(head, 0)
	head = head[:n]
	if wide := textfile.WideEncoding(head); wide != nil {
		newline, _ := wide.NewEncoder().String("\n")
		return &form{decoder: wide.NewDecoder(), newline: newline}
	}
	first, _, hasLF := bytes.Cut(bytes.TrimLeft(head, "\x00"), []byte("\n"))
	return &form{
		newline: "\n", endsAtCR: !hasLF && bytes.IndexByte(bytes.TrimSuffix(first, []byte("\r")), '\r') >= 0,
		isBinary: bytes.IndexByte(first, 0) >= 0 || hasLF && !utf8.Valid(first),
	}
}

// lineEnd returns the index of the first line end in text, or -1.
func (f *form) lineEnd(text string) int {
	switch {
	case f.endsAtCR:
		return strings.IndexAny(text, "\r\n")
	case f.decoder == nil:
		return strings.IndexByte(text, '\n')
	}
	for i := 0; i < len(text); i += len(f.newline) {
		if strings.HasPrefix(text[i:], f.newline) {
			return i
		}
	}
	return -1
}

// decode returns a line as UTF-8, without a byte-order mark and a final CR.
func (f *form) decode(line string) string {
	if f.decoder != nil {
		line, _ = f.decoder.String(line) // damaged text becomes U+FFFD
	}
	return strings.TrimRight(strings.TrimPrefix(line, "\ufeff"), "\r")
}

// seek moves an open tail to the start of the line that contains offset. The part of that
// line before offset counts as sent.
func (t *tail) seek(offset int64) {
	t.form = detectForm(t.file)
	start := max(0, offset-maxMessage) &^ 3 // align to 4 bytes, so that a UTF-16 or UTF-32 code unit isn't split
	data := make([]byte, offset-start)
	n, _ := t.file.ReadAt(data, start)
	line := string(data[:n])
	for end := t.form.lineEnd(line); end >= 0; end = t.form.lineEnd(line) {
		line = line[end+len(t.form.newline):]
	}
	offset = start + int64(n-len(line))
	data = make([]byte, min(offset, sumBytes))
	_, _ = t.file.ReadAt(data, offset-int64(len(data))) // ignore errors: they give a wrong checksum, which the next read detects
	t.at = positionAfter(data, offset)
	t.at.Sent, t.at.InLongLine = len(t.form.decode(line)), offset == start && start > 0
	t.Saved = t.at
}

// errTruncated says that a file no longer has the content that was read from it.
var errTruncated = errors.New("the file was truncated")

// read reads up to readBytes more bytes from the open file and sends the lines in them. It
// reports whether there may be more to read. buffer must be sumBytes+readBytes long.
func (t *tail) read(s *sender, buffer []byte) (more bool, err error) {
	// Read the checksummed bytes and the new bytes in one system call, so that the file
	// can't be truncated between the two reads.
	start, now := t.at.Offset, time.Now()
	before := int(min(start, sumBytes))
	n, err := t.file.ReadAt(buffer[:before+readBytes], start-int64(before))
	switch {
	case err != nil && !errors.Is(err, io.EOF):
		return false, err
	case n < before || !t.at.Unchecked && crc32.ChecksumIEEE(buffer[:before]) != t.at.Sum:
		return false, errTruncated
	case t.form == nil || start == 0:
		t.form = detectForm(t.file)
	}
	t.readAt = now
	if t.form.isBinary && t.section.IgnoreBinaries {
		s.c.note(t.out, isBinary)
		return false, nil
	}
	more = n == before+readBytes
	used := t.split(s, buffer[:n], before, more)
	if s.err != nil {
		return false, nil //nolint:nilerr // the saved position is unchanged, so the next start reads these lines again
	}
	next := positionAfter(buffer[:before+used], start+int64(used))
	next.InLongLine = t.at.InLongLine
	next.Sent = t.at.Sent
	next.Array = t.at.Array
	t.at = next
	if t.group.lines == 0 {
		t.Saved = next
	} else if t.group.start >= start {
		t.Saved = positionAfter(buffer[:before+int(t.group.start-start)], t.group.start)
	}
	return more, nil
}

// resumeAt tells the sender where reading must go on if its next event is the last before a crash.
func (t *tail) resumeAt(s *sender, p position) {
	s.source, s.position = t.source, p.appendTo(s.position[:0])
}

// split splits data into lines, hands them to the sender and returns the number of bytes
// consumed. data[before] is at position t.at in the file. isFull means that the read filled the
// buffer (readBytes).
func (t *tail) split(s *sender, data []byte, before int, isFull bool) (used int) {
	text := string(data[before:])
	read := chunk{data: data, before: before, text: text, units: t.form.narrow(text), isFull: isFull}
	t.resumeAt(s, positionAfter(data[:before], t.at.Offset))
	for t.partial = ""; used < len(text) && s.err == nil; {
		rest := text[used:]
		// Skip a run of NULs. It appears when a log is truncated while a program has it
		// open without O_APPEND.
		if rest[0] == 0 && t.form.decoder == nil {
			if rest = strings.TrimLeft(rest, "\x00"); rest == "" && !isFull {
				break
			}
			s.c.note(t.out, hasNUL)
			used = len(text) - len(rest)
			continue
		}
		switch length, outcome := t.readArray(s, &read, used); outcome {
		case unwrap.Advanced:
			used += length
			continue
		case unwrap.Incomplete, unwrap.Drained:
			return used
		case unwrap.NotArray:
		}
		end := t.form.lineEnd(rest)
		length, isLong := end+len(t.form.newline), end < 0
		if isLong && (used > 0 || !isFull) {
			if !isFull && !t.at.InLongLine {
				t.partial = strings.Clone(t.form.decode(rest))
			}
			break
		}
		if isLong {
			end, length = len(rest), len(rest)
		}
		after := positionAfter(data[:before+used+length], t.at.Offset+int64(used+length))
		after.InLongLine = isLong
		if line := t.form.decode(rest[:end]); !t.at.InLongLine && (t.at.Sent == 0 || t.at.Sent != len(line)) {
			t.add(s, s.withoutNUL(t.out, line), t.at.Offset+int64(used), after)
		}
		t.resumeAt(s, after)
		t.at.InLongLine, t.at.Sent = isLong, 0
		used += length
	}
	return used
}

// sendWaiting sends an incomplete multi-line event or an unterminated last line once it has
// timed out. If the tail is done, it sends them at once.
func (t *tail) sendWaiting(s *sender, now time.Time) {
	idle := now.Sub(t.active)
	if limit := t.section.groupTime(); t.group.lines > 0 && (t.isDone || limit > 0 && idle >= limit) {
		t.resumeAt(s, t.at)
		t.sendGroup(s)
	}
	// Send a last line that has waited too long for its line end. Keep the position before
	// the line, because the program may still write the rest of it.
	if t.partial != "" && len(t.partial) != t.at.Sent && (t.isDone || idle >= unfinishedTime) {
		if t.isDone || t.section.Format != config.FormatJSON || isObject(t.partial) {
			s.c.note(t.out, unfinished, slog.Int64("offset", t.at.Offset))
			t.at.Sent = len(t.partial)
			t.resumeAt(s, t.at)
			if t.group.lines > 0 {
				s.source = "" // the lines of the group haven't been sent
			}
			s.send(t.section, t.out, s.withoutNUL(t.out, t.partial))
		}
	}
	if t.group.lines == 0 && s.err == nil {
		t.Saved = t.at
	}
}
