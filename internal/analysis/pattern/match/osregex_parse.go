package match

import (
	"errors"
	"fmt"
	"strings"
	"sync"

	"testudo/internal/platform/fold"
)

// Errors of OS_Regex patterns.
var (
	errNesting   = errors.New("groups can't be nested")
	errUnopened  = errors.New("a ) has no ( before it; write \\) for the character")
	errUnclosed  = errors.New("a ( is never closed; write \\( for the character")
	errGroupBar  = errors.New("a | isn't allowed inside a group; write \\| for the character")
	errBackslash = errors.New("a backslash at the end escapes nothing")
)

// itemKind is the type of an item.
type itemKind uint8

const (
	letterItem itemKind = iota // matches one literal character, ignoring case
	classItem                  // matches one character of a class
	plusItem                   // repeats the preceding class one or more times
	starItem                   // repeats the preceding class zero or more times
	markItem                   // an opening or closing parenthesis
)

// item is one element of an OS_Regex alternative.
type item struct {
	kind   itemKind
	letter byte  // for a letterItem, its character in lower case; for a markItem, '('
	class  class // the character class, if kind is classItem
}

func (i item) isQuantifier() bool { return i.kind == plusItem || i.kind == starItem }

// accepts reports whether a letterItem or a classItem matches c.
func (i item) accepts(c byte) bool {
	if i.kind == classItem {
		return i.class.accepts(c)
	}
	return letterOf(i.letter).is(c)
}

// alternative is one of the |-separated parts of a pattern.
type alternative struct {
	items      []item
	start, end bool // anchored by ^ and by $
	marks      int  // number of markItems

	prefix string      // fixed text that every match starts with; "" if none
	needle fold.Needle // a substring of every match (prefix, if set); "" if none is known

	// The first run compiles the steps. They take ten times the memory of the items, and most patterns
	// of a ruleset never run, because no event has their fixed text.
	compiled sync.Once
	steps    []step
}

// parseOSRegex parses a pattern into its alternatives.
func parseOSRegex(pattern string) ([]alternative, error) {
	var all []alternative
	for more := true; more; {
		all = append(all, alternative{})
		a := &all[len(all)-1]
		pattern, a.start = strings.CutPrefix(pattern, "^")
		open := false
		i := 0
		for ; i < len(pattern); i++ {
			c := pattern[i]
			if c == '|' {
				break
			}
			var next item
			switch {
			case c == '\\':
				i++
				if i == len(pattern) {
					return nil, errBackslash
				}
				var err error
				if next, err = escaped(pattern[i]); err != nil {
					return nil, err
				}
			case c == '(' && open:
				return nil, errNesting
			case c == ')' && !open:
				return nil, errUnopened
			case c == '(' || c == ')':
				next = item{kind: markItem, letter: '('}
				open = !open
				a.marks++
			case c == '$' && (i+1 == len(pattern) || pattern[i+1] == '|'):
				a.end = true
				continue
			case (c == '+' || c == '*') && len(a.items) > 0 && a.items[len(a.items)-1].kind == classItem:
				next = item{kind: plusItem}
				if c == '*' {
					next.kind = starItem
				}
			default:
				next = item{letter: fold.Lower[c]}
			}
			a.items = append(a.items, next)
		}
		if open && i < len(pattern) {
			return nil, errGroupBar
		}
		if open {
			return nil, errUnclosed
		}
		more = i < len(pattern)
		if more {
			pattern = pattern[i+1:]
		}
	}
	return all, nil
}

// escaped returns the item for the escape sequence \c.
func escaped(c byte) (item, error) {
	if class, ok := classes[c]; ok {
		return item{kind: classItem, class: class}, nil
	}
	return item{}, fmt.Errorf("\\%c isn't a character class; the classes are \\d \\w \\s \\t \\p \\. and \\D \\W \\S", c)
}
