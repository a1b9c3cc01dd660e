package pcre

import (
	"testudo/internal/platform/fold"
)

// opcode is the operation of an instruction.
type opcode uint8

const (
	opMatch         opcode = iota // the whole pattern has matched
	opDone                        // the body of an opLook or opAtomic has matched
	opFail                        // backtrack
	opText                        // match text
	opFoldedText                  // match text, ignoring ASCII case
	opSet                         // match one character in set
	opRun                         // match up to "max" characters in "set" (-1: no limit); "greed" sets the greediness
	opSplit                       // branch: try the next instruction, then "to"; the reverse if lazy
	opJump                        // jump to instruction "to"
	opSave                        // save the position in slot
	opLoop                        // jump back to "to", unless the position still equals that saved in "slot"
	opAssert                      // check the assertion
	opBackreference               // match the text of the group whose start is saved in "slot"
	opLook                        // look-around: run the following body, then jump to "to"; consumes no text
	opAtomic                      // run the body that follows, then jump to "to" and never backtrack into it
	opBack                        // move back by "max" characters, for a look-behind
)

// instruction is one step of a compiled pattern. Execution continues with the next
// instruction unless the opcode jumps.
type instruction struct {
	op        opcode
	greed     greed
	assertion assertion
	negative  bool
	fold      bool
	join      bool  // several paths can reach the instruction at the same position
	loop      int32 // slot of the innermost enclosing loop, not looking beyond an opLook or opAtomic; -1 if none
	to        int32
	slot      int32 // index of a saved position; a group starts in an even slot and ends in the next slot
	max       int32
	text      string
	set       *set
	follow    *set // for opRun: characters that can follow the repetition; nil if unknown
}

// maxProgram bounds the memory of a pattern with nested repetitions such as (a{999}){999}.
const maxProgram = 50_000

var errTooBig = unsupported("the pattern needs more than %d instructions; use smaller numbers in {}", maxProgram)

// compiler translates nodes to instructions.
type compiler struct {
	program []instruction
	slots   int32 // number of slots: two per group, one per unbounded loop
	inLoop  int32 // the value that emit stores in instruction.loop
	full    bool  // the program has reached maxProgram
}

func (c *compiler) emit(i instruction) int32 {
	if len(c.program) == maxProgram {
		c.full = true
		return 0
	}
	i.loop = c.inLoop
	c.program = append(c.program, i)
	return int32(len(c.program) - 1)
}

// here returns the index of the next instruction.
func (c *compiler) here() int32 { return int32(len(c.program)) }

// compile appends the instructions of n.
func (c *compiler) compile(n *node) error {
	if c.full {
		return errTooBig
	}
	switch n.kind {
	case kindFail:
		c.emit(instruction{op: opFail})
	case kindChar:
		return c.sequence([]*node{n})
	case kindSet:
		c.emit(instruction{op: opSet, set: &n.set})
	case kindSequence:
		return c.sequence(n.subs)
	case kindChoice:
		return c.choice(n)
	case kindRepeat:
		return c.repeat(n)
	case kindGroup:
		slot := int32(n.group-1) * 2
		c.emit(instruction{op: opSave, slot: slot})
		if err := c.compile(n.subs[0]); err != nil {
			return err
		}
		c.emit(instruction{op: opSave, slot: slot + 1})
	case kindAssertion:
		c.emit(instruction{op: opAssert, assertion: n.assertion})
	case kindBackreference:
		c.emit(instruction{op: opBackreference, slot: int32(n.group-1) * 2, fold: n.fold})
	case kindAtomic:
		return c.enclose(instruction{op: opAtomic}, n.subs[0])
	case kindLook:
		return c.enclose(instruction{op: opLook, negative: n.negative}, n.subs[0])
	case kindBack:
		c.emit(instruction{op: opBack, max: int32(n.min)})
	}
	return nil
}

// sequence compiles subs in order, merging consecutive characters into one instruction.
func (c *compiler) sequence(subs []*node) error {
	for len(subs) > 0 {
		if n, text := leadingText(subs); n > 0 {
			c.emit(text)
			subs = subs[n:]
			continue
		}
		if err := c.compile(subs[0]); err != nil {
			return err
		}
		subs = subs[1:]
	}
	return nil
}

// leadingText merges the character nodes at the start of subs into one instruction, and
// returns how many it merged. It doesn't mix case-sensitive and case-insensitive
// letters. Other characters can join either kind.
func leadingText(subs []*node) (int, instruction) {
	op := opText
	var text []byte
	cased := false
	for _, n := range subs {
		if n.kind != kindChar {
			break
		}
		if fold.IsLetter(fold.Lower[n.char]) {
			if cased && n.fold != (op == opFoldedText) {
				break
			}
			cased = true
			if n.fold {
				op = opFoldedText
			}
		}
		text = append(text, n.char)
	}
	return len(text), instruction{op: op, text: string(text)}
}

func (c *compiler) choice(n *node) error {
	var ends []int32
	for i, sub := range n.subs {
		last := i == len(n.subs)-1
		var split int32
		if !last {
			split = c.emit(instruction{op: opSplit})
		}
		if err := c.compile(sub); err != nil {
			return err
		}
		if !last {
			ends = append(ends, c.emit(instruction{op: opJump}))
			c.program[split].to = c.here()
		}
	}
	for _, end := range ends {
		c.program[end].to = c.here()
	}
	return nil
}

// enclose compiles an opLook or opAtomic with its body.
func (c *compiler) enclose(head instruction, body *node) error {
	at, outer := c.emit(head), c.inLoop
	c.inLoop = -1
	if err := c.compile(body); err != nil {
		return err
	}
	c.emit(instruction{op: opDone})
	c.program[at].to, c.inLoop = c.here(), outer
	return nil
}

// repeat compiles a repetition: first the required iterations, then the optional ones.
func (c *compiler) repeat(n *node) error {
	body := n.subs[0]
	if s, ok := body.characters(); ok {
		c.run(n, s)
		return nil
	}
	if n.greed == possessive {
		plain := *n
		plain.greed = greedy
		return c.enclose(instruction{op: opAtomic}, &plain)
	}
	required := n.min
	if n.max < 0 && n.min > 0 {
		required-- // the loop below supplies the last required iteration
	}
	for range required {
		before := c.here()
		if err := c.compile(body); err != nil {
			return err
		}
		if c.here() == before {
			break // an empty body emits nothing, so further copies would only waste time
		}
	}
	if n.max < 0 {
		return c.loop(n, n.min == 0)
	}
	var splits []int32
	for range n.max - n.min {
		splits = append(splits, c.emit(instruction{op: opSplit, greed: n.greed}))
		if err := c.compile(body); err != nil {
			return err
		}
	}
	for _, split := range splits {
		c.program[split].to = c.here()
	}
	return nil
}

// characters returns the characters that n matches. It returns false unless n matches
// exactly one character and captures nothing, as in (?:\w|\.).
func (n *node) characters() (s set, ok bool) {
	switch {
	case n.kind == kindChar:
		return singleton(n.char, n.fold), true
	case n.kind == kindSet:
		return n.set, true
	case n.kind != kindChoice && (n.kind != kindSequence || len(n.subs) != 1):
		return s, false
	}
	for _, sub := range n.subs {
		more, ok := sub.characters()
		if !ok {
			return s, false
		}
		s.addAll(more)
	}
	return s, true
}

// run compiles n, a repetition of a single character from the set s.
func (c *compiler) run(n *node, s set) {
	if n.min > 0 {
		for range n.min {
			c.emit(instruction{op: opSet, set: &s})
		}
	}
	if n.max < 0 {
		c.emit(instruction{op: opRun, set: &s, greed: n.greed, max: -1})
	} else if n.max > n.min {
		c.emit(instruction{op: opRun, set: &s, greed: n.greed, max: int32(n.max - n.min)})
	}
}

// loop compiles an unbounded repetition. If optional is set, it may run zero times.
func (c *compiler) loop(n *node, optional bool) error {
	var split int32
	if optional {
		split = c.emit(instruction{op: opSplit, greed: n.greed})
	}
	slot := c.slots
	c.slots++
	start := c.emit(instruction{op: opSave, slot: slot})
	outer := c.inLoop
	c.inLoop = slot
	if err := c.compile(n.subs[0]); err != nil {
		return err
	}
	c.emit(instruction{op: opLoop, slot: slot, to: start, greed: n.greed})
	c.inLoop = outer
	if optional {
		c.program[split].to = c.here()
	}
	return nil
}

// length returns the length of the strings that n matches, and whether that length is
// fixed.
func (n *node) length() (int, bool) {
	switch n.kind {
	case kindChar, kindSet:
		return 1, true
	case kindSequence:
		sum := 0
		for _, sub := range n.subs {
			length, ok := sub.length()
			if !ok {
				return 0, false
			}
			sum += length
		}
		return sum, true
	case kindChoice:
		first, ok := n.subs[0].length()
		for _, sub := range n.subs[1:] {
			length, fixed := sub.length()
			ok = ok && fixed && length == first
		}
		return first, ok
	case kindRepeat:
		length, ok := n.subs[0].length()
		return length * n.min, ok && (n.min == n.max || length == 0)
	case kindGroup, kindAtomic:
		return n.subs[0].length()
	case kindBackreference:
		return 0, false
	}
	return 0, true
}
