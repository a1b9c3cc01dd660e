// Package pcre implements Perl-compatible regular expressions as Wazuh uses them through
// the PCRE2 library. Input is bytes, only ASCII letters have case, and the leftmost match
// wins.
//
// Back-references, look-around, atomic groups and possessive repetition are supported.
// Recursion, subroutine calls, conditionals and verbs other than a leading (*UTF) are
// rejected.
//
// The engine backtracks. If a search takes many steps, it starts to memoise (memo.go),
// which bounds the time by the length of the text times the length of the pattern. Only
// back-references can take longer. A search that reaches a limit (run.go) ends with
// [GaveUp].
package pcre

import (
	"math"
	"sync"
	"unicode/utf8"

	"testudo/internal/platform/fold"
)

// Regexp is a compiled pattern. It is safe for concurrent use.
type Regexp struct {
	program   []instruction
	starts    *[256]uint8 // whether each byte can be first or second in a match; nil if unknown
	leading   *set        // character class repeated by a leading * or +, as in \s+; else nil
	prefix    fold.Needle // literal that every match starts with
	hasPrefix bool
	required  fold.Needle // literal that every match contains, used as a prefilter; "" if none
	needs     [][]string
	groups    int
	slots     int
	utf       bool
	anchored  bool // matches only at the start of the text
	pure      bool // no back-references
	pool      sync.Pool

	firstReferenced int32 // up to this instruction, no back-referenced group has been captured
}

// GaveUp is the end position that End and Find return, with ok == false, if the search has
// reached a limit. The text may or may not match.
const GaveUp = math.MinInt32

// Compile compiles a pattern. A syntax error includes the byte position in the pattern.
func Compile(pattern string) (*Regexp, error) {
	p, root, err := parse(pattern)
	if err != nil {
		return nil, err
	}
	c := &compiler{slots: int32(p.groups) * 2, inLoop: -1}
	if err := c.compile(root); err != nil {
		return nil, err
	}
	c.emit(instruction{op: opMatch})
	if c.full {
		return nil, errTooBig
	}
	c.setFollow()
	markJoins(c.program)
	r := &Regexp{
		program:  c.program,
		needs:    root.needs(),
		groups:   p.groups,
		slots:    int(c.slots),
		utf:      p.utf,
		anchored: root.isAnchored(),

		firstReferenced: firstReferenced(c.program),
	}
	r.pure = r.firstReferenced == c.here()
	first := c.charsAt(0)
	if first != nil {
		r.starts = startTable(first, c.secondCharsAt(0))
	}
	if op := c.program[0].op; (op == opText || op == opFoldedText) && !r.anchored {
		r.prefix, r.hasPrefix = fold.NewNeedle(fold.ToLower(c.program[0].text)), true
	}
	if !r.anchored && (first == nil || first.size() > 128) {
		if texts := root.needed(1).texts(); len(texts) == 1 {
			r.required = fold.NewNeedle(texts[0])
		}
	}
	if r.pure {
		r.leading = leadingRun(r.program)
	}
	return r, nil
}

// Bits of Regexp.starts.
const (
	isFirst  = 1 << iota // the byte can be the first of a match
	isSecond             // the byte can be the second byte of a match
)

// startTable builds Regexp.starts from the possible first and second characters. A nil
// second allows every character.
func startTable(first, second *set) *[256]uint8 {
	t := new([256]uint8)
	for c := range t {
		if first.has(byte(c)) {
			t[c] |= isFirst
		}
		if second == nil || second.has(byte(c)) {
			t[c] |= isSecond
		}
	}
	return t
}

// leadingRun returns the character class that is repeated at the start of the pattern,
// such as \d in \d*x or \d+x. It returns nil if the pattern starts in another way.
func leadingRun(program []instruction) *set {
	i := 0
	for program[i].op == opSave {
		i++
	}
	first := program[i].set
	if program[i].op == opSet {
		i++
	}
	if program[i].op == opRun && program[i].max < 0 && *program[i].set == *first {
		return first
	}
	return nil
}

// Needs returns lists of lower-case strings, the most selective first. A matching text
// contains at least one string from each list, ignoring ASCII case.
func (r *Regexp) Needs() [][]string { return r.needs }

// Match reports whether text has a match.
func (r *Regexp) Match(text string) bool {
	_, ok := r.End(text)
	return ok
}

// Try is like Match, but also returns the number of steps that the search took, and
// whether it gave up. After giving up, matched says nothing about the text.
func (r *Regexp) Try(text string) (matched bool, steps int, gaveUp bool) {
	start := r.firstStart(text)
	if start < 0 {
		return false, 0, false
	}
	m := r.matcher(text, false)
	defer r.release(m)
	_, matched = m.search(start)
	return matched, m.steps, m.exhausted
}

// End returns the index of the last character of the first match in text. For an empty
// match it is the index before the match, so it can be -1.
func (r *Regexp) End(text string) (end int, ok bool) {
	start := r.firstStart(text)
	if start < 0 {
		return 0, false
	}
	m := r.matcher(text, false)
	end, ok = m.search(start)
	r.release(m)
	return end - 1, ok
}

// Find is like End but also appends the captured strings to groups, up to the last
// group that took part in the match. Earlier groups that didn't take part are empty
// strings.
func (r *Regexp) Find(text string, groups []string) (end int, found []string, ok bool) {
	start := r.firstStart(text)
	if start < 0 {
		return 0, groups, false
	}
	m := r.matcher(text, true)
	end, ok = m.search(start)
	if ok {
		groups = m.appendGroups(groups)
	}
	r.release(m)
	return end - 1, groups, ok
}

// matcher returns a matcher for text, reset for a new search. It reuses one from the
// pool if possible.
func (r *Regexp) matcher(text string, capturing bool) *matcher {
	m, _ := r.pool.Get().(*matcher)
	if m == nil {
		m = &matcher{regexp: r}
		m.stack = m.fewFrames[:]
		if m.slots = m.fewSlots[:]; r.slots > len(m.slots) {
			m.slots = make([]int32, r.slots)
		}
		m.slots = m.slots[:r.slots]
	}
	m.text = text
	m.stack = m.stack[:0]
	m.steps, m.references = 0, 0
	m.memoising = false
	m.exhausted = false
	m.saveFrom = 0
	if !capturing && r.pure {
		m.saveFrom = int32(r.groups) * 2
	}
	for i := range m.slots {
		m.slots[i] = -1
	}
	return m
}

// maxKept limits the buffers that a matcher keeps when it returns to the pool: the
// stack, in frames, and the memo, in words.
const maxKept = 1 << 12

func (r *Regexp) release(m *matcher) {
	m.text = ""
	if cap(m.stack) > maxKept {
		m.stack = m.fewFrames[:0]
	}
	if m.bytes > maxKept*8 {
		m.memo = memo{}
	}
	r.pool.Put(m)
}

// search tries each possible start position in turn, beginning at start. It returns the
// position after the match, which is one more than the result of End.
func (m *matcher) search(start int) (end int, ok bool) {
	r := m.regexp
	for start >= 0 {
		if end, ok = m.run(0, start); m.exhausted {
			return GaveUp + 1, false
		}
		if ok || r.anchored || start == len(m.text) {
			return end, ok
		}
		if r.leading != nil {
			// The pattern starts with S* or S+ and has just failed here. Starting later
			// in the same stretch of S characters would fail in the same way, so skip
			// it.
			for start < len(m.text) && r.leading.has(m.text[start]) {
				start++
			}
			start = min(start, len(m.text)-1)
		}
		start = r.nextStart(m.text, start+1)
	}
	return 0, false
}

// firstStart returns the first position where a match could start, or -1. It rules out
// most non-matching texts.
func (r *Regexp) firstStart(text string) int {
	if r.utf && !utf8.ValidString(text) || !r.required.In(text) {
		return -1
	}
	start := r.nextStart(text, 0)
	if r.anchored && start > 0 {
		return -1
	}
	return start
}

// nextStart returns the first position at or after start where a match could begin, or
// -1.
func (r *Regexp) nextStart(text string, start int) int {
	for r.utf && start < len(text) && !utf8.RuneStart(text[start]) {
		start++
	}
	switch {
	case r.hasPrefix:
		i := r.prefix.Index(text[start:])
		if i < 0 {
			return -1
		}
		return start + i
	case r.starts == nil:
		return start
	}
	for i := start; i < len(text); i++ {
		if r.starts[text[i]]&isFirst != 0 && (i+1 == len(text) || r.starts[text[i+1]]&isSecond != 0) {
			return i
		}
	}
	return -1
}

// appendGroups appends the captured texts to groups.
func (m *matcher) appendGroups(groups []string) []string {
	last := m.regexp.groups * 2
	for last > 0 && m.slots[last-1] < 0 {
		last -= 2
	}
	for i := 0; i < last; i += 2 {
		if m.slots[i+1] < 0 {
			groups = append(groups, "")
			continue
		}
		groups = append(groups, m.text[m.slots[i]:m.slots[i+1]])
	}
	return groups
}
