package pcre

import "slices"

// wideTrie is the number of branches in one place from which the DFA gets a program of its
// own. It doesn't care which alternative wins, so it can share more, as in .*one|.*two.
const wideTrie = 32

// branches compiles count alternatives, each with a call of compile.
func (c *compiler) branches(count int, compile func(i int)) {
	ends := make([]int32, 0, count-1)
	for i := range count - 1 {
		split := c.emit(instruction{op: opSplit})
		compile(i)
		ends = append(ends, c.emit(instruction{op: opJump}))
		c.land(split)
	}
	compile(count - 1)
	c.land(ends...)
}

// choice compiles alternatives. Those that start alike share their start, so a list of
// words becomes a trie, and its cost doesn't depend on the number of words.
func (c *compiler) choice(subs []*node) {
	if c.hasVerbs { // (*THEN) needs the alternatives as they are written
		outer := c.scope.then
		c.branches(len(subs), func(i int) {
			c.scope.then = c.emitSlot(opHeight)
			c.compile(subs[i])
		})
		c.scope.then = outer
		return
	}
	alternatives := make([][]*node, len(subs))
	for i, sub := range subs {
		alternatives[i] = sub.appendItems(make([]*node, 0, len(sub.subs)))
		c.visits += len(alternatives[i]) / 4
	}
	c.trie(alternatives)
}

// appendItems appends the nodes that n consists of, without the sequences around them.
func (n *node) appendItems(items []*node) []*node {
	if n.kind != kindSequence && n.kind != kindEmpty {
		return append(items, n)
	}
	for _, sub := range n.subs {
		items = sub.appendItems(items)
	}
	return items
}

// trie compiles the items that all alternatives start with, and then branches.
func (c *compiler) trie(alternatives [][]*node) {
	first := alternatives[0]
	shared := len(first)
	for _, other := range alternatives[1:] {
		n := 0
		for n < min(shared, len(other)) && c.isSameStep(first[n], other[n]) {
			n++
		}
		shared = n
	}
	c.sequence(first[:shared])
	if len(alternatives) == 1 {
		return
	}
	var forks []fork
	for _, items := range alternatives {
		forks = c.addToFork(forks, items[shared:])
	}
	c.widest = max(c.widest, len(forks))
	c.branches(len(forks), func(i int) { c.trie(forks[i].alternatives) })
}

// fork is a list of alternatives with the same first item.
type fork struct {
	alternatives [][]*node
	starts       set // the bytes at which they can match
}

// maxForksPassed bounds the work of addToFork.
const maxForksPassed = 256

// addToFork adds an alternative to the fork with the same first item, or to a new one. An
// earlier alternative wins over a later one, so it only passes forks that can't match at
// the same byte.
func (c *compiler) addToFork(forks []fork, items []*node) []fork {
	starts := allBytes
	if len(items) > 0 && (items[0].kind == kindChar || items[0].kind == kindSet) {
		starts = items[0].characters().set
	}
	for i := len(forks) - 1; i >= max(len(forks)-maxForksPassed, 0) && len(items) > 0; i-- {
		f := &forks[i]
		if other := f.alternatives[0]; len(other) > 0 && c.isSameStep(other[0], items[0]) {
			f.alternatives = append(f.alternatives, items)
			return forks
		}
		if !c.unordered && f.starts.overlaps(starts) {
			break
		}
	}
	return append(forks, fork{[][]*node{items}, starts})
}

// isSameStep reports whether alternatives can share two nodes: they must be equal and,
// unless the order of matches is free, match in only one way.
func (c *compiler) isSameStep(a, b *node) bool {
	switch a.kind {
	case kindChar:
		return a == b
	case kindSet:
		return b.kind == kindSet && a.set == b.set && slices.Equal(a.wide, b.wide)
	case kindAssertion:
		return b.kind == kindAssertion && a.assertion == b.assertion
	case kindBack:
		return b.kind == kindBack && a.min == b.min
	case kindRepeat:
		if !c.unordered || b.kind != kindRepeat || a.min != b.min || a.max != b.max || a.greed != b.greed {
			return false
		}
		a, b = a.subs[0].characters(), b.subs[0].characters()
		return a != nil && b != nil && c.isSameStep(a, b)
	}
	return false
}
