package sigmawindow

import (
	"math"
	"slices"
)

// Condition says which of a correlation's inputs must have hits in a window, and which must not.
type Condition struct {
	Logic    Logic
	Input    int // for Matched
	Operands []*Condition
}

// Logic is the operator of a Condition.
type Logic uint8

// The operators. For a Sequence, the operands of All must hold one after another.
const (
	Matched Logic = iota
	All
	Any
	Not
)

// never is the time of a hit that doesn't exist.
const never = math.MaxInt64

// hasNot reports whether a further hit can make c false. c may be nil.
func (c *Condition) hasNot() bool {
	return c != nil && (c.Logic == Not || slices.ContainsFunc(c.Operands, (*Condition).hasNot))
}

// period is a time range of a window, inclusive.
type period struct {
	*window
	from, to int64
}

// completion returns the earliest time after the hits that make c hold, or never. Only hits from
// start on count, but a negation looks at the whole period.
func (p period) completion(c *Condition, start int64, isOrdered bool) int64 {
	end := int64(never)
	switch c.Logic {
	case Matched:
		if at := p.earliest(uint64(c.Input), start, p.to); at != never {
			end = at + 1
		}
	case Not:
		if p.completion(c.Operands[0], p.from, false) == never {
			end = start
		}
	case Any:
		for _, operand := range c.Operands {
			end = min(end, p.completion(operand, start, isOrdered))
		}
	case All:
		end = start
		for _, operand := range c.Operands {
			end = max(end, p.completion(operand, start, isOrdered))
			if isOrdered {
				start = end
			}
		}
	}
	return end
}

// inputs returns the number of inputs that have hits.
func (p period) inputs() int {
	seen := map[uint64]bool{}
	for i := range p.entries {
		if e := &p.entries[i]; p.from <= e.time && e.time <= p.to {
			seen[e.value] = true
		}
	}
	return len(seen)
}
