package fim

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"testudo/internal/analysis/event"
)

// report is a message of an old agent about one file: "SUM[!AUDIT] PATH[\nDIFF]".
type report struct {
	path      string
	isDeleted bool // SUM is "-1"
	sum       sum
	isSilent  bool // the agent wants the state stored without an event
}

// record is a file's row in the database.
type record struct {
	exists  bool
	sum     sum
	changes int64 // number of changes that count towards auto_ignore
	date    int64 // Unix time at which the row was last written
}

// decodeLegacy decodes a message of an agent before version 3.11. Such an agent reports
// every file after each start, so the decoder compares the report with the database.
func (d *Decoder) decodeLegacy(ctx context.Context, e *event.Event) (toRules bool, err error) {
	state, rest, ok := event.CutUnescaped(e.Log, ' ')
	if !ok {
		return false, d.decodeScanMark(ctx, e)
	}
	r, ok := d.readReport(state, rest)
	if !ok {
		return false, fmt.Errorf("at fim_db_search: Agent '%s' Couldn't decode fim sum '%.256s' from file '%.256s'", e.AgentID, state, r.path)
	}
	old, err := d.load(ctx, e, r.path)
	switch {
	case err != nil:
		return false, err
	case r.isDeleted && !old.exists:
		return false, nil
	case r.isDeleted:
		err = d.post(ctx, d.request(e, "delete ", r.path))
		return d.finishLegacy(e, &r, &old.sum, deleted), err
	case !old.exists:
		err = d.save(ctx, e, &r, 0)
		makesEvent, queryErr := d.reportsNewFiles(ctx, e)
		return makesEvent && d.finishLegacy(e, &r, &old.sum, added), errors.Join(err, queryErr)
	case old.sum == r.sum:
		return false, d.post(ctx, d.request(e, "updatedate ", r.path))
	}
	changes := int64(1)
	if s := &d.settings; s.AutoIgnore && e.Received.Unix()-old.date < int64(s.IgnoreTimeframe) {
		if old.changes >= int64(s.IgnoreFrequency) {
			return false, nil
		}
		changes = old.changes + 1
	}
	err = d.save(ctx, e, &r, changes)
	return d.finishLegacy(e, &r, &old.sum, modified), err
}

// readReport parses a message whose two halves are state, "SUM[!AUDIT]", and rest,
// "PATH[\nDIFF]". It sets the fields that don't come from SUM, and returns false if the
// message is malformed.
func (d *Decoder) readReport(state, rest string) (r report, ok bool) {
	path, diff, hasDiff := strings.Cut(rest, "\n")
	if hasDriveLetter(path) { // agents before 3.4 send Windows paths with forward slashes
		path = strings.ReplaceAll(path, "/", `\`)
	}
	r.path = path
	d.fields.Set(event.FIMFile, path)
	if hasDiff {
		d.fields.Set(event.FIMDiff, diff)
	}
	text, audit, hasAudit := event.CutUnescaped(state, '!')
	if hasAudit && !d.readLegacyAudit(audit, &r) {
		return r, false
	}
	if r.isDeleted = strings.HasPrefix(text, "-1"); r.isDeleted {
		return r, true
	}
	r.sum, ok = parseSum(text)
	return r, ok
}

func hasDriveLetter(path string) bool {
	return len(path) >= 2 && path[1] == ':' && 'a' <= path[0]|0x20 && path[0]|0x20 <= 'z'
}

// auditParts lists the fields in the AUDIT part of a message (see report), in order. The
// last two are optional. A "+" may follow them to mark a silent report.
var auditParts = [...]event.FIMField{
	event.FIMUserID, event.FIMUserName, event.FIMGroupID, event.FIMGroupName, event.FIMProcessName,
	event.FIMLoginID, event.FIMLoginName, event.FIMEffectiveID, event.FIMEffectiveName, event.FIMParentID, event.FIMProcessID,
	event.FIMTags, event.FIMSymbolicPath,
}

// readLegacyAudit sets the who-data fields. It returns false if parts are missing.
func (d *Decoder) readLegacyAudit(rest string, r *report) bool {
	more := true
	for _, field := range auditParts {
		if !more {
			return field == event.FIMTags || field == event.FIMSymbolicPath
		}
		var value string
		value, rest, more = event.CutUnescaped(rest, ':')
		switch field {
		case event.FIMUserName, event.FIMProcessName, event.FIMSymbolicPath:
			if value != "" {
				d.fields.Set(field, unescape(value))
			}
		case event.FIMParentID:
			if !strings.HasPrefix(value, "-") {
				d.fields.Set(field, value)
			}
		default:
			d.fields.Set(field, value)
		}
	}
	r.isSilent = strings.HasPrefix(rest, "+")
	return true
}

// load reads a file's row. The reply is empty or "SUM!CHANGES:DATE".
func (d *Decoder) load(ctx context.Context, e *event.Event, path string) (record, error) {
	text, err := d.query(ctx, d.request(e, "load ", path))
	if err != nil {
		return record{}, err
	}
	if text = e.Settle("file", text); text == "" {
		return record{}, nil
	}
	r := record{exists: true}
	if i := strings.LastIndexByte(text, '!'); i >= 0 {
		changes, date, _ := strings.Cut(text[i+1:], ":")
		text, r.changes, r.date = text[:i], toNumber(changes), toNumber(date)
	}
	r.sum, _ = parseSum(text) // ignore errors: a damaged row just differs from the report, and gets replaced
	return r, nil
}

func (d *Decoder) save(ctx context.Context, e *event.Event, r *report, changes int64) error {
	entryType := entryFile
	if strings.Contains(e.Location, "syscheck-registry") {
		entryType = entryRegistry
	}
	return d.post(ctx, d.request(e, "save ", entryType, " ", r.sum.escaped(),
		"!", strconv.FormatInt(changes, 10), ":", strconv.FormatInt(e.Received.Unix(), 10),
		":", escape(d.fields.Get(event.FIMSymbolicPath)), " ", r.path))
}

// finishLegacy prepares the event for the rules. It returns false if the report is silent
// or nothing has changed.
func (d *Decoder) finishLegacy(e *event.Event, r *report, old *sum, eventType string) bool {
	if r.isSilent {
		return false
	}
	f := &d.fields
	f.Set(event.FIMEventType, eventType)
	setAttributes(f, &r.sum)
	c := comparison{fields: f, text: appendAll(d.buffer[:0], "File '", cut(r.path, maxPath), legacyHeadlines[eventType])}
	if link := f.Get(event.FIMSymbolicPath); link != "" {
		c.text = cut(appendAll(c.text, "Symbolic path: '", link, "'.\n"), len(c.text)+maxListLine)
	}
	if eventType == modified && !c.compare(old, &r.sum, e.Received.Location()) {
		return false
	}
	e.Decoder = decoderFor(entryFile, eventType)
	f.AddTo(e)
	e.Full = string(c.text)
	e.Log = e.Full
	return true
}

var legacyHeadlines = map[string]string{added: "' was added.\n", modified: "' checksum changed.\n", deleted: "' was deleted.\n"}

// partFields lists the field for each part of a sum.
var partFields = [partCount]event.FIMField{
	event.FIMSize, event.FIMPerm, event.FIMUID, event.FIMGID, event.FIMMD5, event.FIMSHA1,
	event.FIMOwner, event.FIMGroup, event.FIMModTime, event.FIMInode, event.FIMSHA256, event.FIMWinAttributes,
}

// setAttributes sets a field for each part of a sum that is known.
func setAttributes(f *event.FIM, s *sum) {
	for part, field := range partFields[:s.count] {
		switch n := s.number(part); {
		case part == partPerm && n != 0:
			f.Set(field, fmt.Sprintf("%06o", n))
		case part == partPerm && s.windowsPermissions() == "":
		case part == partModTime || part == partInode:
			if n != 0 {
				f.Set(field, strconv.FormatInt(n, 10))
			}
		default:
			f.Set(field, s.parts[part])
		}
	}
}
