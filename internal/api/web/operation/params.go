package operation

import (
	"cmp"
	"encoding/hex"
	"encoding/json"
	"math"
	"slices"
	"sort"
	"strconv"
	"strings"
	"unicode/utf8"

	"testudo/internal/api/contract"
	"testudo/internal/platform/dotted"
	"testudo/internal/platform/jsontext"
)

// params holds the values of an operation's parameters as JSON, defaults included.
type params map[string]json.RawMessage

// text returns the value of a string parameter, or "" if it is absent.
func (p params) text(name string) string { return unquote(p[name]) }

// flag reports whether a boolean parameter is true.
func (p params) flag(name string) bool { return string(p[name]) == "true" }

// anyCase lists the query parameters whose values are case-insensitive. Their values are
// converted to lower case.
var anyCase = []string{"component", "configuration", "hash", "requirement", "status", "type", "section", "tag", "level", "resource"}

// params checks and converts the parameters of a request: first the query, then the path.
func (c checker) params(op *contract.Operation, in Input) (params, error) {
	given, err := parseQuery(in.RawQuery)
	if err != nil {
		return nil, err
	}
	if err := checkNames(op, given); err != nil {
		return nil, err
	}
	values := make(params)
	for _, place := range []contract.Location{contract.InQuery, contract.InPath} {
		for i := range op.Params {
			p := &op.Params[i]
			if p.In != place {
				continue
			}
			texts := given[p.Name]
			if text := in.Path[p.Name]; place == contract.InPath && text != "" {
				texts = []string{text}
			}
			if len(texts) > 1 && p.Type != contract.Array && op.Tag == "Alerts" { // in Wazuh's operations, the last value counts
				return nil, invalid("The parameter '%s' takes one value, but is given %d times", p.Name, len(texts))
			}
			v, err := c.param(p, texts)
			if err != nil {
				return nil, err
			}
			if v != nil {
				values[p.Name] = v
			}
		}
	}
	return values, nil
}

// parseQuery returns the values of each parameter, without the empty ones. Unlike
// url.ParseQuery, it accepts semicolons and stray percent signs.
func parseQuery(raw string) (map[string][]string, error) {
	given := make(map[string][]string)
	first := true
	for pair := range strings.SplitSeq(raw, "&") {
		name, text, _ := strings.Cut(pair, "=")
		if name == "q" && !first && strings.Contains(text, ";") {
			return nil, invalid("A semicolon in 'q' must be sent as %%3B")
		}
		first = false
		if text == "" {
			continue
		}
		name, text = unescape(name), unescape(text)
		if slices.Contains(anyCase, name) && utf8.ValidString(text) {
			text = strings.ToLower(text)
		}
		given[name] = append(given[name], text)
	}
	return given, nil
}

// unescape percent-decodes a part of a query string. A percent sign that doesn't start a
// valid escape is left as it is.
func unescape(s string) string {
	if !strings.ContainsAny(s, "%+") {
		return s
	}
	b := make([]byte, 0, len(s))
	for i := 0; i < len(s); i++ {
		c := s[i]
		if c == '+' {
			c = ' '
		} else if c == '%' && i+2 < len(s) {
			if decoded, err := hex.DecodeString(s[i+1 : i+3]); err == nil {
				c = decoded[0]
				i += 2
			}
		}
		b = append(b, c)
	}
	return string(b)
}

// checkNames refuses query parameters that the operation doesn't have.
func checkNames(op *contract.Operation, given map[string][]string) error {
	var unknown []string
	for name := range given {
		if p := op.Param(name); p == nil || p.In != contract.InQuery {
			unknown = append(unknown, name)
		}
	}
	if len(unknown) == 0 {
		return nil
	}
	sort.Strings(unknown)
	return invalid("Extra query parameter(s) %s not in spec", clip(strings.Join(unknown, ", ")))
}

// param validates the values that were sent for one parameter and converts them to JSON. It
// returns nil for an absent optional parameter without a default.
func (c checker) param(p *contract.Param, texts []string) (json.RawMessage, error) {
	switch {
	case len(texts) > 0:
	case p.Required:
		return nil, invalid("Missing %s parameter '%s'", p.In, p.Name)
	case p.Default != "":
		return json.RawMessage(p.Default), nil
	default:
		return nil, nil
	}
	t, ok := p.Type, true
	var v json.RawMessage
	if t == contract.Array {
		t = p.Items.Type
		v = jsontext.AppendArray(nil, strings.Split(strings.Join(texts, ","), ","), func(b []byte, text string) []byte {
			item, valid := convert(t, text)
			ok = ok && valid
			return append(b, item...)
		})
	} else {
		v, ok = convert(t, texts[len(texts)-1])
	}
	if !ok {
		return nil, invalid("Wrong type, expected '%s' for %s parameter '%s'", t, p.In, p.Name)
	}
	return v, c.value(&p.Schema, p.Name, v)
}

// convert converts a parameter's text to a JSON value of type t. It returns false if the
// text isn't valid for that type.
func convert(t contract.Type, text string) (json.RawMessage, bool) {
	switch t {
	case contract.Boolean:
		text = strings.ToLower(text)
		return json.RawMessage(text), text == "true" || text == "false"
	case contract.Integer:
		return convertInteger(text)
	case contract.Number:
		n, err := strconv.ParseFloat(strings.TrimSpace(text), 64)
		return strconv.AppendFloat(nil, n, 'f', -1, 64), err == nil && !math.IsInf(n, 0) && !math.IsNaN(n)
	}
	return quote(text), utf8.ValidString(text)
}

// convertInteger reads an integer of any size as Python does: it may have a sign, blanks
// around it, and underscores between digits.
func convertInteger(text string) (json.RawMessage, bool) {
	text, negative := strings.CutPrefix(strings.TrimSpace(text), "-")
	if !negative {
		text = strings.TrimPrefix(text, "+")
	}
	for group := range strings.SplitSeq(text, "_") {
		if !dotted.IsDigits(group) {
			return nil, false
		}
	}
	text = cmp.Or(strings.TrimLeft(strings.ReplaceAll(text, "_", ""), "0"), "0")
	if negative && text != "0" {
		text = "-" + text
	}
	return json.RawMessage(text), true
}
