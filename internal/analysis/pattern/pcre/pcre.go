// Package pcre implements Perl-compatible regular expressions as Wazuh uses them through
// the PCRE2 library, with the syntax of its release 10.42. Unless the pattern starts with
// (*UTF), input is bytes and only ASCII letters have case. The leftmost match wins.
//
// Two engines run the same program (compile.go). A lazy DFA (dfa.go) reads each byte once
// and tells whether the text can match, and roughly where. For most patterns that is all
// that [Regexp.Match] needs. A backtracking search (run.go) finds the exact match and its
// groups, and decides what the DFA can't, such as look-around.
//
// If backtracking takes many steps, it starts to memoise (memo.go), which bounds the time
// by the length of the text times the length of the pattern. Only back-references and
// stateful patterns (control.go) can take longer. A search that reaches a limit ends with
// [GaveUp].
package pcre

import (
	"fmt"
	"math"
	"slices"
	"sync"
	"unicode/utf8"

	"testudo/internal/platform/fold"
)

// Regexp is a compiled pattern. It is safe for concurrent use.
type Regexp struct {
	program   []instruction
	starts    *[256]uint8  // whether each byte can be first or second in a match; nil if unknown
	leading   *instruction // a leading repetition without a maximum, as in \s+; else nil
	prefix    fold.Needle  // literal that every match starts with
	hasPrefix bool
	required  fold.Needle // literal that every match contains, used as a prefilter; "" if none
	needs     [][]string
	groups    int
	slots     int
	pool      sync.Pool
	dfa       func() *dfa // builds the DFA on first use

	utf          bool
	foldsUnicode bool // (?i) applies to all scripts
	anchored     bool // matches only at the start of the text
	stateful     bool // see control.go
	hasVerbs     bool
	pure         bool // not stateful, and no back-references
	regular      bool // the DFA's matches are real matches

	firstReferenced int32 // up to this instruction, no back-referenced group has been captured
}

// GaveUp is the end position that End and Find return, with ok == false, if the search has
// reached a limit. The text may or may not match.
const GaveUp = math.MinInt32

// MaxPattern is the maximum length of a pattern in bytes.
const MaxPattern = 1 << 20

// ErrTooLong is returned by Compile for a pattern of more than [MaxPattern] bytes.
var ErrTooLong = fmt.Errorf("the pattern is longer than %d MiB; split it, or use a list", MaxPattern>>20)

// Compile compiles a pattern. A syntax error includes the byte position in the pattern. If
// PCRE2 may accept the pattern, the error matches errors.ErrUnsupported.
func Compile(pattern string) (*Regexp, error) {
	if len(pattern) > MaxPattern {
		return nil, ErrTooLong
	}
	p, root, err := parse(pattern)
	if err != nil {
		return nil, err
	}
	c, err := compileProgram(p, root, false)
	if err != nil {
		return nil, err
	}
	r := &Regexp{
		program: c.program, groups: p.groups, slots: int(c.slots),
		utf: p.utf, foldsUnicode: p.utf || p.ucp, stateful: p.stateful, hasVerbs: p.hasVerbs,
		firstReferenced: firstReferenced(c.program),
	}
	forDFA := r.program
	if c.widest >= wideTrie {
		if free, err := compileProgram(p, root, true); err == nil && free.widest < c.widest {
			forDFA = free.program
		}
	}
	r.dfa = sync.OnceValue(func() *dfa { return newDFA(forDFA, r.anchored, len(pattern)) })
	r.pure = r.firstReferenced == c.here() && !r.stateful
	r.regular = !r.utf && !slices.ContainsFunc(r.program, func(in instruction) bool { return !in.isRegular() })
	if !p.hasAccept { // (*ACCEPT) can skip any part of the pattern
		r.needs, r.anchored = root.needs(), root.isAnchored()
	}
	first := charsAt(r.program, 0)
	if first == nil && p.hasVerbs && !p.tryEveryStart {
		r.starts = startTable(firstAfterVerbs(r.program), nil)
	} else {
		r.starts = startTable(first, secondCharsAt(r.program, 0))
	}
	if op := r.program[0].op; (op == opText || op == opFoldedText) && !r.anchored {
		r.prefix, r.hasPrefix = fold.NewNeedle(fold.ToLower(r.program[0].text)), true
	}
	if !r.anchored && !r.hasPrefix && !p.hasAccept {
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
// second allows every character; a nil first gives nil.
func startTable(first, second *set) *[256]uint8 {
	if first == nil {
		return nil
	}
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

// leadingRun returns the repetition without a maximum at the start of the pattern, such as
// \d* in \d*x. It returns nil if the pattern starts in another way.
func leadingRun(program []instruction) *instruction {
	i := 0
	for program[i].op == opSave {
		i++
	}
	if program[i].op == opRun && program[i].max < 0 {
		return &program[i]
	}
	return nil
}

// Needs returns lists of lower-case strings, the most selective first. A matching text
// contains at least one string from each list, ignoring ASCII case.
func (r *Regexp) Needs() [][]string { return r.needs }

// Match reports whether text has a match. It is faster than End.
func (r *Regexp) Match(text string) bool {
	matched, _, _ := r.Try(text, nil)
	return matched
}

// Try is like Match, but also returns the number of backtracking steps that the search
// took, and whether it gave up. After giving up, matched says nothing about the text. It adds
// the steps to the meter, which may be nil.
func (r *Regexp) Try(text string, meter *Meter) (matched bool, steps int, gaveUp bool) {
	w := r.firstWindow(text, false)
	if w.from < 0 || w.matches {
		return w.matches, 0, false
	}
	m := r.matcher(text, false)
	m.meter = meter
	_, matched = m.search(w)
	steps, gaveUp = m.steps, m.exhausted
	r.release(m)
	return matched, steps, gaveUp
}

// End returns the index of the last character of the first match in text. For an empty
// match it is the index before the match, so it can be -1.
func (r *Regexp) End(text string, meter *Meter) (end int, ok bool) {
	w := r.firstWindow(text, false)
	if w.from < 0 {
		return -1, false
	}
	m := r.matcher(text, false)
	m.meter = meter
	end, ok = m.search(w)
	r.release(m)
	return end - 1, ok
}

// Find is like End but also appends the captured strings to groups, up to the last
// group that took part in the match. Earlier groups that didn't take part are empty
// strings.
func (r *Regexp) Find(text string, groups []string, meter *Meter) (end int, found []string, ok bool) {
	w := r.firstWindow(text, true) // decoders capture from logs that they have recognised
	if w.from < 0 {
		return -1, groups, false
	}
	m := r.matcher(text, true)
	m.meter = meter
	end, ok = m.search(w)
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
	m.steps, m.reported, m.references, m.resume = 0, 0, 0, 0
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
	m.report()
	m.text, m.meter = "", nil
	if cap(m.stack) > maxKept {
		m.stack = m.fewFrames[:0]
	}
	if cap(m.calls) > maxKept {
		m.calls = nil
	}
	if m.bytes > maxKept*8 {
		m.memo = memo{}
	}
	r.pool.Put(m)
}

// window is a range of positions at which a match may start.
type window struct {
	from, to int  // from is -1 if no match is left
	matches  bool // the text is known to match
}

// shortText is the length up to which backtracking from the one likely start of a match
// tends to be faster than the DFA.
const shortText = 256

// firstWindow returns the first positions where a match could start. It rules out most
// non-matching texts. If the caller expects a match, the DFA waits until the first start
// has failed.
func (r *Regexp) firstWindow(text string, expected bool) window {
	if !r.required.In(text) || r.utf && !utf8.ValidString(text) {
		return window{from: -1}
	}
	start := 0
	switch {
	case r.hasPrefix:
		start = r.prefix.Index(text)
	case !r.anchored && !expected:
		return r.nextWindow(text, 0)
	case r.anchored && r.starts != nil && !r.canStart(text, 0):
		start = -1
	}
	if start < 0 || expected || len(text)-start <= shortText {
		return window{from: start, to: start}
	}
	return r.nextWindow(text, start)
}

// nextWindow asks the DFA for the first positions, at or after start, where a match could
// start.
func (r *Regexp) nextWindow(text string, start int) window {
	from, to, sure := r.dfa().find(text, start)
	if from >= 0 && r.hasVerbs {
		return window{from: start, to: len(text)} // an attempt that fails can still move the next one
	}
	return window{from, to, from >= 0 && sure && r.regular}
}

// search tries each possible start position in turn, beginning with those in w. It returns
// the position after the match, which is one more than the result of End.
func (m *matcher) search(w window) (end int, ok bool) {
	r := m.regexp
	for start := w.from; start >= 0 && start <= len(m.text); {
		if start > w.to {
			w = r.nextWindow(m.text, start)
			start = w.from
			continue
		}
		if start = r.nextStart(m.text, start); start < 0 || r.anchored && start > 0 {
			break
		}
		end, ok = m.run(0, start)
		if m.exhausted {
			return GaveUp + 1, false
		}
		if ok || r.anchored {
			return end, ok
		}
		if r.leading != nil {
			// The pattern starts with S* or S+ and has just failed here. Starting later
			// in the same stretch of S characters would fail in the same way, so skip
			// it.
			start = r.leading.reach(m.text, start, -1)
		}
		start = max(start+1, m.resume)
	}
	return 0, false
}

// canStart reports whether the bytes at a position fit r.starts.
func (r *Regexp) canStart(text string, i int) bool {
	return i < len(text) && r.starts[text[i]]&isFirst != 0 && (i+1 == len(text) || r.starts[text[i+1]]&isSecond != 0)
}

// nextStart returns the first position at or after start where a match could begin, or
// -1.
func (r *Regexp) nextStart(text string, start int) int {
	for r.utf && start < len(text) && !utf8.RuneStart(text[start]) {
		start++
	}
	switch {
	case r.hasPrefix && !fold.HasPrefix(text[start:], r.prefix.String()):
		i := r.prefix.Index(text[start:])
		if i < 0 {
			return -1
		}
		return start + i
	case r.starts == nil:
		return start
	}
	for i := start; i < len(text); i++ {
		if r.canStart(text, i) {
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
