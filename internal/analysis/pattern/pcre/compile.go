package pcre

import (
	"slices"
	"sync"

	"testudo/internal/platform/fold"
)

// opcode is the operation of an instruction.
type opcode uint8

const (
	opMatch         opcode = iota // the whole pattern has matched
	opDone                        // the body of an opLook or, if "greed" is possessive, an opAtomic has matched
	opFail                        // backtrack
	opText                        // match text
	opFoldedText                  // match text, ignoring ASCII case
	opSet                         // match one byte in set
	opRun                         // match "min" to "max" characters in "set" (-1: no limit); "greed" sets the greediness
	opSplit                       // branch: try the next instruction, then "to"; the reverse if lazy
	opJump                        // jump to instruction "to"
	opSave                        // save the position in slot
	opLoop                        // jump back to "to", unless the position still equals that saved in "slot"
	opAssert                      // check the assertion
	opBackreference               // match the text of the group whose start is saved in "slot"
	opLook                        // look-around: run the following body, then jump to "to"; consumes no text
	opAtomic                      // run the body that follows, then jump to "to" and never backtrack into it
	opBack                        // move back by "max" characters, for a look-behind
	opGrapheme                    // match a grapheme cluster

	// Only stateful patterns have the following; see control.go.
	opHeight     // save the height of the stack in "slot"
	opCut        // discard the backtrack points above the height in "slot"
	opPeek       // begin a look-around: save the position in "slot". If the body matches, "to" follows
	opRewind     // return to the position in "slot"
	opCapture    // capture the group in "slot", from the position in slot "min"
	opIfCaptured // jump to "to" if the group in "slot" has been captured
	opIfCalled   // jump to "to" if the running subroutine is group "min"; 0 stands for any
	opCall       // call group "min", which starts at "to"
	opReturn     // return from a subroutine
	opVerb       // pass a verb; "slot" has the height to which it unwinds the stack, or is -1
	opScriptRun  // check that the text since the position in "slot" is of one script
	opNotEmpty   // check that the position isn't the one in "slot"
)

// instruction is one step of a compiled pattern. Execution continues with the next
// instruction unless the opcode jumps.
type instruction struct {
	op        opcode
	greed     greed
	assertion assertion
	verb      verb
	negative  bool
	fold      bool
	join      bool  // several paths can reach the instruction at the same position
	loop      int32 // slot of the innermost enclosing loop, not looking beyond an opLook or opAtomic; -1 if none
	to        int32
	slot      int32 // index of a saved position; a group starts in an even slot and ends in the next slot
	min, max  int32
	text      string

	// set has the bytes that the instruction can consume. For opBackreference, opGrapheme
	// and opCall, it describes their text roughly, together with min and max, for the DFA.
	set    *set
	wide   *runes // for opRun: the characters, if some take several bytes
	follow *set   // the bytes that can follow an opRun, or start the first branch of an opSplit; nil if unknown
}

// baseProgram bounds the memory of a pattern with nested repetitions such as
// ((ab){999}){999}. A program may have this many instructions, and two more for each byte
// of the pattern.
const baseProgram = 100_000

var errTooBig = unsupported("repeating its groups makes the pattern longer than %d instructions; use smaller numbers in {}", baseProgram)

// compiler translates nodes to instructions.
type compiler struct {
	*parser
	program []instruction
	limit   int   // maximum length of program
	visits  int   // nodes compiled so far; some emit nothing
	slots   int32 // number of slots: two per group, one per unbounded loop, and those of control.go
	inLoop  int32 // the value that emit stores in instruction.loop
	scope   scope

	unordered bool // the program only has to match the same texts; which match wins is free
	widest    int  // highest number of branches in one place of a trie

	references map[int]instruction // cache of compiler.backreference, by group
}

// drafts holds the slices in which programs grow. Growing each program from nothing would leave
// garbage of all sizes between the finished programs, and the heap can't return such gaps.
var drafts = sync.Pool{New: func() any { return new([]instruction) }}

// compileProgram returns the program of a parsed pattern.
func compileProgram(p *parser, root *node, unordered bool) (*compiler, error) {
	c := &compiler{parser: p, limit: baseProgram + 2*len(p.pattern), slots: int32(p.groups) * 2, inLoop: -1, references: map[int]instruction{}}
	c.unordered = unordered
	draft := drafts.Get().(*[]instruction)
	c.program = (*draft)[:0]
	if p.stateful {
		c.statefulProgram(root)
	} else {
		c.compile(root)
		c.emit(instruction{op: opMatch})
	}
	if c.isFull() {
		return nil, errTooBig
	}
	c.setFollow()
	markJoins(c.program)

	*draft = c.program
	c.program = compacted(c.program)
	clear(*draft)
	drafts.Put(draft)
	return c, nil
}

// compacted returns a copy of a program without spare capacity. Its instructions share equal sets, and
// their sets don't keep the parsed nodes in memory.
func compacted(draft []instruction) []instruction {
	copies := map[set]*set{}
	share := func(s *set) *set {
		if s == nil {
			return nil
		}
		shared := copies[*s]
		if shared == nil {
			shared = new(*s)
			copies[*s] = shared
		}
		return shared
	}
	program := slices.Clone(draft)
	for i := range program {
		in := &program[i]
		in.set = share(in.set)
		in.follow = share(in.follow)
	}
	return program
}

func (c *compiler) isFull() bool { return len(c.program) > c.limit || c.visits > 16*c.limit }

func (c *compiler) emit(i instruction) int32 {
	i.loop = c.inLoop
	c.program = append(c.program, i)
	return int32(len(c.program) - 1)
}

// here returns the index of the next instruction.
func (c *compiler) here() int32 { return int32(len(c.program)) }

// land makes some instructions jump to the next one.
func (c *compiler) land(jumps ...int32) {
	for _, at := range jumps {
		c.program[at].to = c.here()
	}
}

// emitSlot emits an instruction that writes a new slot, and returns the slot.
func (c *compiler) emitSlot(op opcode) int32 {
	c.emit(instruction{op: op, slot: c.slots})
	c.slots++
	return c.slots - 1
}

// compile appends the instructions of n, unless the program is full.
func (c *compiler) compile(n *node) {
	c.visits++
	if c.isFull() || c.stateful && c.control(n) {
		return
	}
	switch n.kind {
	case kindFail:
		c.emit(instruction{op: opFail})
	case kindChar:
		c.sequence([]*node{n})
	case kindSet:
		c.oneOf(n)
	case kindSequence:
		c.sequence(n.subs)
	case kindChoice:
		c.choice(n.subs)
	case kindRepeat:
		c.repeat(n)
	case kindGroup:
		slot := int32(n.group-1) * 2
		c.emit(instruction{op: opSave, slot: slot})
		c.compile(n.subs[0])
		c.emit(instruction{op: opSave, slot: slot + 1})
	case kindAssertion:
		c.emit(instruction{op: opAssert, assertion: n.assertion})
	case kindBackreference:
		c.backreference(n.group, n.fold)
	case kindAtomic:
		c.enclose(instruction{op: opAtomic, greed: possessive}, n.subs[0])
	case kindLook:
		c.enclose(instruction{op: opLook, negative: n.negative}, n.subs[0])
	case kindBack:
		c.emit(instruction{op: opBack, max: int32(n.min)})
	case kindGrapheme:
		c.emit(instruction{op: opGrapheme, set: &allBytes, min: 1, max: -1})
	}
}

// sequence compiles subs in order, merging consecutive characters into one instruction.
func (c *compiler) sequence(subs []*node) {
	for len(subs) > 0 {
		n, text := leadingText(subs)
		if n > 0 {
			c.emit(text)
			c.visits += n / 4
		} else {
			c.compile(subs[0])
		}
		subs = subs[max(n, 1):]
	}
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

// maxCases is the highest number of cases that a letter has in Unicode.
const maxCases = 4

// oneOf compiles a kindSet node. A few wide characters become alternative texts, which
// the DFA can tell apart.
func (c *compiler) oneOf(n *node) {
	switch texts := n.wide.texts(maxCases); {
	case n.wide == nil:
		c.emit(instruction{op: opSet, set: &n.set})
	case texts == nil:
		c.run(&node{min: 1, max: 1}, n)
	default:
		c.branches(len(texts), func(i int) { c.emit(instruction{op: opText, text: texts[i]}) })
	}
}

// backreference compiles a back-reference to one group.
func (c *compiler) backreference(group int, ignoreCase bool) {
	in, known := c.references[group]
	if !known {
		body := choice(c.bodies[group]...)
		in = instruction{op: opBackreference, slot: int32(group-1) * 2, set: new(body.alphabet()), max: -1}
		if !body.canBeEmpty() && !c.hasAccept {
			in.min = 1
		}
		c.references[group] = in
	}
	if ignoreCase {
		in.fold, in.set = true, &allBytes
	}
	c.emit(in)
}

// enclose compiles an opLook or opAtomic with its body.
func (c *compiler) enclose(head instruction, body *node) {
	at, outer := c.emit(head), c.inLoop
	c.inLoop = -1
	c.compile(body)
	c.emit(instruction{op: opDone, greed: head.greed})
	c.land(at)
	c.inLoop = outer
}

// repeat compiles a repetition: first the required iterations, then the optional ones.
func (c *compiler) repeat(n *node) {
	body := n.subs[0]
	if s := body.characters(); s != nil {
		c.run(n, s)
		return
	}
	if n.greed == possessive {
		plain := *n
		plain.greed = greedy
		c.compile(wrap(kindAtomic, &plain))
		return
	}
	required := n.min
	if n.max < 0 && n.min > 0 {
		required-- // the loop below supplies the last required iteration
	}
	for range required {
		before := c.here()
		c.compile(body)
		if c.here() == before {
			break // an empty body emits nothing, so further copies would only waste time
		}
	}
	if n.max < 0 {
		c.loop(n, n.min == 0)
		return
	}
	var splits []int32
	for i := n.min; i < n.max && !c.isFull(); i++ {
		splits = append(splits, c.emit(instruction{op: opSplit, greed: n.greed}))
		c.compile(body)
	}
	c.land(splits...)
}

// characters returns a kindSet node that is equivalent to n. It returns nil unless n
// matches exactly one character and captures nothing, as in (?:\w|\.).
func (n *node) characters() *node {
	switch {
	case n.kind == kindChar:
		return &node{kind: kindSet, set: singleton(n.char, n.fold)}
	case n.kind == kindSet:
		return n
	case n.kind == kindSequence && len(n.subs) == 1:
		return n.subs[0].characters()
	case n.kind != kindChoice:
		return nil
	}
	all := &node{kind: kindSet}
	for _, sub := range n.subs {
		more := sub.characters()
		if more == nil || more.wide != nil {
			return nil
		}
		all.set.addAll(more.set)
	}
	return all
}

// run compiles n, a repetition of a single character from the kindSet node s.
func (c *compiler) run(n, s *node) {
	in := instruction{op: opRun, set: &s.set, greed: n.greed, min: int32(n.min), max: int32(n.max)}
	if n.min == n.max {
		in.greed = possessive
	}
	if s.wide != nil {
		in.wide, in.set = &s.wide, new(s.alphabet())
	}
	if n.max != 0 {
		c.emit(in)
	}
	if s.wide != nil && in.greed != possessive {
		c.emit(instruction{op: opAssert, assertion: charBorder}) // backtracking moves by bytes
	}
}

// loop compiles an unbounded repetition. If optional is set, it may run zero times.
func (c *compiler) loop(n *node, optional bool) {
	var splits []int32
	if optional {
		splits = append(splits, c.emit(instruction{op: opSplit, greed: n.greed}))
	}
	start, outer := c.here(), c.inLoop
	slot := c.emitSlot(opSave)
	c.inLoop = slot
	c.compile(n.subs[0])
	c.emit(instruction{op: opLoop, slot: slot, to: start, greed: n.greed})
	c.inLoop = outer
	c.land(splits...)
}

// alphabet returns the bytes that can occur in a match of n.
func (n *node) alphabet() (s set) {
	switch n.kind {
	case kindChar:
		return singleton(n.char, n.fold)
	case kindSet:
		s = n.set
		if n.wide != nil {
			s.addAll(continuationBytes)
		}
	case kindBackreference, kindCall, kindGrapheme:
		return allBytes
	}
	for _, sub := range n.subs {
		s.addAll(sub.alphabet())
	}
	return s
}

// canBeEmpty returns false only if every match of n has a character.
func (n *node) canBeEmpty() bool {
	switch n.kind {
	case kindChar, kindSet:
		return false
	case kindChoice:
		return slices.ContainsFunc(n.subs, (*node).canBeEmpty)
	case kindSequence, kindGroup, kindAtomic:
		return !slices.ContainsFunc(n.subs, func(sub *node) bool { return !sub.canBeEmpty() })
	case kindRepeat:
		return n.min == 0 || n.subs[0].canBeEmpty()
	}
	return true
}
