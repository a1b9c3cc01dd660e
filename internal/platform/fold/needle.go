package fold

import "strings"

// Needle is a string prepared for case-insensitive search. The search looks for its
// rarest byte with strings.IndexByte, which is fast, and then compares the rest.
type Needle struct {
	text   string
	rarest int  // index of the rarest character in text
	lower  byte // the rarest character in lower case
	upper  byte // the rarest character in upper case; same as lower if it isn't a letter
}

// fromFrequent lists the characters in log lines by descending frequency. Characters
// that aren't listed are rarer still.
const fromFrequent = " eatoinsr0123456789ldcpumhfg.:-/=ybwvk_,[]()\"';xjqz"

// NewNeedle returns a needle for text, which must be in lower case.
func NewNeedle(text string) Needle {
	n := Needle{text: text}
	if text == "" {
		return n
	}
	rank := func(i int) int {
		if at := strings.IndexByte(fromFrequent, text[i]); at >= 0 {
			return at
		}
		return len(fromFrequent)
	}
	for i := range len(text) {
		if rank(i) > rank(n.rarest) {
			n.rarest = i
		}
	}
	n.lower, n.upper = text[n.rarest], text[n.rarest]
	if IsLetter(n.lower) {
		n.upper -= 'a' - 'A'
	}
	return n
}

// String returns the text.
func (n *Needle) String() string { return n.text }

// In reports whether text contains the needle.
func (n *Needle) In(text string) bool { return n.Index(text) >= 0 }

// Index returns the index of the first occurrence of the needle in text, or -1.
func (n *Needle) Index(text string) int {
	if n.text == "" {
		return 0
	}
	last := len(text) - len(n.text) // last index at which the needle could start
	if last < 0 {
		return -1
	}
	places := text[n.rarest : n.rarest+last+1] // the part of text where the needle's rarest character could be
	small, capital := strings.IndexByte(places, n.lower), -1
	if n.upper != n.lower {
		capital = strings.IndexByte(places, n.upper)
	}
	for small >= 0 || capital >= 0 {
		at := small
		if small < 0 || capital >= 0 && capital < small {
			at = capital
		}
		if equal(text[at:at+len(n.text)], n.text) {
			return at
		}
		if at == small {
			small = indexFrom(places, at+1, n.lower)
		} else {
			capital = indexFrom(places, at+1, n.upper)
		}
	}
	return -1
}

// indexFrom returns the index of the first c at or after text[from], or -1.
func indexFrom(text string, from int, c byte) int {
	if i := strings.IndexByte(text[from:], c); i >= 0 {
		return from + i
	}
	return -1
}
