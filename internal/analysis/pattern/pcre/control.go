package pcre

// A stateful pattern has subroutines, conditions, verbs or the like. Its results can't be
// memoised, and a verb or a return may leave several groups at once. So its atomic groups
// and look-arounds don't run as nested searches, as opAtomic and opLook do. They save the
// height of the backtracking stack in a slot, and later cut the stack to that height.

// The slots of a stateful pattern that follow those of its groups.
const (
	slotCall     = iota // index in matcher.calls of the running subroutine, or -1
	slotCallsEnd        // length of matcher.calls, or -1 for 0
	slotStart           // where the match starts, which \K moves
	controlSlots
)

// scope describes what encloses the node that is being compiled, as far as verbs care.
type scope struct {
	then    int32         // slot of the height to which (*THEN) unwinds; -1 for the whole attempt
	prune   int32         // the same for (*COMMIT), (*PRUNE) and (*SKIP)
	open    []instruction // the opCapture of each group that (*ACCEPT) has to close
	accepts []int32       // the jumps of (*ACCEPT)
}

// statefulProgram compiles the pattern, and after it a copy of each group that is called.
func (c *compiler) statefulProgram(root *node) {
	start := c.slots + slotStart
	c.slots += controlSlots
	c.emit(instruction{op: opSave, slot: start})
	c.land(c.scoped(root, -1, -1)...)
	switch {
	case c.notEmpty:
		c.emit(instruction{op: opNotEmpty, slot: start})
	case c.notEmptyAtStart:
		c.compile(&node{kind: kindLook, negative: true, subs: []*node{{kind: kindAssertion, assertion: textStart}}})
	}
	c.emit(instruction{op: opMatch})
	entries := make(map[int32]int32)
	for pc := 0; pc < len(c.program) && !c.isFull(); pc++ {
		if c.program[pc].op != opCall {
			continue
		}
		group := c.program[pc].min
		if entries[group] == 0 {
			entries[group] = c.here()
			c.subroutine(int(group))
		}
		c.program[pc].to = entries[group]
	}
}

// subroutine compiles the copy of a group. As in PCRE2 10.42, the search can backtrack into
// it, unless it is the whole pattern or (*ACCEPT) has ended it.
func (c *compiler) subroutine(group int) {
	height := c.emitSlot(opHeight)
	accepts := c.scoped(c.bodies[group][0], height, height)
	if group != 0 {
		c.emit(instruction{op: opReturn})
	}
	c.land(accepts...)
	c.emit(instruction{op: opCut, slot: height})
	c.emit(instruction{op: opReturn})
}

// scoped compiles a body that (*ACCEPT) ends, and returns the jumps of that verb. For the
// slots, see [scope].
func (c *compiler) scoped(body *node, then, prune int32) (accepts []int32) {
	outer := c.scope
	c.scope = scope{then: then, prune: prune}
	c.compile(body)
	accepts, c.scope = c.scope.accepts, outer
	return accepts
}

// control compiles a node of a stateful pattern. It returns false if the node needs no
// special treatment.
func (c *compiler) control(n *node) bool {
	switch n.kind {
	case kindGroup: // the old capture stays valid until the new one is complete
		capture := instruction{op: opCapture, slot: int32(n.group-1) * 2, min: c.emitSlot(opSave)}
		c.scope.open = append(c.scope.open, capture)
		c.compile(n.subs[0])
		c.scope.open = c.scope.open[:len(c.scope.open)-1]
		c.emit(capture)
	case kindAtomic:
		height := c.emitSlot(opHeight)
		c.compile(n.subs[0])
		c.emit(instruction{op: opCut, slot: height})
	case kindLook:
		c.ifLook(n, &node{kind: kindEmpty}, &node{kind: kindFail}, n.negative)
	case kindIfLook:
		c.ifLook(n.subs[2], n.subs[0], n.subs[1], true)
	case kindIfCaptured, kindIfCalled:
		c.ifGroup(n)
	case kindBackreference:
		ends := make([]int32, 0, len(n.groups))
		for _, group := range n.groups { // the first group that has been captured
			c.emit(instruction{op: opIfCaptured, slot: int32(group-1) * 2, to: c.here() + 2})
			next := c.emit(instruction{op: opJump})
			c.backreference(group, n.fold)
			ends = append(ends, c.emit(instruction{op: opJump}))
			c.land(next)
		}
		c.emit(instruction{op: opFail})
		c.land(ends...)
	case kindCall:
		c.emit(instruction{op: opCall, min: int32(n.group), set: &allBytes})
	case kindKeep:
		c.emit(instruction{op: opSave, slot: int32(c.groups)*2 + slotStart})
	case kindScriptRun:
		start := c.emitSlot(opSave)
		c.compile(n.subs[0])
		c.emit(instruction{op: opScriptRun, slot: start})
	case kindVerb:
		c.verb(n)
	default:
		return false
	}
	return true
}

// ifLook compiles a branch on a look-around. If confined is set, no verb in the
// look-around can fail more than the look-around itself.
func (c *compiler) ifLook(look, yes, no *node, confined bool) {
	if look.negative {
		yes, no = no, yes
	}
	height := c.emitSlot(opHeight)
	split := c.emit(instruction{op: opSplit})
	inner, prune := c.emitSlot(opHeight), c.scope.prune
	if confined {
		prune = inner
	}
	peek := c.here()
	position := c.emitSlot(opPeek)
	c.land(c.scoped(look.subs[0], inner, prune)...)
	if !look.reentrant {
		c.emit(instruction{op: opCut, slot: height})
	}
	c.emit(instruction{op: opRewind, slot: position})
	c.land(peek)
	c.either(yes, no, split)
}

// ifGroup compiles a branch on the state of some groups.
func (c *compiler) ifGroup(n *node) {
	op := opIfCaptured
	if n.kind == kindIfCalled {
		op = opIfCalled
	}
	tests := make([]int32, len(n.groups))
	for i, group := range n.groups {
		tests[i] = c.emit(instruction{op: op, slot: int32(group-1) * 2, min: int32(group)})
	}
	c.either(n.subs[1], n.subs[0], tests...)
}

// either compiles two branches. The first is the default; the jumps lead to the second.
func (c *compiler) either(first, second *node, jumps ...int32) {
	c.compile(first)
	end := c.emit(instruction{op: opJump})
	c.land(jumps...)
	c.compile(second)
	c.land(end)
}

func (c *compiler) verb(n *node) {
	switch n.verb {
	case accept:
		for _, capture := range c.scope.open {
			c.emit(capture)
		}
		c.scope.accepts = append(c.scope.accepts, c.emit(instruction{op: opJump}))
	case then:
		c.emit(instruction{op: opVerb, verb: then, slot: c.scope.then})
	default:
		c.emit(instruction{op: opVerb, verb: n.verb, slot: c.scope.prune, text: n.name})
	}
}
