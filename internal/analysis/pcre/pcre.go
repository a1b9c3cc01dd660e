// Package pcre matches texts with Perl-compatible regular expressions, as the
// original does with the PCRE2 library: texts are bytes, letter case is folded for
// ASCII only, and the first match from the left counts.
//
// Back-references, look-around, atomic groups and possessive repetition work.
// Recursion, subroutine calls, conditions and verbs other than (*UTF) at the start
// are refused.
//
// The engine tries alternatives one after the other. If a search takes long, it
// begins to remember where it has been, so that the time grows with the length of
// the text times that of the pattern, not exponentially. With back-references,
// look-around or atomic groups that isn't possible; there a search gives up after
// a million steps, as PCRE2 does after ten millions, and the text doesn't match.
package pcre

import (
	"sync"
	"unicode/utf8"

	"testudo/internal/analysis/fold"
)

// Regexp is a compiled pattern. It is safe for concurrent use.
type Regexp struct {
	program   []instruction
	starts    *[256]uint8 // isFirst, isSecond: where characters can be in a match; nil if unknown
	leading   *set        // the pattern starts with an endless repetition of these characters
	prefix    fold.Needle // that all matches start with
	hasPrefix bool
	required  fold.Needle // worth a look before a search from each position; "" if unknown
	needs     [][]string
	groups    int
	slots     int
	utf       bool
	anchored  bool // a match starts at the start of the text
	pure      bool // no look-around, back-references or atomic groups
	pool      sync.Pool
}

// Compile compiles a pattern. The error says at which byte of the pattern it is.
func Compile(pattern string) (*Regexp, error) {
	p, root, err := parse(pattern)
	if err != nil {
		return nil, err
	}
	c := &compiler{slots: int32(p.groups) * 2, pure: true}
	if err := c.compile(root); err != nil {
		return nil, err
	}
	c.emit(instruction{op: opMatch})
	if c.full {
		return nil, errTooBig
	}
	c.setFollow()
	r := &Regexp{
		program:  c.program,
		needs:    root.needs(),
		groups:   p.groups,
		slots:    int(c.slots),
		utf:      p.utf,
		anchored: root.isAnchored(),
		pure:     c.pure,
	}
	first := c.charsAt(0)
	if first != nil {
		r.starts = startTable(first, c.charsBehind(0))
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
	isFirst  = 1 << iota // a match can start with the character
	isSecond             // it can be behind the first one
)

// startTable returns the table of the characters that can be first and second. If
// second is nil, all can.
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

// leadingRun returns the set that a program takes characters of without a limit
// before it does anything else, nil if there is none.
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

// Needs returns lists of lower-case texts, the rarest first. A matching text contains
// at least one text of each list, ASCII letter case ignored.
func (r *Regexp) Needs() [][]string { return r.needs }

// Match reports whether text has a match.
func (r *Regexp) Match(text string) bool {
	_, ok := r.End(text)
	return ok
}

// End returns the index of the last character of the first match in text. For an
// empty match that is the one before it, so it can be -1.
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

// Find is End and appends the texts of the groups, up to the last one that took
// part in the match. Groups before it that took no part are empty texts.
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

// matcher returns a matcher for text with its slots unset.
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
	m.steps = 0
	m.remembering = false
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

// maxKept is the most memory, in frames and words, that a matcher keeps for the
// next text.
const maxKept = 1 << 12

func (r *Regexp) release(m *matcher) {
	m.text = ""
	if cap(m.stack) > maxKept {
		m.stack = m.fewFrames[:0]
	}
	if cap(m.visited) > maxKept {
		m.visited = nil
	}
	r.pool.Put(m)
}

// search tries one start after the other.
func (m *matcher) search(start int) (end int, ok bool) {
	r := m.regexp
	for start >= 0 {
		if end, ok = m.run(0, start); ok || m.exhausted || r.anchored || start == len(m.text) {
			return end, ok
		}
		if r.leading != nil {
			// Later starts in the same run would only try fewer of its ends.
			for start < len(m.text) && r.leading.has(m.text[start]) {
				start++
			}
			start = min(start, len(m.text)-1)
		}
		start = r.nextStart(m.text, start+1)
	}
	return 0, false
}

// firstStart returns the first position where a match can start, -1 if there is
// none. It answers most texts that don't match.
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

// nextStart returns the first position from start on where a match can start, -1
// if there is none.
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
