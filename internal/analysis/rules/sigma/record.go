package sigma

import (
	"slices"
	"strings"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"

	"testudo/internal/platform/fold"
)

// The reserved fields, which a record's own names can't set. All but the first hold the event's metadata.
const (
	keywordsField int32 = iota
	locationField
	hostnameField
	hostField
	agentField
	programField
	decoderField
	typeField
	channelField
	firstName
)

// noField is the number of a field that no rule uses.
const noField int32 = -1

var reservedNames = [firstName]string{"", "_location", "_hostname", "_host", "_agent", "_program", "_decoder", "_type", "_channel"}

// names numbers the fields of all rules, and the names under which sources look for them.
type names struct {
	keys    []string // by number
	numbers map[string]int32
}

// field is a name as a rule writes it, with its number.
type field struct {
	name   string
	number int32
}

// maxNames bounds the different fields of all rules.
const maxNames = 20_000

func newNames() names { return names{slices.Clone(reservedNames[:]), map[string]int32{}} }

// appendKey appends a name without blanks, and with its ASCII letters in lower case.
func appendKey(key []byte, name string) []byte {
	for i := range len(name) {
		if name[i] != ' ' {
			key = append(key, fold.Lower[name[i]])
		}
	}
	return key
}

func nameKey(name string) string { return string(appendKey(nil, name)) }

func (n *names) add(name string) int32 {
	key := nameKey(name)
	if reserved := slices.Index(reservedNames[:], key); reserved >= 0 {
		return int32(reserved)
	}
	number, ok := n.numbers[key]
	if !ok {
		number = int32(len(n.keys))
		n.keys, n.numbers[key] = append(n.keys, key), number
	}
	return number
}

func (l *loader) field(at *yaml.Node, name string) (int32, error) {
	if _, isKnown := l.names.numbers[nameKey(name)]; !isKnown && len(l.names.keys) >= maxNames {
		return 0, mistake(at, "the Sigma rules have more than %d different fields; use fewer rules", maxNames)
	}
	return l.names.add(name), nil
}

// record holds those values of an event, or of a part of it, whose names a rule uses.
type record struct {
	numbers map[string]int32
	values  [][]text // by the name's number
	present []int32  // the names that have values
	key     []byte
	recent  [1 << recentBits]recentName // by a hash of the name; events repeat their names
}

const recentBits = 9

// recentName caches the result of record.number.
type recentName struct {
	name   []byte
	number int32 // 0 if no rule uses the name
}

// text is one value of a record.
type text struct {
	raw, folded      string
	isFolded, isNull bool
}

// fold returns the text after foldCase.
func (t *text) fold() string {
	if !t.isFolded {
		t.folded, t.isFolded = foldCase(t.raw), true
	}
	return t.folded
}

// foldCase returns text with all letters beyond ASCII in one case. The comparisons themselves
// ignore the case of ASCII letters, so most texts needn't be copied.
func foldCase(text string) string {
	if fold.IsASCII(text) {
		return text
	}
	var folded strings.Builder
	copied := 0
	for i := 0; i < len(text); {
		if i+32 <= len(text) && fold.IsASCII(text[i:i+32]) {
			i += 32
			continue
		}
		for end := min(i+32, len(text)); i < end; {
			if text[i] < utf8.RuneSelf {
				i++
				continue
			}
			r, size := utf8.DecodeRuneInString(text[i:])
			if lower := fold.Rune(r); lower != r {
				folded.WriteString(text[copied:i])
				folded.WriteRune(lower)
				copied = i + size
			}
			i += size
		}
	}
	if copied == 0 {
		return text
	}
	return folded.String() + text[copied:]
}

// Fold returns a text in the form in which rules compare it.
func Fold(text string) string { return fold.ToLower(foldCase(text)) }

// clear removes all values.
func (r *record) clear() {
	for _, name := range r.present {
		clear(r.values[name])
		r.values[name] = r.values[name][:0]
	}
	r.present = r.present[:0]
}

// number returns the number of a name, or false if no rule uses the name.
func (r *record) number(name string) (int32, bool) {
	recent := &r.recent[fold.Hash(name)>>(64-recentBits)]
	if string(recent.name) != name {
		r.key = appendKey(r.key[:0], name)
		*recent = recentName{append(recent.name[:0], name...), r.numbers[string(r.key)]}
	}
	return recent.number, recent.number != 0
}

// add adds a value, unless no rule uses its name.
func (r *record) add(name, value string) {
	if number, ok := r.number(name); ok {
		r.put(number, value)
	}
}

func (r *record) put(name int32, value string) {
	if len(r.values[name]) == 0 {
		r.present = append(r.present, name)
	}
	r.values[name] = append(r.values[name], text{raw: value})
}
