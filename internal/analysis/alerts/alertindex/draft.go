package alertindex

import (
	"bytes"
	"hash/maphash"
	"math/rand/v2"
	"strconv"
	"unicode/utf8"

	"testudo/internal/analysis/alerts/alert"
	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/jsontext"
)

// Draft collects the rows, words and values of the records that a worker renders for one file, until
// Notes.Add takes them. Its zero value is ready.
type Draft struct {
	piece
	isUnusable bool // a record must be parsed, so the Indexer reads its block
	seen       *seenHashes
	lists      lists // of the last record
}

// seenHashes remembers the parts, texts and words that were already added. Most of them repeat.
type seenHashes struct {
	parts, texts, words recent
}

// recent remembers the last hash of each slot. A forgotten hash only costs time.
type recent struct {
	salt  uint64 // changing it invalidates all slots
	slots [1 << recentBits]uint64
}

const recentBits = 11

// add reports whether hash is new.
func (r *recent) add(hash uint64) bool {
	slot := &r.slots[hash*multiplier>>(64-recentBits)]
	isNew := *slot != hash^r.salt
	*slot = hash ^ r.salt
	return isNew
}

// keepNew adds hashes, moves the new ones to the front, and returns their number.
func (r *recent) keepNew(hashes []uint64) (count int) {
	salt, multiplier := r.salt, multiplier
	for _, hash := range hashes {
		slot := &r.slots[hash*multiplier>>(64-recentBits)]
		hashes[count] = hash
		if *slot != hash^salt {
			count++
		}
		*slot = hash ^ salt
	}
	return count
}

// Reset empties d.
func (d *Draft) Reset() {
	const maxKeptWords = 1 << 16
	if cap(d.words) > maxKeptWords {
		d.words = nil
	}
	clear(d.rows)
	d.piece = piece{rows: d.rows[:0], names: d.names[:0], words: d.words[:0], values: d.values[:0]}
	d.isUnusable = false
}

// Add adds a record. text is the buffer to which it was rendered.
func (d *Draft) Add(text []byte, o *alert.Outline) {
	if len(d.rows) == 0 {
		d.forgetHashes()
	}
	known := len(d.words)
	for _, p := range o.Parts {
		if part := text[p.Start:p.End]; d.seen.parts.add(maphash.Bytes(seed, part)) {
			d.addPart(part)
		}
	}
	newWords := d.seen.words.keepNew(d.words[known:])
	d.words = d.words[:known+newWords]

	id, err := strconv.ParseUint(o.Agent, 10, 31)
	d.names = append(d.names, o.Name...)
	r := row{
		time:    o.Time,
		rule:    Absent,
		level:   Absent,
		agent:   agent.ID(id),
		nameEnd: int32(len(d.names)),
		wordEnd: int32(len(d.words)),
		tags:    o.Tags,
	}
	d.addValues(&r, text, o)
	if o.HasRule {
		r.rule = int32(o.Rule)
	}
	if o.Level > 0 {
		r.level = int32(o.Level)
	}
	d.rows = append(d.rows, r)
	if err != nil || !utf8.ValidString(o.Name) {
		d.isUnusable = true
	}
}

// addValues adds the values of a record, and sets their ends in its row.
func (d *Draft) addValues(r *row, text []byte, o *alert.Outline) {
	d.lists.reset()
	for _, m := range o.Members {
		d.lists.addJSON(m.Path, text[m.Start:m.End])
	}
	d.lists.leaveOutEcho(text[o.Parts[0].Start:])
	d.values = append(d.values, d.lists.of[alertquery.Addresses]...)
	r.addressEnd = int32(len(d.values))
	d.values = append(d.values, d.lists.of[alertquery.Accounts]...)
	r.accountEnd = int32(len(d.values))
	d.values = append(d.values, d.lists.of[alertquery.Hosts]...)
	r.hostEnd = int32(len(d.values))
	if o.HasOwnTags {
		d.ownTags += len(o.Tags)
	}
}

func (d *Draft) forgetHashes() {
	if d.seen == nil {
		d.seen = new(seenHashes)
	}
	salt := rand.Uint64() //nolint:gosec // it only has to differ from the earlier ones
	d.seen.parts.salt, d.seen.texts.salt, d.seen.words.salt = salt, salt, salt
}

// addPart adds the words of the values in some JSON. It needn't decode an escape, because the
// renderer only escapes characters that end a word.
func (d *Draft) addPart(json []byte) {
	const unitLength = len(`\u0000`)
	for isInString := false; len(json) > 0; {
		n := jsontext.PlainPrefix(json)
		text, rest := json[:n], json[n:]
		isKey := isInString && len(rest) > 1 && rest[0] == '"' && rest[1] == ':'
		isPunctuation := n == 0 || n == 1 && (text[0] == ':' || text[0] == ',')
		if !isKey && !isPunctuation {
			d.addLine(text)
		}
		switch {
		case len(rest) < 2:
			return
		case rest[0] == '"':
			isInString = !isInString
			json = rest[1:]
		case rest[1] == 'u':
			json = rest[min(unitLength, len(rest)):]
		default:
			json = rest[2:]
		}
	}
}

// addLine adds the words of a text without escapes. The message of a Windows event repeats the values
// of its fields after a label, so the first word of a long line is looked up separately.
func (d *Draft) addLine(line []byte) {
	const long = 32
	if len(line) > long {
		head := bytes.IndexByte(line, ' ') + 1
		d.addText(line[:head])
		line = line[head:]
	}
	d.addText(line)
}

func (d *Draft) addText(text []byte) {
	const short = 3 // hashing its words costs no more than looking it up
	if len(text) > short && !d.seen.texts.add(maphash.Bytes(seed, text)) {
		return
	}
	d.words = alertquery.AppendWords(d.words, text)
}
