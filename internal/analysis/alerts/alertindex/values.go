package alertindex

import (
	"encoding/binary"
	"math"
	"net/netip"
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

	origin *column  // nil unless it serves an excerpt; see excerpt.origin
	block  *Block   // nil unless the column has a list for each kind, as alertquery.Tags does
	lists  []uint32 // the list of each row or kind
	items  []item
	ends   []uint32 // 0, and the end of each list in items
	firsts []uint32 // where each different value first stands in items

	values []alertquery.Value // the result of List
	text   []byte             // of its IPv4 addresses
}

// item is a value that still lies in Values.stored. Most searches need the texts of only a few.
type item struct {
	at    uint32
	size  uint16
	field alertquery.Field
	form  uint8
}

// Lists returns the number of lists.
func (v *Values) Lists() int { return len(v.ends) - 1 }

// ListOf returns the number of a row's list, or Unknown.
func (v *Values) ListOf(row int) int {
	if v.origin != nil {
		row = int(v.origin.at(row))
	}
	if v.block != nil {
		return int(v.lists[v.block.Kind(row)])
	}
	return int(v.lists[row])
}

// List returns the values of a list, in the order of their line. Unknown has none. The result is
// valid until the next call.
func (v *Values) List(number int) []alertquery.Value {
	v.values = v.values[:0]
	v.text = v.text[:0]
	for _, it := range v.itemsOf(number) {
		text := v.stored[it.at:][:it.size]
		if it.form == formIPv4 {
			start := len(v.text)
			v.text = appendIPv4(v.text, text)
			text = v.text[start:]
		}
		v.values = append(v.values, alertquery.Value{Field: it.field, IsBelow: it.form == formBelow, Text: text})
	}
	return v.values
}

func (v *Values) itemsOf(list int) []item { return v.items[v.ends[list]:v.ends[list+1]] }

// MayHaveAddress reports false if a list has only IPv4 addresses that wanted rejects. It is several times
// as fast as a test of their texts ("testudo bench search").
func (v *Values) MayHaveAddress(list int, wanted func(netip.Addr) bool) bool {
	for _, it := range v.itemsOf(list) {
		if it.form != formIPv4 || wanted(netip.AddrFrom4([4]byte(v.stored[it.at:]))) {
			return true
		}
	}
	return false
}

// Values returns a column, which is valid as long as b. It returns nil if the block lacks the column,
// as in an index of Testudo 0.4, or if the column is malformed.
func (b *Block) Values(column alertquery.Column) *Values {
	if b.excerpt != nil {
		return b.excerpt.values(column)
	}
	if !b.hasValues {
		return nil
	}
	v := &b.values[column]
	v.origin = nil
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
	in := decoder{data: stored}
	if in.number() != valuesVersion {
		return false
	}
	for i := range b.values {
		b.values[i].stored = in.bytes(in.number())
		b.values[i].isDecoded = false
	}
	return !in.hasFailed
}

// decode reads the lists, and reports whether the column is well-formed.
func (v *Values) decode(b *Block, column alertquery.Column) bool {
	count := b.Rows()
	v.block = nil
	if column == alertquery.Tags {
		count = b.Kinds()
		v.block = b
	}
	v.lists, v.items, v.firsts = v.lists[:0], v.items[:0], v.firsts[:0]
	v.ends = append(v.ends[:0], 0, 0, 0) // for emptyList and Unknown
	in := decoder{data: v.stored}
	for range count {
		code := in.number()
		if code == newList {
			v.decodeList(&in)
			code = v.Lists()
		}
		if in.hasFailed || code > v.Lists() {
			return false
		}
		v.lists = append(v.lists, uint32(code-1))
	}
	return in.at == len(in.data)
}

func (v *Values) decodeList(in *decoder) {
	for isLast := false; !isLast && !in.hasFailed; {
		head := in.number()
		number, form := head>>3, head>>1&3
		isLast = head&1 != 0
		switch {
		case len(v.items) >= maxDictionary/itemHead:
			in.hasFailed = true
		case form == formRepeated && number < len(v.firsts):
			v.items = append(v.items, v.items[v.firsts[number]])
		case form != formRepeated && number <= math.MaxUint8 && alertquery.Field(number).IsValid():
			size := in.sizeOf(form)
			v.firsts = append(v.firsts, uint32(len(v.items)))
			v.items = append(v.items, item{uint32(in.at), uint16(size), alertquery.Field(number), uint8(form)})
			in.bytes(size)
		default:
			in.hasFailed = true
		}
	}
	v.ends = append(v.ends, uint32(len(v.items)))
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
	for _, b := range address {
		o := &octets[b]
		dst = append(dst, o.text[0], o.text[1], o.text[2], o.text[3])[:len(dst)+o.size]
	}
	return dst[:len(dst)-1]
}

// decoder reads stored values. A read beyond their end returns the zero value, and sets hasFailed.
type decoder struct {
	data      []byte
	at        int
	hasFailed bool
}

func (d *decoder) number() int {
	if d.at < len(d.data) && d.data[d.at] < 0x80 {
		d.at++
		return int(d.data[d.at-1])
	}
	return d.longNumber()
}

func (d *decoder) longNumber() int {
	n, size := binary.Uvarint(d.data[d.at:])
	if size <= 0 || n > math.MaxInt32 {
		d.hasFailed = true
		return 0
	}
	d.at += size
	return int(n)
}

// sizeOf returns the number of bytes of a value whose head has been read.
func (d *decoder) sizeOf(form int) int {
	switch form {
	case formText:
		size := d.number()
		d.hasFailed = d.hasFailed || size > maxList
		return size
	case formIPv4:
		return 4
	}
	return 0
}

func (d *decoder) bytes(size int) []byte {
	if size > len(d.data)-d.at {
		d.hasFailed = true
		return nil
	}
	d.at += size
	return d.data[d.at-size : d.at]
}
