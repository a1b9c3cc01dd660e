package pcre

import (
	"cmp"
	"slices"
	"unicode/utf8"
)

// This file runs all paths through a program side by side, one byte at a time. The DFA
// caches the results. Instructions that no automaton can execute are relaxed: look-arounds
// and conditions always hold, and a back-reference or a call matches any text that it
// possibly could. The automaton then finds every match, but also false positives.

// thread is a path that waits for a byte.
type thread struct {
	pc    int32
	count int32 // how much of the instruction's text or repetition is behind it
}

// Symbols of the input other than bytes.
const (
	finalLineFeed = 256 + iota // a line feed that ends the text
	endOfText
)

// context is what assertions know of the text before a position.
type context uint8

const (
	afterOther context = iota
	afterWord
	afterLineFeed
	afterNothing // the start of the text
	contexts
)

func contextAfter(c byte) context {
	switch {
	case wordSet.has(c):
		return afterWord
	case c == '\n':
		return afterLineFeed
	}
	return afterOther
}

// holdsBetween is [assertion.holds] for a position between a context and a symbol.
func (a assertion) holdsBetween(before context, symbol int) bool {
	switch a {
	case textStart:
		return before == afterNothing
	case lineStart:
		return before == afterNothing || before == afterLineFeed && symbol != endOfText
	case textEnd:
		return symbol == endOfText
	case lastLineEnd:
		return symbol >= finalLineFeed
	case lineEnd:
		return symbol >= finalLineFeed || symbol == '\n'
	case charBorder:
		return true
	}
	return (before == afterWord) != (symbol < finalLineFeed && wordSet.has(byte(symbol))) == (a == wordBorder)
}

// maxCount is the highest number in {n,m} that the automaton counts to. Each count is a
// state of the DFA.
const maxCount = 256

// bounds returns how often the automaton repeats the set of an instruction; high is -1 for
// no limit.
func (in *instruction) bounds() (low, high int32) {
	switch {
	case in.op == opCall:
		return 0, -1
	case in.max > maxCount || in.max-in.min > maxCount/4:
		return min(in.min, maxCount), -1
	}
	return min(in.min, maxCount), in.max
}

// isRegular reports whether the automaton executes the instruction without relaxing it.
func (in *instruction) isRegular() bool {
	switch in.op {
	case opMatch, opFail, opText, opFoldedText, opSet, opSplit, opJump, opSave, opLoop, opAssert:
		return true
	case opRun:
		low, high := in.bounds()
		return low == in.min && high == in.max && (in.greed != possessive || low == high)
	}
	return false
}

// nfa computes the steps of the automaton. It isn't safe for concurrent use.
type nfa struct {
	program []instruction
	visited []uint32 // for each instruction, the last round in which a path reached its start
	round   uint32
	pending []thread
	next    []thread
}

// advance feeds a symbol to the threads. It returns the surviving threads in order, valid
// until the next call, or matched == true if a match ends before the symbol.
func (n *nfa) advance(threads []thread, before context, symbol int) (next []thread, matched bool) {
	n.round++
	n.next, n.pending = n.next[:0], append(n.pending[:0], threads...)
	for len(n.pending) > 0 {
		t := n.pending[len(n.pending)-1]
		n.pending = n.pending[:len(n.pending)-1]
		if t.count == 0 {
			if n.visited[t.pc] == n.round {
				continue
			}
			n.visited[t.pc] = n.round
		}
		switch in := &n.program[t.pc]; in.op {
		case opMatch:
			return nil, true
		case opDone:
			if in.greed != possessive {
				return nil, true // the end of a look-ahead that stands for the rest of the pattern
			}
			n.follow(t.pc + 1)
		case opFail:
		case opText, opFoldedText, opSet:
			n.consumeOne(in, t, symbol)
		case opRun, opBackreference, opGrapheme, opCall:
			n.consumeRun(in, t, symbol)
		case opSplit, opLoop, opIfCaptured, opIfCalled:
			n.follow(t.pc + 1)
			n.follow(in.to)
		case opLook:
			n.follow(n.behindLook(in, t.pc))
		case opJump, opPeek:
			n.follow(in.to)
		default:
			if in.op != opAssert || in.assertion.holdsBetween(before, symbol) {
				n.follow(t.pc + 1)
			}
		}
	}
	return n.survivors(), false
}

func (n *nfa) follow(pc int32) { n.pending = append(n.pending, thread{pc: pc}) }

// behindLook returns where a path goes on at a look-around. A match needs both the body of
// a look-ahead and the rest of the pattern, so either can stand for the two. The body is
// the better filter if the rest may be empty, as in ^(?=.*a)(?=.*b).
func (n *nfa) behindLook(in *instruction, pc int32) int32 {
	if !in.negative && charsAt(n.program, in.to) == nil && charsAt(n.program, pc+1) != nil {
		return pc + 1
	}
	return in.to
}

func symbolByte(symbol int) byte {
	if symbol == finalLineFeed {
		return '\n'
	}
	return byte(symbol)
}

func (n *nfa) consumeOne(in *instruction, t thread, symbol int) {
	accepted := in.set
	if in.op != opSet {
		accepted = new(singleton(in.text[t.count], in.op == opFoldedText))
	}
	switch {
	case symbol == endOfText || !accepted.has(symbolByte(symbol)):
	case int(t.count)+1 < len(in.text):
		n.next = append(n.next, thread{t.pc, t.count + 1})
	default:
		n.next = append(n.next, thread{pc: t.pc + 1})
	}
}

func (n *nfa) consumeRun(in *instruction, t thread, symbol int) {
	low, high := in.bounds()
	if t.count >= low {
		n.follow(t.pc + 1)
	}
	switch c := symbolByte(symbol); {
	case symbol == endOfText || !in.set.has(c):
	case in.wide != nil && !utf8.RuneStart(c):
		if t.count > 0 {
			n.next = append(n.next, t)
		}
	case high < 0:
		n.next = append(n.next, thread{t.pc, min(t.count+1, max(low, 1))})
	case t.count < high:
		n.next = append(n.next, thread{t.pc, t.count + 1})
	}
}

// survivors sorts n.next, and drops the threads that can't do more than another one. That
// keeps the number of states linear in the count of a repetition.
func (n *nfa) survivors() []thread {
	slices.SortFunc(n.next, func(a, b thread) int { return cmp.Or(cmp.Compare(a.pc, b.pc), cmp.Compare(a.count, b.count)) })
	kept := n.next[:0]
	for _, t := range slices.Compact(n.next) {
		last, in := len(kept)-1, &n.program[t.pc]
		switch low, high := in.bounds(); {
		case last < 0 || kept[last].pc != t.pc || kept[last].count == 0 || in.set == nil:
			kept = append(kept, t)
		case high < 0:
			kept[last] = t // without a maximum, the highest count is closest to the minimum
		case kept[last].count < low:
			kept = append(kept, t)
		} // beyond the minimum, the lowest count has the most room
	}
	return kept
}
