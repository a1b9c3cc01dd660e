package alertindex

import (
	"encoding/binary"
	"math"
	"strconv"

	"testudo/internal/analysis/alerts/alertquery"
)

// The numbers of the lists that every Values has.
const (
	emptyList = iota
	// Unknown is the list of a row whose values aren't in the index. A search must read its line.
	Unknown
	firstList
)

// Values holds one column of a block. Each row refers to a list of values, which is stored once
// for all rows that share it.
type Values struct {
	stored             []byte
	isDecoded, isValid bool

	rows   []uint32 // the list of each row
	kinds  []uint32 // the list of each kind, for alertquery.Tags
	values []alertquery.Value
	ends   []int    // 0, and the end of each list in values
	firsts []uint32 // where each different value first stands in values
	text   []byte   // of the IPv4 addresses
}

// Lists returns the number of lists.
func (v *Values) Lists() int { return len(v.ends) - 1 }

// ListOf returns the number of a row's list, or Unknown.
func (v *Values) ListOf(row int) int { return int(v.rows[row]) }

// List returns the values of a list, in the order of their line. Unknown has none.
func (v *Values) List(number int) []alertquery.Value {
	return v.values[v.ends[number]:v.ends[number+1]]
}

// Values returns a column, which is valid as long as b. It returns nil if the block lacks the column,
// as in an index of Testudo 0.4, or if the column is malformed.
func (b *Block) Values(column alertquery.Column) *Values {
	if !b.hasValues {
		return nil
	}
	v := &b.values[column]
	if !v.isDecoded {
		v.isDecoded = true
		v.isValid = v.decode(b, column)
	}
	if !v.isValid {
		return nil
	}
	return v
}

// parseValues finds the columns in the stored values, and reports whether they have this version.
func (b *Block) parseValues(stored []byte) bool {
	in := decoder{rest: stored}
	if in.number() != valuesVersion {
		return false
	}
	for i := range b.values {
		b.values[i].stored = in.bytes(in.number())
		b.values[i].isDecoded = false
	}
	return !in.hasFailed
}

func (v *Values) decode(b *Block, column alertquery.Column) (ok bool) {
	if column != alertquery.Tags {
		v.rows, ok = v.decodeLists(v.rows[:0], b.Rows())
		return ok
	}
	v.kinds, ok = v.decodeLists(v.kinds[:0], b.Kinds())
	if !ok {
		return false
	}
	v.rows = v.rows[:0]
	for row := range b.Rows() {
		v.rows = append(v.rows, v.kinds[b.Kind(row)])
	}
	return true
}

// decodeLists reads the lists, and appends the numbers of count rows or kinds.
func (v *Values) decodeLists(numbers []uint32, count int) (_ []uint32, ok bool) {
	v.values, v.firsts, v.text = v.values[:0], v.firsts[:0], v.text[:0]
	v.ends = append(v.ends[:0], 0, 0, 0) // for emptyList and Unknown
	in := decoder{rest: v.stored}
	for range count {
		code := in.number()
		if code == newList {
			v.decodeList(&in)
			code = v.Lists()
		}
		if in.hasFailed || code > v.Lists() {
			return numbers, false
		}
		numbers = append(numbers, uint32(code-1))
	}
	return numbers, len(in.rest) == 0
}

func (v *Values) decodeList(in *decoder) {
	for isLast := false; !isLast && !in.hasFailed; {
		head := in.number()
		number, form := head>>3, head>>1&3
		isLast = head&1 != 0
		switch {
		case len(v.values) >= maxDictionary/itemHead:
			in.hasFailed = true
		case form == formRepeated && number < len(v.firsts):
			v.values = append(v.values, v.values[v.firsts[number]])
		case form != formRepeated && number <= math.MaxUint8 && alertquery.Field(number).IsValid():
			v.firsts = append(v.firsts, uint32(len(v.values)))
			text := v.decodeText(in, form)
			v.values = append(v.values, alertquery.Value{Field: alertquery.Field(number), IsBelow: form == formBelow, Text: text})
		default:
			in.hasFailed = true
		}
	}
	v.ends = append(v.ends, len(v.values))
}

func (v *Values) decodeText(in *decoder, form int) []byte {
	switch form {
	case formText:
		size := in.number()
		in.hasFailed = in.hasFailed || size > maxList
		return in.bytes(size)
	case formIPv4:
		start := len(v.text)
		v.text = appendIPv4(v.text, in.bytes(4))
		return v.text[start:]
	}
	return nil
}

// octets has the digits of each byte with a dot, and their size.
var octets = func() (table [256]struct {
	text [4]byte
	size int
}) {
	for n := range table {
		table[n].size = copy(table[n].text[:], strconv.Itoa(n)+".")
	}
	return table
}()

// appendIPv4 appends the text of an address, several times as fast as netip.
func appendIPv4(dst, address []byte) []byte {
	if len(address) == 0 {
		return dst
	}
	for _, b := range address {
		o := &octets[b]
		dst = append(dst, o.text[0], o.text[1], o.text[2], o.text[3])[:len(dst)+o.size]
	}
	return dst[:len(dst)-1]
}

// decoder reads stored values. A read beyond their end returns the zero value, and sets hasFailed.
type decoder struct {
	rest      []byte
	hasFailed bool
}

func (d *decoder) number() int {
	n, size := binary.Uvarint(d.rest)
	if size <= 0 || n > math.MaxInt32 {
		d.hasFailed = true
		return 0
	}
	d.rest = d.rest[size:]
	return int(n)
}

func (d *decoder) bytes(size int) []byte {
	if size > len(d.rest) {
		d.hasFailed = true
		return nil
	}
	taken := d.rest[:size]
	d.rest = d.rest[size:]
	return taken
}
