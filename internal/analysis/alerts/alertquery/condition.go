package alertquery

import (
	"math"
	"net/netip"
	"strconv"
	"strings"

	"testudo/internal/installation/agent"
	"testudo/internal/platform/lazyregexp"
)

const numberPattern = `(-?\d{1,300}(?:\.\d+)?)`

var (
	boundForm   = lazyregexp.New(`^([<>]=?)` + numberPattern + `$`)
	rangeForm   = lazyregexp.New(`^` + numberPattern + `\.\.` + numberPattern + `$`)
	networkForm = lazyregexp.New(`^(\d+(\.\d+){3}|[\da-fA-F]*:[\da-fA-F]*:[\da-fA-F:.]*)/\d+$`)
	badRange    = lazyregexp.New(`^([<>\[{]|[\d-]+\.\.|\.\.\d)`)
)

// condition consumes a value, and returns the condition that the field has it.
func (p *parser) condition(field name) *Expr {
	isExact := field.text != "" && strings.HasPrefix(p.text[p.at:], "=")
	if isExact {
		p.at++
	}
	v := p.value()
	text := strings.Join(v.parts, "*")
	p.conditions++
	if p.conditions > maxConditions {
		return p.fail(v.start, v.end, "A query may have at most %d conditions.", maxConditions)
	}
	e := Expr{Op: Pattern, Parts: v.parts}
	switch isPlain := !v.isQuoted && len(v.parts) == 1; {
	case text == "" && (!v.isQuoted || field.text == ""):
		return p.fail(v.start, v.end, "A value is missing here.")
	case !v.isQuoted && strings.HasPrefix(text, "'"):
		return p.fail(v.start, v.start+1, `Write "double quotes".`)
	case !v.isQuoted && field.text != "" && strings.Contains(text, ",") && (field.paths == nil || !IsText(field.paths[0])):
		return p.fail(v.start, v.end, "Write several values as (a or b).%s", useQuotes)
	case field.text == groupAlias || field.text == nodeAlias:
		if len(v.parts) > 1 || text == "" {
			return p.fail(v.start, v.end, "Write the whole name of a %s.", field.text)
		}
		return &Expr{Op: map[string]Op{groupAlias: InGroup, nodeAlias: OnNode}[field.text], Parts: v.parts}
	case isExact:
		e = Expr{Op: Exact, Parts: []string{text}}
	case isPlain && networkForm.MatchString(text):
		prefix, err := netip.ParsePrefix(text)
		if err != nil {
			return p.fail(v.start, v.end, "This isn't a network such as 10.0.0.0/8 or 2001:db8::/32.%s", useQuotes)
		}
		e = Expr{Op: Network, Prefix: prefix.Masked()}
	case field.text != "" && badRange.MatchString(p.text[v.start:v.end]) || field.text != "" && isPlain && rangeForm.MatchString(text):
		e = p.numberRange(field, v)
	}
	if field.text == "" {
		field.paths = []string{""}
	}
	_, idErr := agent.ParseID(text)
	isNumeric := idErr == nil || e.Op == Range
	namesAgent := field.text == agentAlias || field.text == Host
	switch {
	case namesAgent && isNumeric:
		field.paths = []string{AgentID} // an agent chooses its name, so it must not pose as another's ID
	case field.text == Host:
		return p.hostCondition(e, v)
	case field.text == addressAlias:
		field.paths = SourceFields
	case field.text == IP:
		return p.addressCondition(e, addressFields, v)
	case field.text == targetAlias:
		return p.addressCondition(e, destinationFields, v)
	}
	e.IsOfUser = field.text == User
	if e.IsOfUser && e.Op == Pattern {
		if account := accountCondition(e.Parts); account != nil {
			return account
		}
	}
	alternatives := make([]*Expr, len(field.paths), len(field.paths)+1)
	for i, path := range field.paths {
		alternatives[i] = p.forField(e, path, v)
	}
	if field.text == countryAlias && e.Op == Pattern && len(e.Parts) == 1 && len(text) != 2 {
		p.fail(v.start, v.end, "Write the country's two-letter code, as in country:DE.")
	}
	if field.text == mitreAlias && e.Op == Pattern && len(e.Parts) == 1 { // a technique includes its sub-techniques
		e.Parts = []string{text + ".", ""}
		alternatives = append(alternatives, p.forField(e, field.paths[0], v))
	}
	return combine(Or, alternatives)
}

// addressCondition applies e to several fields. A whole address becomes a network of one address,
// which matches it in any spelling.
func (p *parser) addressCondition(e Expr, paths []string, v value) *Expr {
	if e.Op == Pattern && len(e.Parts) == 1 {
		address, ok := ParseAddress(e.Parts[0])
		if !ok {
			return p.fail(v.start, v.end, "Write a whole address, a network such as 10.0.0.0/8, or a pattern such as 10.1.*.")
		}
		e = Expr{Op: Network, Prefix: netip.PrefixFrom(address, address.BitLen())}
	}
	alternatives := make([]*Expr, len(paths))
	for i, path := range paths {
		alternatives[i] = p.forField(e, path, v)
	}
	return combine(Or, alternatives)
}

// hostCondition applies e to the fields of Host. A name without dots also finds the host with a domain.
func (p *parser) hostCondition(e Expr, v value) *Expr {
	forms := []Expr{e}
	if e.Op == Pattern && len(e.Parts) == 1 && !strings.Contains(e.Parts[0], ".") {
		forms = append(forms, Expr{Op: Pattern, Parts: []string{e.Parts[0] + ".", ""}})
	}
	alternatives := make([]*Expr, 0, (1+len(hostFields))*len(forms))
	for _, form := range forms {
		alternatives = append(alternatives, p.forField(form, AgentName, v))
		for _, path := range hostFields {
			alternatives = append(alternatives, p.forField(form, path, v))
		}
	}
	return combine(Or, alternatives)
}

func (p *parser) numberRange(field name, v value) Expr {
	e, text := Expr{Op: Range, Min: math.Inf(-1), Max: math.Inf(1)}, p.text[v.start:v.end]
	number := func(digits string) float64 { n, _ := strconv.ParseFloat(digits, 64); return n } // the patterns admit only numbers
	bound, both := boundForm.FindStringSubmatch(text), rangeForm.FindStringSubmatch(text)
	switch {
	case field.text == "timestamp":
		p.fail(v.start, v.end, "Choose the period beside the query, with since and until.")
	case both != nil:
		if e.Min, e.Max = number(both[1]), number(both[2]); e.Min > e.Max {
			p.fail(v.start, v.end, "Write the lower number first.")
		}
	case bound == nil:
		p.fail(v.start, v.end, "Write a range with numbers, such as 7..11, >=7 or <12.%s", useQuotes)
	case bound[1] == ">=":
		e.Min = number(bound[2])
	case bound[1] == ">":
		e.Min = math.Nextafter(number(bound[2]), e.Max)
	case bound[1] == "<=":
		e.Max = number(bound[2])
	default:
		e.Max = math.Nextafter(number(bound[2]), e.Min)
	}
	return e
}

// forField returns a copy of e for the field with this path.
func (p *parser) forField(e Expr, path string, v value) *Expr {
	e.Field = path
	if e.Op != Pattern && e.Op != Exact {
		return &e
	}
	if len(e.Parts) == 1 && (path == AgentID || path == RuleID || path == RuleLevel) {
		n, err := agent.ParseID(e.Parts[0])
		if err != nil {
			return p.fail(v.start, v.end, "%s is a whole number.", path)
		}
		e.Parts = []string{strconv.Itoa(int(n))}
		if path == AgentID {
			e.Parts[0] = n.String()
		}
	}
	if e.Op == Exact {
		return &e
	}
	e.Parts = normaliseAll(e.Parts)
	if IsText(path) && !e.IsEmptyText() {
		e.Op = Words
	}
	return &e
}

func normaliseAll(parts []string) []string {
	normalised := make([]string, len(parts))
	for i, part := range parts {
		normalised[i] = string(Normalise(nil, []byte(part)))
	}
	return normalised
}

// IsEmptyText reports whether e asks for a value without any text.
func (e *Expr) IsEmptyText() bool { return len(e.Parts) == 1 && e.Parts[0] == "" }

// IsAnyValue reports whether e only asks that its field exists, as in data.url:*. Such a field
// may also be an object that holds a value.
func (e *Expr) IsAnyValue() bool {
	return (e.Op == Words || e.Op == Pattern) && len(e.Parts) > 1 && strings.Join(e.Parts, "") == ""
}
