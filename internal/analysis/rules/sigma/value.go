package sigma

import (
	"errors"
	"math"
	"net/netip"
	"regexp"
	"slices"
	"sort"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"

	"testudo/internal/analysis/pattern/pcre"
	"testudo/internal/analysis/rules/sigmawindow"
	"testudo/internal/platform/fold"
)

// position says where a field must have a value.
type position uint8

const (
	whole    position = 0
	atStart  position = 1 // other text may follow
	atEnd    position = 2 // other text may precede
	anywhere          = atStart | atEnd
)

// has reports whether text has part at this position. Both must have passed foldCase.
func (p position) has(text, part string) bool {
	switch p {
	case whole:
		return fold.Equal(text, part)
	case atStart:
		return fold.HasPrefix(text, part)
	case atEnd:
		return fold.HasSuffix(text, part)
	}
	if part == "" {
		return true
	}
	needle := fold.NewNeedle(part)
	return needle.In(text)
}

// hasExactly is like has, but tells upper from lower case.
func (p position) hasExactly(text, part string) bool {
	return [...]func(a, b string) bool{
		whole: func(a, b string) bool { return a == b }, atStart: strings.HasPrefix, atEnd: strings.HasSuffix, anywhere: strings.Contains,
	}[p](text, part)
}

// value is one value of a test.
type value struct {
	text     string // in lower case
	position position
	size     int32 // estimated bytes of its regular expression, if it has one

	check func(m *Matcher, t *text) bool // if not nil, it takes the place of text and position
	hints []string                       // in lower case; check can hold only if the field has one of them
}

func (v *value) matches(m *Matcher, t *text) bool {
	if v.check != nil {
		return v.check(m, t)
	}
	return v.position.has(t.fold(), v.text)
}

// maxVariants bounds the values that one written value can turn into.
const maxVariants = 1 << 20

// values compiles one written value, which placeholders and modifiers can turn into several.
func (l *loader) values(item *yaml.Node, m *modifiers) (values []*value, err error) {
	texts := []string{item.Value}
	if m.expand {
		if texts, err = l.expand(item, m.kind == "re"); err != nil {
			return nil, err
		}
	}
	if m.kind == "" {
		if texts, err = l.transform(item, texts, m.transforms); err != nil {
			return nil, err
		}
	}
	for _, text := range texts {
		var v *value
		switch m.kind {
		case "":
			v, err = textValue(text, m)
		case "re":
			v, err = expressionValue(text, m)
		case "cidr":
			v, err = networkValue(text)
		case "fieldref":
			v, err = l.referenceValue(item, text, m)
		default:
			v, err = numberValue(text, m)
		}
		if err != nil {
			return nil, mistake(item, "the value %.100q can't be used: %v", text, err)
		}
		if err := l.spend(item, valueBytes+int(v.size)+len(text)); err != nil {
			return nil, err
		}
		values = append(values, v)
	}
	return values, nil
}

// textValue compiles a result of transform.
func textValue(written string, m *modifiers) (*value, error) {
	p := m.position
	for strings.HasPrefix(written, anyText) {
		written, p = written[1:], p|atEnd
	}
	for strings.HasSuffix(written, anyText) {
		written, p = written[:len(written)-1], p|atStart
	}
	lower := Fold(written)
	switch {
	case strings.Contains(written, anyText) || strings.Contains(written, anyCharacter):
	case m.cased:
		return &value{hints: []string{lower}, check: func(_ *Matcher, t *text) bool { return p.hasExactly(t.raw, written) }}, nil
	default:
		return &value{text: lower, position: p}, nil
	}
	flags := "(?s)"
	if !m.cased {
		written, flags = lower, "(?si)"
	}
	v, err := patternValue(p.anchor(flags+wildcards.Replace(regexp.QuoteMeta(written))), !m.cased)
	if err == nil {
		runs := strings.Split(strings.ReplaceAll(lower, anyCharacter, anyText), anyText)
		v.hints = []string{slices.MaxFunc(runs, func(a, b string) int { return len(a) - len(b) })}
	}
	return v, err
}

var wildcards = strings.NewReplacer(anyText, ".*", anyCharacter, ".")

// anchor returns a regular expression that matches pattern at this position.
func (p position) anchor(pattern string) string {
	if p&atEnd == 0 {
		pattern = `\A(?:` + pattern + ")"
	}
	if p&atStart == 0 {
		pattern = "(?:" + pattern + `)\z`
	}
	return pattern
}

// expressionValue compiles a value with the modifier "re".
func expressionValue(pattern string, m *modifiers) (*value, error) {
	if m.reFlags != "" {
		pattern = "(?" + m.reFlags + ")" + pattern
	}
	if m.position != whole {
		pattern = m.position.anchor(pattern)
	}
	return patternValue(pattern, false)
}

// patternValue compiles a regular expression. If isFolded is set, it sees the field after foldCase.
func patternValue(pattern string, isFolded bool) (*value, error) {
	re, err := pcre.Compile("(*UTF)" + pattern)
	if err != nil {
		if _, plain := pcre.Compile(pattern); plain != nil { // its position doesn't count the prefix
			err = plain
		}
		return nil, err
	}
	v := &value{size: int32(patternBytes + re.Size()*3/2), check: func(m *Matcher, t *text) bool {
		subject := t.raw
		if isFolded {
			subject = t.fold()
		}
		if !utf8.ValidString(subject) {
			subject = strings.ToValidUTF8(subject, string(utf8.RuneError))
		}
		matched, _, gaveUp := re.Try(subject, m.Meter)
		m.gaveUp = m.gaveUp || gaveUp
		return matched && !gaveUp
	}}
	for _, needs := range re.Needs() {
		hints := foldAll(needs)
		if v.hints == nil && fold.IsASCII(strings.Join(hints, "")) && areIndexable(hints) {
			v.hints = hints
		}
	}
	return v, nil
}

// foldAll returns the different texts as the index sees them. A pattern that ignores case also
// takes the long s for an s and the Kelvin sign for a k, so its texts are ASCII only after this.
func foldAll(texts []string) []string {
	folded := make([]string, len(texts))
	for i, text := range texts {
		folded[i] = Fold(text)
	}
	sort.Strings(folded)
	return slices.Compact(folded)
}

func networkValue(network string) (*value, error) {
	prefix, err := netip.ParsePrefix(network)
	if address, notAddress := netip.ParseAddr(network); notAddress == nil {
		prefix, err = netip.PrefixFrom(address, address.BitLen()), nil
	}
	if err != nil {
		return nil, errors.New("it is no network; write one such as 10.0.0.0/8")
	}
	return &value{check: func(_ *Matcher, t *text) bool {
		address, err := netip.ParseAddr(t.raw)
		return err == nil && (prefix.Contains(address.WithZone("")) || prefix.Contains(address.Unmap()))
	}}, nil
}

func (l *loader) referenceValue(item *yaml.Node, name string, with *modifiers) (*value, error) {
	other, err := l.field(item, name)
	p, cased := with.position, with.cased
	return &value{check: func(m *Matcher, t *text) bool {
		others := m.texts(other)
		for i := range others {
			if o := &others[i]; !o.isNull && (cased && p.hasExactly(t.raw, o.raw) || !cased && p.has(t.fold(), fold.ToLower(o.fold()))) {
				return true
			}
		}
		return false
	}}, err
}

func numberValue(number string, m *modifiers) (*value, error) {
	n, ok := ParseNumber(number)
	if !ok {
		return nil, errors.New("it is no number")
	}
	limit, read := sigmawindow.Limit{Operator: m.kind, Number: n}, ParseNumber
	if part := timeParts[m.timePart]; part != nil {
		read = func(text string) (float64, bool) {
			t, ok := parseTime(text)
			return float64(part(t)), ok
		}
	}
	return &value{check: func(_ *Matcher, t *text) bool {
		n, ok := read(t.raw)
		return ok && limit.Holds(n)
	}}, nil
}

// ParseNumber reads a decimal number, or a hexadecimal one after 0x.
func ParseNumber(text string) (float64, bool) {
	if text = strings.TrimSpace(text); fold.HasPrefix(text, "0x") {
		n, err := strconv.ParseUint(text[2:], 16, 64)
		return float64(n), err == nil
	}
	n, err := strconv.ParseFloat(text, 64)
	return n, err == nil && !math.IsNaN(n) && !math.IsInf(n, 0)
}

var timeParts = map[string]func(time.Time) int{
	"minute": time.Time.Minute, "hour": time.Time.Hour, "day": time.Time.Day, "year": time.Time.Year,
	"month": func(t time.Time) int { return int(t.Month()) },
	"week": func(t time.Time) int {
		_, week := t.ISOWeek()
		return week
	},
}

// parseTime reads the date and time at the start of text as they are written, without regard
// to a time zone. A number counts as Unix seconds or milliseconds, in UTC.
func parseTime(text string) (time.Time, bool) {
	if n, ok := ParseNumber(text); ok {
		if n > 1e11 { // as seconds, that would be after the year 5000
			n /= 1000
		}
		return time.Unix(int64(n), 0).UTC(), true
	}
	for _, layout := range []string{"2006-01-02T15:04", "2006-01-02 15:04", "2006/01/02 15:04", "02/Jan/2006:15:04", time.DateOnly} {
		if t, err := time.Parse(layout, text[:min(len(text), len(layout))]); err == nil {
			return t, true
		}
	}
	return time.Time{}, false
}
