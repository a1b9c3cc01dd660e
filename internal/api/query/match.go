package query

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"

	"testudo/internal/platform/dotted"
)

// matcher compiles a query to a predicate for items in memory. As in Wazuh, parentheses
// have no effect on such items: "," always separates alternatives, and ";" joins
// clauses that must all be true.
func matcher(text string) (func(item any) bool, error) {
	n, err := Parse(text)
	if err != nil {
		return nil, err
	}
	alternatives := flatten(n)
	return func(item any) bool {
		return slices.ContainsFunc(alternatives, func(row []*Clause) bool {
			return !slices.ContainsFunc(row, func(c *Clause) bool { return !matches(item, c.Field, c) })
		})
	}, nil
}

// flatten returns the alternatives ("or" branches) of a query as if it had no
// parentheses. Each alternative is a list of clauses that must all be true.
func flatten(n Node) (alternatives [][]*Clause) {
	if n.Clause != nil {
		return [][]*Clause{{n.Clause}}
	}
	for _, p := range n.Parts {
		inner := flatten(p)
		if n.Or || len(alternatives) == 0 {
			alternatives = append(alternatives, inner...)
			continue
		}
		last := len(alternatives) - 1
		alternatives[last] = append(alternatives[last], inner[0]...)
		alternatives = append(alternatives, inner[1:]...)
	}
	return alternatives
}

// matches reports whether the value at the dotted path in v satisfies c. For a list,
// one matching element is enough, even with "!=".
func matches(v any, path string, c *Clause) bool {
	switch v := v.(type) {
	case []any:
		return slices.ContainsFunc(v, func(inner any) bool { return matches(inner, path, c) })
	case map[string]any:
		if path == "" { // on an object, "~" tests whether it has a member of that name
			_, has := v[c.Value]
			return has && c.Op == Contains
		}
		if inner, ok := v[path]; ok {
			return matches(inner, "", c)
		}
		first, rest, _ := strings.Cut(path, ".")
		inner, ok := v[first]
		return ok && matches(inner, rest, c)
	case nil:
		return false
	}
	return path == "" && holds(v, c)
}

// holds reports whether a scalar value satisfies c. It compares numbers, versions and
// dates by value, and everything else as text.
func holds(v any, c *Clause) bool {
	text := leafText(v)
	if c.Op == Contains {
		return strings.Contains(text, c.Value)
	}
	if _, ok := v.(json.Number); ok {
		own, _ := parseNumber(text)
		wanted, ok := parseNumber(c.Value)
		return ok && c.Op.accepts(own.compare(wanted))
	}
	if c.Op == Less || c.Op == Greater {
		own, isNumber := dotted.Parse(text)
		if wanted, ok := dotted.Parse(c.Value); ok && isNumber {
			return c.Op.accepts(own.Compare(wanted))
		}
	}
	if wanted, ok := date(c.Value); ok {
		if own, ok := date(text); ok {
			return c.Op.accepts(own.Compare(wanted))
		}
	}
	return c.Op.accepts(cmp.Compare(text, c.Value))
}

// accepts reports whether the result c of a three-way comparison satisfies the
// operator.
func (o Op) accepts(c int) bool {
	switch o {
	case Equal:
		return c == 0
	case Unequal:
		return c != 0
	case Less:
		return c < 0
	default:
		return c > 0
	}
}
