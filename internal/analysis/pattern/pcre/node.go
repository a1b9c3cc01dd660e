package pcre

import (
	"math/bits"

	"testudo/internal/platform/fold"
)

// kind is the type of a node.
type kind uint8

const (
	kindEmpty         kind = iota // matches the empty text
	kindFail                      // never matches
	kindChar                      // one character
	kindSet                       // one character of a set
	kindSequence                  // all of subs, one after the other
	kindChoice                    // one of subs, the first that leads to a match
	kindRepeat                    // subs[0], min to max times
	kindGroup                     // subs[0], captured
	kindAtomic                    // subs[0], without backtracking into it
	kindLook                      // look-around: tests subs[0] without consuming it
	kindBackreference             // the text that a group captured
	kindAssertion                 // a condition on the position
	kindBack                      // a step back by min characters
)

// node is a part of a parsed pattern.
type node struct {
	kind      kind
	subs      []*node
	char      byte // the character of a kindChar node; in lower case if fold is set
	fold      bool // for kindChar and kindBackreference: ignore case
	set       set
	min, max  int // bounds of a kindRepeat node; a negative max means unlimited
	greed     greed
	group     int
	assertion assertion
	negative  bool // for kindLook: subs[0] must not match
}

// greed is the order in which a repetition tries its possible lengths.
type greed uint8

const (
	greedy     greed = iota // longest first
	lazy                    // shortest first
	possessive              // longest match, without backtracking
)

// assertion is a condition on a position in the text.
type assertion uint8

const (
	textStart   assertion = iota // \A, \G and ^
	lineStart                    // ^ with (?m)
	textEnd                      // \z
	lastLineEnd                  // \Z and $: the end, or before a line feed at the end
	lineEnd                      // $ with (?m)
	wordBorder                   // \b
	noBorder                     // \B
)

// set is a set of characters.
type set [4]uint64

func (s *set) has(c byte) bool { return s[c>>6]>>(c&63)&1 != 0 }

func (s *set) add(c byte) { s[c>>6] |= 1 << (c & 63) }

func (s *set) size() int {
	return bits.OnesCount64(s[0]) + bits.OnesCount64(s[1]) + bits.OnesCount64(s[2]) + bits.OnesCount64(s[3])
}

func (s *set) addRange(from, to byte) {
	for c := int(from); c <= int(to); c++ {
		s.add(byte(c))
	}
}

func (s *set) addAll(other set) {
	for i := range s {
		s[i] |= other[i]
	}
}

// inverse returns the characters that aren't in s.
func (s set) inverse() set { return set{^s[0], ^s[1], ^s[2], ^s[3]} }

// folded returns s with the other case of each of its ASCII letters added.
func (s set) folded() set {
	for c := byte('a'); c <= 'z'; c++ {
		if capital := c - 'a' + 'A'; s.has(c) || s.has(capital) {
			s.add(c)
			s.add(capital)
		}
	}
	return s
}

// members returns the distinct lower-cased characters of s. It returns false if there
// are more than limit.
func (s set) members(limit int) (members []byte, ok bool) {
	var seen set
	for i := range 256 {
		c := fold.Lower[i]
		if !s.has(byte(i)) || seen.has(c) {
			continue
		}
		if len(members) == limit {
			return nil, false
		}
		seen.add(c)
		members = append(members, c)
	}
	return members, true
}

// singleton returns the set of one character, in both cases if fold is set.
func singleton(c byte, fold bool) set {
	var s set
	s.add(c)
	if fold {
		return s.folded()
	}
	return s
}

func sequence(subs ...*node) *node {
	if len(subs) == 1 {
		return subs[0]
	}
	return &node{kind: kindSequence, subs: subs}
}

func choice(subs ...*node) *node {
	if len(subs) == 1 {
		return subs[0]
	}
	return &node{kind: kindChoice, subs: subs}
}
