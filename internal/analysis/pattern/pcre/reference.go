package pcre

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"
)

// deferred is work that has to wait until all groups are known.
type deferred struct {
	at     int // position in the pattern, for an error
	finish func() error
}

// resolve does the deferred work.
func (p *parser) resolve() error {
	for _, d := range slices.Concat(p.deferred[:]...) {
		if err := d.finish(); err != nil {
			p.at = d.at
			return err
		}
	}
	return nil
}

// refer calls found with the groups that target names, once all groups are known. The
// target is a name, a number, or a relative number with a sign. Numbers below lowest are
// refused.
func (p *parser) refer(target string, lowest int, found func(groups []int)) {
	group, err := strconv.Atoi(target)
	switch {
	case err != nil, group == 0 && !digitSet.has(target[0]):
		group = -1
	case target[0] == '+':
		group += p.groups
	case target[0] == '-':
		group, lowest = group+p.groups+1, 1
	}
	if p.open[group] || slices.ContainsFunc(p.names[target], func(g int) bool { return p.open[g] }) {
		p.stateful = true
	}
	p.deferred[0] = append(p.deferred[0], deferred{p.at, func() error {
		switch {
		case p.names[target] != nil:
			found(p.names[target])
		case err != nil:
			return fmt.Errorf("there is no group %.40q", target)
		case group < lowest || group > p.groups:
			return fmt.Errorf("there is no group %s", target)
		default:
			found([]int{group})
		}
		return nil
	}})
}

// isAtNumber reports whether a number follows, with or without a sign.
func (p *parser) isAtNumber() bool {
	rest := p.pattern[p.at:]
	if c := p.next(); c == '+' || c == '-' {
		rest = rest[1:]
	}
	return rest != "" && digitSet.has(rest[0])
}

// readNumber consumes the number that isAtNumber has found.
func (p *parser) readNumber() string {
	start := p.at
	for p.at++; digitSet.has(p.next()); {
		p.at++
	}
	return p.pattern[start:p.at]
}

// escapedReference parses \1, \g or \k, starting after the backslash. It returns nil if
// digits are an octal character code instead.
func (p *parser) escapedReference() (*node, error) {
	start := p.at
	switch {
	case p.accept("g{"), p.accept("k{"):
		return p.backreferenceUntil('}')
	case p.accept("k<"):
		return p.backreferenceUntil('>')
	case p.accept("k'"):
		return p.backreferenceUntil('\'')
	case p.accept("g<"):
		return p.callUntil('>')
	case p.accept("g'"):
		return p.callUntil('\'')
	case p.accept("g") && p.isAtNumber():
		return p.backreference(p.readNumber()), nil
	case !digitSet.has(p.pattern[start]):
		return nil, fmt.Errorf(`\%c needs a group, as in \g{1} or \k<name>; write \\ for a backslash`, p.pattern[start])
	}
	target := p.readNumber()
	if n, _ := number(target); n > 9 && n > p.groups && target[0] < '8' {
		p.at = start
		return nil, nil
	}
	return p.backreference(target), nil
}

// target reads the name or number of a group, up to the byte "end".
func (p *parser) target(end byte) (string, error) {
	target, closed := p.until(end)
	if !closed {
		return "", fmt.Errorf("the reference to a group lacks its closing %c", end)
	}
	return target, nil
}

func (p *parser) backreferenceUntil(end byte) (*node, error) {
	target, err := p.target(end)
	return p.backreference(target), err
}

func (p *parser) callUntil(end byte) (*node, error) {
	target, err := p.target(end)
	return p.call(target), err
}

// backreference returns a back-reference. If several groups have the name, it refers to
// the first of them that has been captured.
func (p *parser) backreference(target string) *node {
	n := &node{kind: kindBackreference, fold: p.flags.ignoreCase}
	p.refer(target, 1, func(groups []int) {
		n.group, n.groups = groups[0], groups
		p.stateful = p.stateful || len(groups) > 1
	})
	return n
}

// call returns a call of a group as a subroutine.
func (p *parser) call(target string) *node {
	n := &node{kind: kindCall}
	p.stateful = true
	p.refer(target, 0, func(groups []int) { n.group = groups[0] })
	return n
}

// groupCondition makes n test a condition such as 1, <name>, R or R&name.
func (p *parser) groupCondition(n *node, condition string) {
	store := func(groups []int) { n.groups = groups }
	n.kind = kindIfCalled
	rest, recursive := strings.CutPrefix(condition, "R")
	switch _, numbered := number("0" + rest); {
	case recursive && numbered:
		p.refer("0"+rest, 0, func(groups []int) {
			n.groups = groups
			if p.names[condition] != nil { // a group may be named R
				n.kind, n.groups = kindIfCaptured, p.names[condition]
			}
		})
	case recursive && rest[0] == '&':
		p.refer(rest[1:], 1, store)
	default:
		n.kind = kindIfCaptured
		p.refer(strings.Trim(condition, "<>'"), 1, store)
	}
}

// lookBehind converts the alternatives of a look-behind assertion, so that each first
// moves back in the text by its own length and then matches forwards.
func (p *parser) lookBehind(alternatives []*node) {
	for i, a := range alternatives {
		back := &node{kind: kindBack}
		alternatives[i] = sequence(back, a)
		p.deferred[1] = append(p.deferred[1], deferred{p.at, func() error {
			if back.min = p.length(a); back.min < 0 {
				return errors.New("a look-behind must match texts of a fixed length")
			}
			return nil
		}})
	}
}

// maxLength is the highest number of characters that parser.length counts.
const maxLength = 1 << 24

// length returns the number of characters that n matches, or -1 if that isn't fixed.
func (p *parser) length(n *node) (length int) {
	switch n.kind {
	case kindChar:
		if !p.utf || utf8.RuneStart(n.char) {
			return 1
		}
	case kindSet:
		return 1
	case kindSequence:
		for _, sub := range n.subs {
			if sub.kind == kindFail || sub.kind == kindVerb && sub.verb == accept {
				break
			}
			more := p.length(sub)
			if length += more; more < 0 || length > maxLength {
				return -1
			}
		}
	case kindChoice:
		return p.commonLength(n.subs)
	case kindIfCaptured, kindIfCalled, kindIfLook:
		if no := n.subs[1]; no.kind == kindSequence && no.subs == nil {
			return p.length(n.subs[0]) // as in PCRE2, a missing branch doesn't count
		}
		return p.commonLength(n.subs[:2])
	case kindRepeat:
		if length = p.length(n.subs[0]); length < 0 || length > 0 && n.min != n.max || length > maxLength/max(n.min, 1) {
			return -1
		}
		return length * n.min
	case kindGroup, kindAtomic, kindScriptRun:
		return p.length(n.subs[0])
	case kindBackreference, kindCall:
		body := p.bodies[n.group][0]
		if _, known := p.lengths[body]; !known {
			p.lengths[body] = -1 // in case the group refers to itself
			p.lengths[body] = p.length(body)
		}
		return p.lengths[body]
	case kindGrapheme:
		return -1
	}
	return length
}

// commonLength returns the length that all nodes have, or -1.
func (p *parser) commonLength(nodes []*node) int {
	length := p.length(nodes[0])
	if slices.ContainsFunc(nodes[1:], func(n *node) bool { return p.length(n) != length }) {
		return -1
	}
	return length
}
