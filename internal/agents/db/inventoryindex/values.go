package inventoryindex

import (
	"math"
	"net/netip"
	"strconv"
	"strings"
	"time"

	"testudo/internal/platform/jsontext"
)

// fieldType has a field's mapping, and converts a column's text to the field's value.
type fieldType struct {
	mapping string
	// convert appends a JSON value. It returns dst unchanged if the text means "unknown",
	// and false if the indexer wouldn't accept it.
	convert   func(dst []byte, text string) ([]byte, bool)
	separator string // if set, the text is a list
	blank     string // the value of an empty column; without it, the field is left out
}

var (
	keyword  = &fieldType{mapping: `{"type":"keyword","ignore_above":1024}`, convert: appendText}
	prose    = &fieldType{mapping: `{"type":"match_only_text"}`, convert: appendText}
	address  = &fieldType{mapping: `{"type":"ip"}`, convert: appendAddress}
	date     = &fieldType{mapping: `{"type":"date"}`, convert: appendDate}
	boolean  = &fieldType{mapping: `{"type":"boolean"}`, convert: appendBoolean}
	fraction = &fieldType{mapping: `{"type":"scaled_float","scaling_factor":100}`, convert: appendFraction}
	float    = &fieldType{mapping: `{"type":"float"}`, convert: appendFloat}
	short    = integers("short", math.MinInt16, math.MaxInt16)
	integer  = integers("integer", math.MinInt32, math.MaxInt32)
	long     = integers("long", math.MinInt64, math.MaxInt64)
	unsigned = integers("unsigned_long", 0, math.MaxInt64)

	// addresses is a list only if there are several.
	addresses = &fieldType{mapping: address.mapping, convert: func(dst []byte, text string) ([]byte, bool) {
		if strings.Contains(text, ",") {
			return address.list(",").appendValue(dst, text)
		}
		return appendAddress(dst, text)
	}}
	wordCount = &fieldType{mapping: long.mapping, blank: "0", convert: func(dst []byte, text string) ([]byte, bool) {
		return strconv.AppendInt(dst, int64(len(strings.FieldsFunc(text, func(r rune) bool { return r == ' ' }))), 10), true
	}}
)

// list returns the type of an array of t.
func (t *fieldType) list(separator string) *fieldType {
	return &fieldType{mapping: t.mapping, convert: t.convert, separator: separator}
}

// appendValue appends the field's value, if it has one. fits is false if the text, or an
// element of a list, had to be left out.
func (t *fieldType) appendValue(dst []byte, text string) (_ []byte, fits bool) {
	switch {
	case strings.Trim(text, " ") == "": // agents send a space for an unknown value
		return append(dst, t.blank...), true
	case t.separator == "":
		return t.convert(dst, text)
	}
	before, fits := byte('['), true
	for element := range strings.SplitSeq(text, t.separator) {
		if element == "" {
			continue
		}
		if longer, ok := t.convert(append(dst, before), element); !ok {
			fits = false
		} else if len(longer) > len(dst)+1 {
			dst, before = longer, ','
		}
	}
	if before == ',' {
		dst = append(dst, ']')
	}
	return dst, fits
}

func appendText(dst []byte, text string) ([]byte, bool) { return jsontext.AppendUTF8(dst, text), true }

func integers(name string, least, most int64) *fieldType {
	return &fieldType{mapping: `{"type":"` + name + `"}`, convert: func(dst []byte, text string) ([]byte, bool) {
		n, err := strconv.ParseInt(text, 10, 64)
		if err != nil || n < least || n > most {
			return dst, false
		}
		return strconv.AppendInt(dst, n, 10), true
	}}
}

func appendFraction(dst []byte, text string) ([]byte, bool) {
	if f, err := strconv.ParseFloat(text, 64); err == nil && f >= 0 && f <= 1 {
		return strconv.AppendFloat(dst, f, 'f', -1, 64), true
	}
	return dst, false
}

func appendFloat(dst []byte, text string) ([]byte, bool) {
	if f, err := strconv.ParseFloat(text, 32); err == nil && math.Abs(f) <= math.MaxFloat32 {
		return strconv.AppendFloat(dst, f, 'f', -1, 32), true
	}
	return dst, false
}

// appendBoolean takes a negative number for "unknown".
func appendBoolean(dst []byte, text string) ([]byte, bool) {
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil || n < 0 {
		return dst, err == nil
	}
	return strconv.AppendBool(dst, n > 0), true
}

// appendAddress drops a zone such as %eth0, which the indexer refuses.
func appendAddress(dst []byte, text string) ([]byte, bool) {
	if text = strings.TrimSpace(text); text == "" || text == "unknown" || text == "*" {
		return dst, true
	}
	ip, err := netip.ParseAddr(strings.Replace(text, ":::", "::", 1)) // some agents leave the port's colon behind
	if err != nil {
		return dst, false
	}
	return append(ip.WithZone("").AppendTo(append(dst, '"')), '"'), true
}

// storedDate is the layout of a time in a document.
const storedDate = `"2006-01-02T15:04:05.000Z"`

// dateLayouts are the forms of agents' times, apart from Unix seconds. A time without a
// zone is in UTC.
var dateLayouts = []string{"2006/01/02 15:04:05", time.RFC3339, "2006-01-02T15:04:05", time.DateTime, time.DateOnly, "2006/01/02", "20060102"}

// appendDate takes 0 and negative seconds for "unknown".
func appendDate(dst []byte, text string) ([]byte, bool) {
	const yearTenThousand = 253402300800
	seconds, err := strconv.ParseFloat(text, 64)
	if err == nil && seconds <= 0 {
		return dst, true
	}
	at, found := time.UnixMilli(int64(math.Round(seconds*1000))), err == nil && seconds < yearTenThousand
	for i := 0; i < len(dateLayouts) && (!found || len(text) == len("20060102")); i++ {
		if parsed, err := time.Parse(dateLayouts[i], text); err == nil && parsed.Year() >= 1970 {
			at, found = parsed, true
		}
	}
	if !found || at.Unix() >= yearTenThousand {
		return dst, false
	}
	return at.UTC().AppendFormat(dst, storedDate), true
}
