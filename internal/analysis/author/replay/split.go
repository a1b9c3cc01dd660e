package replay

import (
	"bufio"
	"cmp"
	"encoding/binary"
	"errors"
	"io"
	"iter"
	"strings"

	"testudo/internal/analysis/event/unwrap"
	"testudo/internal/analysis/input/localfile"
	"testudo/internal/analysis/module/winevent"
	"testudo/internal/analysis/rules/logtime"
	"testudo/internal/platform/jsontext"
	"testudo/internal/platform/lazyregexp"
	"testudo/internal/platform/textfile"
)

// form is the way in which a record holds an event (docs/reference/rule-tools.md#formats).
type form uint8

const (
	logLine form = iota
	auditEvent
	windowsXML
	journalJSON
	archiveJSON
	archiveText
	wholeArray // follows its records, and is an event only if rules need it
)

// record is the text of one event.
type record struct {
	text    string
	source  *source
	line    int   // the number of its first line
	at      int64 // Unix nanoseconds
	form    form
	isTimed bool // at is from its own stamp
	isCut   bool // at maxRecord

	isFragment bool // see event.Event.IsFragment
}

// maxRecord bounds a record's bytes. A journal entry in JSON can be many times longer than its event.
const maxRecord = 8 << 20

// splitter gathers the lines of a log into records.
type splitter struct {
	emit    func(record) error
	lines   int
	pending record // the record that the next line may continue; pending.line is 0 if none
	joined  []byte // the pending record's text, if it has several lines

	arrays    arrays
	hasOthers bool // some record isn't from archives.log
}

// split passes the records of a log to emit. After an error it has passed all those before it.
func (p *splitter) split(in *bufio.Reader) error {
	const exportStart = "__CURSOR="
	limit := maxRecord
	buffered, _ := in.Peek(in.Buffered())
	if unwrap.MayBeArray(strings.TrimPrefix(string(buffered), "\ufeff")) {
		limit = maxArrayLine
	}
	lines := textfile.Lines(in, limit)
	if head, err := in.Peek(len(exportStart)); string(head) == exportStart {
		lines = exportEntries(in)
	} else if err != nil {
		lines = textfile.Lines(io.MultiReader(in, failing{err}), maxRecord)
	}
	for line, err := range lines {
		if err != nil {
			return cmp.Or(p.end(), err)
		}
		if err := p.take(line); err != nil {
			return cmp.Or(p.flush(), err)
		}
	}
	return p.end()
}

// end emits the records that wait for more lines.
func (p *splitter) end() error {
	if err := p.readArrays(true); err != nil {
		return err
	}
	return p.flush()
}

// journalNote matches the lines that journalctl adds to its entries.
var journalNote = lazyregexp.New(`^-- (Boot [0-9a-f]+|Reboot|No entries|(Logs begin|Journal begins) at .*) --$|^-- cursor: `)

// jsonDocument matches the first line of JSON that isn't one object a line.
var jsonDocument = lazyregexp.New(`^\s*[{[]\s*$`)

func (p *splitter) add(line string) error {
	if p.lines == 1 && jsonDocument.MatchString(line) {
		p.lines = 0
		return errors.New("it is indented JSON, but no array of records; put each event on one line, as with jq -c")
	}
	if separator, rest, ok := p.continuation(line); ok {
		if len(p.joined) == 0 {
			p.joined = append(p.joined, p.pending.text...)
		}
		p.joined = append(append(p.joined, separator...), rest...)
		p.joined = p.joined[:min(len(p.joined), maxRecord)]
	} else if err := p.flush(); err != nil || isFrame(line) {
		return err
	} else {
		p.pending = record{text: line, line: p.lines, form: formOf(line)}
		p.hasOthers = p.hasOthers || p.pending.form != archiveText
	}
	if p.pending.form == windowsXML {
		if end := strings.LastIndex(line, xmlEnd); end >= 0 && !xmlStart.MatchString(line[end:]) {
			return p.flush()
		}
	}
	return nil
}

// isFrame reports whether a line is blank, or only surrounds events.
func isFrame(line string) bool {
	line = strings.TrimSpace(line)
	switch {
	case strings.HasPrefix(line, "-- "):
		return journalNote.MatchString(line)
	case strings.HasPrefix(line, "<?"), strings.HasPrefix(line, "<Events"), strings.HasPrefix(line, "</"):
		return xmlFrame.MatchString(line)
	}
	return line == ""
}

// continuation reports whether a line belongs to the pending record, and returns the texts to append.
func (p *splitter) continuation(line string) (separator, rest string, ok bool) {
	first := p.pending.text
	switch {
	case p.pending.line == 0:
		return "", "", false
	case p.pending.form == archiveText:
		if isArchiveLine(line) || p.hasOthers {
			return "", "", false
		}
		_, isTimed := logtime.Parse(line) // then another log has been appended
		return "\n", line, !isTimed
	case p.pending.form == windowsXML:
		return "\n", line, !strings.HasPrefix(line, "<Event ")
	case p.pending.form == auditEvent:
		return " ", line, unwrap.AuditID(line) == unwrap.AuditID(first) && len(p.joined)+len(line) < maxMessage
	case strings.HasPrefix(line, "                "): // journalctl indents a message's further lines by the length of its header
		header := strings.Index(first, ": ") + len(": ")
		if header > len("Jan 02 15:04:05 ") && first[0] != ' ' && header <= len(line)-len(strings.TrimLeft(line, " ")) {
			return "\n", line[header:], true
		}
	}
	return "", "", false
}

// flush emits the pending record.
func (p *splitter) flush() error {
	r := p.pending
	if len(p.joined) > 0 {
		r.text = string(p.joined)
	}
	p.pending, p.joined, r.isCut = record{}, p.joined[:0], len(r.text) >= maxRecord
	switch {
	case r.line == 0:
		return nil
	case r.form != windowsXML:
		return p.emit(r)
	}
	for text := range strings.SplitAfterSeq(r.text, xmlEnd) { // Event Viewer saves all events in one line
		if start := xmlStart.FindStringIndex(text); start != nil {
			r.text = strings.Clone(text[start[0]:])
		} else {
			r.text = text
			if isFrame(text) {
				continue
			}
		}
		if err := p.emit(r); err != nil {
			return err
		}
		r.isCut = false
	}
	return nil
}

const xmlEnd = "</Event>"

var (
	xmlStart = lazyregexp.New(`<Event[ >]`)
	xmlFrame = lazyregexp.New(`^(<\?xml[^>]*>|</?Events>)+$`)
)

func formOf(line string) form {
	switch line[0] {
	case '{':
		if strings.Contains(line, `"manager":`) && (strings.Contains(line, `"full_log":`) || strings.Contains(line, `"decoder":`)) {
			return archiveJSON
		}
		if strings.Contains(line, journalTime) {
			return journalJSON
		}
	case 't', 'n':
		if unwrap.IsAudit(line) {
			return auditEvent
		}
	case '<', '-', ' ', '\t':
		if start := strings.Index(line, "<Event"); start >= 0 && (winevent.BeginsXML(line) || isFrame(line[:start]) && strings.HasPrefix(line[start:], "<Events>")) {
			return windowsXML
		}
	}
	if isArchiveLine(line) {
		return archiveText
	}
	return logLine
}

// journalTime is the name of the member with a journal entry's time.
const journalTime = `"__REALTIME_TIMESTAMP"`

// stamp returns the record's time stamp.
func (r *record) stamp() (logtime.Stamp, bool) {
	switch r.form {
	case journalJSON:
		_, rest, _ := strings.Cut(r.text, journalTime)
		return logtime.ParseEpoch(strings.TrimLeft(rest, ` :"`))
	case archiveText:
		return logtime.Parse(r.text[:archiveStampLength])
	default:
		return logtime.Find(r.text)
	}
}

// exportEntries converts the output of "journalctl -o export" to the lines of "-o json".
func exportEntries(in *bufio.Reader) iter.Seq2[string, error] {
	return func(yield func(string, error) bool) {
		for entry := []byte{}; ; {
			name, value, err := exportField(in)
			if name != "" && err == nil {
				entry = jsontext.AppendRaw(append(jsontext.AppendRaw(append(entry, ','), name), ':'), localfile.ReplaceNUL(value))
				entry = entry[:min(len(entry), maxRecord)]
				continue
			}
			isEnd := errors.Is(err, io.EOF) && name == ""
			if err != nil && !isEnd {
				yield("", err)
				return
			}
			if len(entry) > 0 && !yield("{"+string(entry[1:])+"}", nil) || isEnd {
				return
			}
			entry = entry[:0]
		}
	}
}

var errLongField = errors.New("a field of the journal has more than 8 MiB")

// exportField reads "NAME=VALUE", or a name followed by the length and the bytes of a value. The name is
// "" at the end of an entry.
func exportField(in *bufio.Reader) (name, value string, err error) {
	var line []byte
	for err = bufio.ErrBufferFull; errors.Is(err, bufio.ErrBufferFull); {
		var part []byte
		part, err = in.ReadSlice('\n')
		if line = append(line, part...); len(line) > maxRecord {
			return "", "", errLongField
		}
	}
	name, value, isText := strings.Cut(strings.TrimSuffix(string(line), "\n"), "=")
	if isText || name == "" || err != nil {
		return name, value, err
	}
	var length uint64
	if err := binary.Read(in, binary.LittleEndian, &length); err != nil {
		return name, "", err
	}
	if length > maxRecord {
		return name, "", errLongField
	}
	data := make([]byte, length+1) // with its line end
	_, err = io.ReadFull(in, data)
	return name, string(data[:length]), err
}
