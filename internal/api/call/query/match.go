package query

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"

	"testudo/internal/installation/errcode"
	"testudo/internal/platform/dotted"
)

// matcher compiles a query to a predicate for items in memory. As in Wazuh, parentheses
// have no effect on such items: "," always separates alternatives, and ";" joins
// clauses that must all be true.
func matcher(text string) (func(item any) bool, error) {
	if len(text) > maxQuery || strings.Count(text, ",")+strings.Count(text, ";") >= maxClauses {
		return nil, errcode.New(errcode.BadQuery, clip(text))
	}
	var alternatives [][]*Clause
	for alternative := range strings.SplitSeq(text, ",") {
		var row []*Clause
		for clause := range strings.SplitSeq(alternative, ";") {
			c, err := parseBareClause(clause)
			if err != nil {
				return nil, err
			}
			row = append(row, c)
		}
		alternatives = append(alternatives, row)
	}
	return func(item any) bool {
		return slices.ContainsFunc(alternatives, func(row []*Clause) bool {
			return !slices.ContainsFunc(row, func(c *Clause) bool { return !matches(item, c) })
		})
	}, nil
}

// parseBareClause parses a single clause, ignoring any enclosing parentheses. text must not
// contain separators.
func parseBareClause(text string) (*Clause, error) {
	bare := strings.TrimLeft(text, "(")
	for extra := strings.Count(bare, ")") - strings.Count(bare, "("); extra > 0; extra-- {
		bare = strings.TrimSuffix(bare, ")")
	}
	n, err := Parse(bare)
	if err == nil && n.Clause.Value[0] == '$' {
		err = errcode.New(errcode.BadQuery, clip(text))
	}
	return n.Clause, err
}

// matches reports whether an item satisfies c. If the item has only the first part of a
// dotted field name, that member is compared as a whole.
func matches(item any, c *Clause) bool {
	match, found := matchesAt(item, c.Field, c)
	if first, _, nested := strings.Cut(c.Field, "."); nested && !found {
		match, _ = matchesAt(item, first, c)
	}
	return match
}

// matchesAt reports whether the value at the dotted path in v satisfies c, and whether v
// has that path. For a list, one matching element is enough, even with "!=".
func matchesAt(v any, path string, c *Clause) (match, found bool) {
	switch v := v.(type) {
	case []any:
		found = path == ""
		for _, inner := range v {
			match, has := matchesAt(inner, path, c)
			if match {
				return true, true
			}
			found = found || has
		}
		return false, found
	case map[string]any:
		if path == "" { // for an object, "=" never matches, "!=" always does, and "~" looks for a member name
			_, has := v[c.Value]
			return has && c.Op == Contains || c.Op == Unequal, true
		}
		if inner, ok := v[path]; ok {
			return matchesAt(inner, "", c)
		}
		first, rest, _ := strings.Cut(path, ".")
		if inner, ok := v[first]; ok {
			return matchesAt(inner, rest, c)
		}
		return false, false
	case bool: // as in Wazuh, "=" never matches
		return path == "" && c.Op != Equal && holds(v, c), path == ""
	case nil:
		return false, path == ""
	}
	return path == "" && holds(v, c), path == ""
}

// holds reports whether a scalar value satisfies c. It compares numbers, dates and
// the field "version" by value, and everything else as text.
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
	if (c.Op == Less || c.Op == Greater) && (c.Field == "version" || !strings.Contains(text+c.Value, ".")) {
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
