package alertindex

import (
	"encoding/binary"

	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/platform/dictionary"
)

// The values of a block are a version byte, and then the size and the bytes of each
// alertquery.Column (docs/internals/formats.md#values-in-the-search-index). All numbers are uvarints.
//
// A column has a code for each row, or for each kind: 1 more than the number of a list, or newList
// and the values of the next list. A value begins with its head: number<<3 | form<<1 | isLast.
const (
	// valuesVersion also covers the numbers of the fields. A search ignores values of another version.
	valuesVersion = 1

	newList = 0

	// maxDictionary bounds the different lists of a column, in bytes. Further ones are Unknown.
	maxDictionary = 256 << 10
)

// The forms of a value. The number in its head is its field, except for formRepeated.
const (
	formText     = iota // a size and a text follow
	formIPv4            // four bytes follow
	formBelow           // see alertquery.Value.IsBelow
	formRepeated        // the number counts the column's values of the other forms
)

// valuesWriter writes one column.
type valuesWriter struct {
	out          []byte
	lists, items dictionary.Dictionary
}

func (w *valuesWriter) reset() {
	w.out = w.out[:0]
	w.lists.Reset()
	w.items.Reset()
}

// add adds the list of the next row or kind.
func (w *valuesWriter) add(l list) {
	switch {
	case len(l) == 0:
		w.out = append(w.out, emptyList+1)
	case l.isUnknown(), !w.hasRoomFor(l):
		w.out = append(w.out, Unknown+1)
	default:
		number, isNew := w.lists.Add(l)
		if isNew {
			w.addNew(l)
		} else {
			w.out = binary.AppendUvarint(w.out, uint64(firstList+number+1))
		}
	}
}

func (w *valuesWriter) hasRoomFor(l list) bool {
	if w.lists.Bytes()+len(l) <= maxDictionary {
		return true
	}
	_, isKnown := w.lists.Find(l)
	return isKnown
}

func (w *valuesWriter) addNew(l list) {
	w.out = append(w.out, newList)
	for len(l) > 0 {
		v, size := l.first()
		number, isNew := w.items.Add(l[:size])
		l = l[size:]
		if isNew {
			w.addValue(v, len(l) == 0)
		} else {
			w.addHead(number, formRepeated, len(l) == 0)
		}
	}
}

func (w *valuesWriter) addValue(v alertquery.Value, isLast bool) {
	address, isIPv4 := parseIPv4(v.Text)
	switch {
	case v.IsBelow:
		w.addHead(int(v.Field), formBelow, isLast)
	case isIPv4:
		w.addHead(int(v.Field), formIPv4, isLast)
		w.out = append(w.out, address[:]...)
	default:
		w.addHead(int(v.Field), formText, isLast)
		w.out = binary.AppendUvarint(w.out, uint64(len(v.Text)))
		w.out = append(w.out, v.Text...)
	}
}

func (w *valuesWriter) addHead(number, form int, isLast bool) {
	head := number<<3 | form<<1
	if isLast {
		head |= 1
	}
	w.out = binary.AppendUvarint(w.out, uint64(head))
}

// parseIPv4 accepts only the usual spelling of an address, which the four bytes give back. Unlike
// netip.ParseAddr, it doesn't allocate for other texts.
func parseIPv4(text []byte) (address [4]byte, ok bool) {
	part, number, digits := 0, 0, 0
	for _, c := range text {
		switch {
		case c == '.' && digits > 0 && part < 3:
			part, number, digits = part+1, 0, 0
		case c < '0' || c > '9' || digits > 0 && number == 0:
			return address, false
		default:
			number = 10*number + int(c-'0')
			digits++
		}
		if number > 255 {
			return address, false
		}
		address[part] = byte(number)
	}
	return address, part == 3 && digits > 0
}

func appendValues(dst []byte, columns *[alertquery.Columns]valuesWriter) []byte {
	dst = append(dst, valuesVersion)
	for i := range columns {
		dst = binary.AppendUvarint(dst, uint64(len(columns[i].out)))
		dst = append(dst, columns[i].out...)
	}
	return dst
}
