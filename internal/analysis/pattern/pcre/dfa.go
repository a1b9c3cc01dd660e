package pcre

import (
	"encoding/binary"
	"sync"
	"sync/atomic"
)

// dfa is a lazy deterministic automaton: it computes a transition (nfa.go) when a text
// first needs it, and from then on spends one table look-up on each byte. It tells whether
// a text can match, and roughly where. All goroutines share its table, and read it without
// a lock.
type dfa struct {
	program  []instruction
	anchored bool
	asserts  bool       // the program has assertions, so contexts matter
	class    [256]uint8 // bytes that the program doesn't tell apart share a column of the table
	symbols  []int      // a symbol for each column; the last two are finalLineFeed and endOfText
	width    state      // number of columns
	limit    int        // maximum size of a cache, in bytes
	cache    atomic.Pointer[cache]

	alphabet set // the bytes that the program can consume
	run      int // see measureRun
}

// state is the index of a state's row in the table.
type state = uint32

// The first rows of the table. The first three are final: no symbol leads out of them.
const (
	rowUnknown = iota // the transition hasn't been computed
	rowMatched
	rowDead // an anchored pattern has failed
	rowIdle // one row for each context: no match is under way
	rowBusy = rowIdle + uint32(contexts)
)

// Limits of a cache. A search that finds the cache full is left to backtracking. Once
// searches have left retryFactor times the cache's size in text, the cache starts anew.
const (
	baseCache    = 512 << 10
	cachePerByte = 64 // for each byte of the pattern, because long word lists have many states
	maxCache     = 16 << 20
	retryFactor  = 16

	stateOverhead = 64 // bytes for a state in cache.keys and cache.states
)

// cache holds the states that a dfa has computed.
type cache struct {
	table  atomic.Pointer[[]atomic.Uint32] // replaced by a longer copy when it is full
	missed atomic.Int64                    // bytes of text that were left to backtracking

	mu     sync.Mutex // guards the rest, and writing to the table
	keys   []string   // for each row: the state's context, and then its threads
	states map[string]state
	bytes  int
	nfa    nfa
}

// newDFA returns the DFA for the program of a pattern that is size bytes long.
func newDFA(program []instruction, anchored bool, size int) *dfa {
	d := &dfa{program: program, anchored: anchored, limit: min(baseCache+cachePerByte*size, maxCache)}
	sets := map[set]bool{}
	for i := range d.program {
		switch in := &d.program[i]; {
		case in.op == opAssert:
			d.asserts = true
		case in.op == opText || in.op == opFoldedText:
			for _, c := range []byte(in.text) {
				sets[singleton(c, in.op == opFoldedText)] = true
			}
		case in.wide != nil:
			sets[*in.set], sets[continuationBytes] = true, true
		case in.set != nil:
			sets[*in.set] = true
		}
	}
	for s := range sets {
		d.splitClasses(&s)
		d.alphabet.addAll(s)
	}
	d.splitClasses(new(singleton('\n', false)))
	if d.asserts {
		d.splitClasses(&wordSet)
	}
	d.symbols = append(d.symbols, finalLineFeed, endOfText)
	d.width = state(len(d.symbols))
	d.run = d.measureRun()
	d.cache.Store(d.newCache())
	return d
}

// splitClasses separates the bytes in s from the others.
func (d *dfa) splitClasses(s *set) {
	var renumbered [2 * 256]int // 1 + the new class, by old class and membership
	d.symbols = d.symbols[:0]
	for c := range 256 {
		key := 2 * int(d.class[c])
		if s.has(byte(c)) {
			key++
		}
		if renumbered[key] == 0 {
			d.symbols = append(d.symbols, c)
			renumbered[key] = len(d.symbols)
		}
		d.class[c] = uint8(renumbered[key] - 1)
	}
}

func (d *dfa) newCache() *cache {
	c := &cache{keys: make([]string, rowIdle), states: make(map[string]state)}
	c.nfa = nfa{program: d.program, visited: make([]uint32, len(d.program))}
	table := make([]atomic.Uint32, 2*rowBusy*d.width)
	for i := range rowIdle * d.width {
		table[i].Store(i - i%d.width)
	}
	c.table.Store(&table)
	for before := range contexts {
		d.stateOf(c, []byte{byte(before)})
	}
	return c
}

// stateOf returns the state with this key, and adds it if it is new. It returns rowUnknown
// if the cache is full.
func (d *dfa) stateOf(c *cache, key []byte) state {
	if s, known := c.states[string(key)]; known {
		return s
	}
	if c.bytes > d.limit {
		return rowUnknown
	}
	s := state(len(c.keys)) * d.width
	if table := *c.table.Load(); int(s) == len(table) {
		longer := make([]atomic.Uint32, 2*len(table))
		for i := range table {
			longer[i].Store(table[i].Load())
		}
		c.table.Store(&longer)
		c.bytes += 4 * len(table)
	}
	c.keys = append(c.keys, string(key))
	c.states[c.keys[len(c.keys)-1]] = s
	c.bytes += len(key) + stateOverhead
	return s
}

// step returns the state that follows s in a column, and computes it if necessary. It
// returns rowUnknown if the cache is full.
func (d *dfa) step(c *cache, s, column state) state {
	if next := (*c.table.Load())[s+column].Load(); next != rowUnknown || s == rowUnknown {
		return next
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	key := []byte(c.keys[s/d.width])
	before, symbol := context(key[0]), d.symbols[column]
	threads := make([]thread, 0, len(key)/8+1)
	for rest := key[1:]; len(rest) > 0; rest = rest[8:] {
		threads = append(threads, thread{int32(binary.LittleEndian.Uint32(rest)), int32(binary.LittleEndian.Uint32(rest[4:]))})
	}
	if !d.anchored || before == afterNothing {
		threads = append(threads, thread{}) // a match can start here
	}
	threads, matched := c.nfa.advance(threads, before, symbol)
	var next state
	switch {
	case matched:
		next = rowMatched * d.width
	case symbol == endOfText, d.anchored && len(threads) == 0:
		next = rowDead * d.width
	default:
		key = append(key[:0], byte(d.contextAfter(symbolByte(symbol))))
		for _, t := range threads {
			key = binary.LittleEndian.AppendUint64(key, uint64(t.pc)|uint64(t.count)<<32)
		}
		next = d.stateOf(c, key)
	}
	(*c.table.Load())[s+column].Store(next)
	return next
}

func (d *dfa) contextAfter(c byte) context {
	if !d.asserts {
		return afterOther
	}
	return contextAfter(c)
}

// idleAt returns the state in which a search starts at a position.
func (d *dfa) idleAt(text string, pos int) state {
	before := afterNothing
	if pos > 0 {
		before = d.contextAfter(text[pos-1])
	}
	return (rowIdle + state(before)) * d.width
}
