package alertindex

import (
	"bytes"
	"encoding/binary"

	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/platform/jsontext"
)

// list holds a record's values of one column in memory. Each is an item: its field, its size in two
// bytes, and its text.
type list []byte

const (
	itemHead  = 3
	sizeBelow = 0xffff // in place of a size, for alertquery.Value.IsBelow

	// maxList bounds a list, in bytes. The index doesn't have a longer one.
	maxList = 4 << 10
)

// isUnknown reports whether the index leaves the values out, so that a search must read the line.
func (l list) isUnknown() bool { return len(l) == 1 }

func (l *list) setUnknown() { *l = append((*l)[:0], 0) }

func (l *list) add(v alertquery.Value) {
	if l.isUnknown() || len(*l)+itemHead+len(v.Text) > maxList {
		l.setUnknown()
		return
	}
	size := len(v.Text)
	if v.IsBelow {
		size = sizeBelow
	}
	*l = append(*l, byte(v.Field), byte(size), byte(size>>8))
	*l = append(*l, v.Text...)
}

// first returns the first value of l, and the size of its item.
func (l list) first() (v alertquery.Value, itemSize int) {
	v.Field = alertquery.Field(l[0])
	size := int(binary.LittleEndian.Uint16(l[1:]))
	if size == sizeBelow {
		v.IsBelow = true
		return v, itemHead
	}
	v.Text = l[itemHead : itemHead+size]
	return v, itemHead + size
}

// lists collects the values of one record.
type lists struct {
	of        [alertquery.Columns]list
	isEchoing bool // the decoded log has EchoWord

	walker alertquery.Walker
	buffer []byte
}

func (all *lists) reset() {
	for i := range all.of {
		all.of[i] = all.of[i][:0]
	}
	all.isEchoing = false
}

// add adds the value at a path, if that is indexed.
func (all *lists) add(path, text []byte) {
	if v, ok := alertquery.ValueAt(path, text); ok {
		all.of[v.Field.Column()].add(v)
	} else if string(path) == "full_log" && hasEchoWord(text) {
		all.isEchoing = true
	}
}

// addJSON is like add for the rendered JSON of a member, which may be a list or an object.
func (all *lists) addJSON(path, json []byte) {
	if len(json) > 0 && json[0] == '"' {
		text := json[1 : len(json)-1]
		if bytes.IndexByte(text, '\\') >= 0 {
			all.buffer, _ = jsontext.Unescape(all.buffer[:0], text) // the renderer's escapes are valid
			text = all.buffer
		}
		all.add(path, text)
		return
	}
	all.buffer = append(all.buffer[:0], '{')
	all.buffer = jsontext.AppendValid(all.buffer, string(path))
	all.buffer = append(all.buffer, ':')
	all.buffer = append(all.buffer, json...)
	all.buffer = append(all.buffer, '}')
	all.walker.Walk(all.buffer, func(path, text []byte) bool {
		all.add(path, text)
		return true
	})
}

// EchoWord is in every record whose data may come from another agent's alert, as in the log of an
// active response. Some users may not read that data, so the index doesn't have it.
const EchoWord = "extra_args"

// hasEchoWord looks for the word from its rare "x" on, which is several times as fast.
func hasEchoWord(text []byte) bool { return bytes.Contains(text, []byte(EchoWord[1:])) }

// leaveOutEcho makes the addresses, accounts and hosts unknown if the record's line has EchoWord.
func (all *lists) leaveOutEcho(line []byte) {
	addresses, accounts := &all.of[alertquery.Addresses], &all.of[alertquery.Accounts]
	hosts := &all.of[alertquery.Hosts]
	if len(*addresses)+len(*accounts)+len(*hosts) > 0 && (all.isEchoing || hasEchoWord(line)) {
		addresses.setUnknown()
		accounts.setUnknown()
		hosts.setUnknown()
	}
}
