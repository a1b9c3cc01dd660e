package decoder

import (
	"math/bits"

	"testudo/internal/analysis/pattern/match"
)

// leading is how many bytes at the start of a log are used to rule out decoders (see
// choices). Eight are enough to distinguish most timestamp formats.
const leading = 8

// choices is an index of top-level decoders. It rules out decoders whose prematch can't
// match a log, judging by the log's first bytes and by the fixed strings (literals)
// that were found in the log.
type choices []*choiceGroup

// choiceGroup indexes up to 64 consecutive decoders. Bit i of each mask is decoder i.
type choiceGroup struct {
	decoders    []*node
	byCharacter [leading][256]uint64
	byLiteral   []uint64
	noLiteral   uint64
}

func newChoices(decoders []*node) (c choices) {
	for i, n := range decoders {
		if i%64 == 0 {
			c = append(c, new(choiceGroup))
		}
		c[i/64].add(n)
	}
	return c
}

func (g *choiceGroup) add(n *node) {
	bit := uint64(1) << len(g.decoders)
	g.decoders = append(g.decoders, n)
	for at := range leading {
		for c := range 256 {
			if n.prematch == nil || n.prematch.CanHave(at, byte(c)) {
				g.byCharacter[at][c] |= bit
			}
		}
	}
	if n.prematch == nil || n.prematch.literals == nil {
		g.noLiteral |= bit
		return
	}
	for _, literal := range n.prematch.literals {
		for len(g.byLiteral) <= literal {
			g.byLiteral = append(g.byLiteral, 0)
		}
		g.byLiteral[literal] |= bit
	}
}

// append appends to dst the decoders that may match log, in the order of their
// definition. The set found holds the fixed strings that occur in log; if it is nil,
// all decoders are appended.
func (c choices) append(dst []*node, log string, found *match.Set) []*node {
	for _, g := range c {
		if found == nil {
			dst = append(dst, g.decoders...)
			continue
		}
		for set := g.possible(log, found); set != 0; set &= set - 1 {
			dst = append(dst, g.decoders[bits.TrailingZeros64(set)])
		}
	}
	return dst
}

func (g *choiceGroup) possible(log string, found *match.Set) uint64 {
	set := g.noLiteral
	for _, literal := range found.Members() {
		if int(literal) < len(g.byLiteral) {
			set |= g.byLiteral[literal]
		}
	}
	for at := range min(len(log), leading) {
		set &= g.byCharacter[at][log[at]]
	}
	return set
}
