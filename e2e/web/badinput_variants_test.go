package web

import (
	"fmt"
	"slices"
	"strings"

	"testudo/internal/api/contract"
)

// variant is a request with one flaw.
type variant struct {
	apiRequest
	refused bool // the contract forbids the flaw; if false, the operation may accept it
}

// flaw is a bad value for a parameter or member.
type flaw struct {
	note, value string
	refused     bool
}

// Lengths of overlong values: one exceeds the limit for a path, the other the limit for a
// message on a daemon's socket.
const (
	longParam  = 5000
	longMember = 70_000
)

// textFlaws returns bad values for a string.
func textFlaws(s contract.Schema, long int) []flaw {
	tooLong := strings.Repeat("7", long)
	switch s.Format {
	case "rule_filename", "rule_filename_path", "xml_filename", "xml_filename_path":
		tooLong += ".xml"
	case "get_dirnames_path":
		tooLong = "etc/rules/" + tooLong
	case "wazuh_version":
		tooLong = "4.7." + tooLong
	}
	flaws := []flaw{
		{note: "too long", value: tooLong},
		{note: "punctuation", value: "'\"%s\\(;\x00\n"},
		{note: "unknown", value: "nosuch"},
		{note: "digits of another script", value: "٠٠١"},
	}
	large := strings.Repeat("9", 30)
	switch s.Format {
	case "numbers", "numbers_or_all", "timeframe", "range":
		flaws = append(flaws, flaw{note: "unknown number", value: "987"}, flaw{note: "large number", value: large}, flaw{note: "zero", value: "000"})
	case "wazuh_version":
		flaws = append(flaws, flaw{note: "large number", value: "4.7." + large})
	}
	for i, f := range flaws {
		flaws[i].refused = s.Enum != nil || !s.Format.Check(f.value, "/") || s.MaxLength > 0 && len(f.value) > s.MaxLength
	}
	return flaws
}

// numberFlaws returns bad values for a number.
func numberFlaws(s contract.Schema) []flaw {
	flaws := []flaw{
		{"fraction", "1.5", s.Type == contract.Integer},
		{"too long", strings.Repeat("9", 30), s.Maximum.Set},
		{"large", "9223372036854770000", s.Maximum.Set},
		{"negative", "-1", s.Minimum.Set && s.Minimum.Value > -1},
	}
	if s.Minimum.Set && s.Minimum.Value > 0 {
		flaws = append(flaws, flaw{"below the minimum", fmt.Sprint(s.Minimum.Value - 1), true})
	}
	if s.Maximum.Set {
		flaws = append(flaws, flaw{"above the maximum", fmt.Sprint(s.Maximum.Value + 1), true})
	}
	return flaws
}

func paramFlaws(p contract.Param) []flaw {
	switch s := exampleItem(p.Schema); s.Type {
	case contract.Boolean:
		return []flaw{{"wrong type", "maybe", true}}
	case contract.Integer, contract.Number:
		return append(numberFlaws(s), flaw{"wrong type", "many", true})
	default:
		return append(textFlaws(s, longParam), flaw{"not UTF-8", "a\xff", true})
	}
}

// valuesByType holds a JSON value of each type.
var valuesByType = []struct {
	contract.Type
	value string
}{{contract.String, `"a"`}, {contract.Integer, "1"}, {contract.Boolean, "true"}, {contract.Array, "[1]"}, {contract.Object, `{"a":1}`}, {"null", "null"}}

// memberFlaws returns bad values, as JSON, for a member of a body.
func memberFlaws(s contract.Schema) (flaws []flaw) {
	for _, v := range valuesByType {
		if v.Type != s.Type {
			flaws = append(flaws, flaw{"wrong type " + string(v.Type), v.value, s.Type != ""})
		}
	}
	switch s.Type {
	case contract.String:
		for _, f := range append(textFlaws(s, longMember), flaw{note: "empty"}) {
			flaws = append(flaws, flaw{f.note, quoteJSON(f.value), f.refused})
		}
	case contract.Integer, contract.Number:
		flaws = append(flaws, numberFlaws(s)...)
	case contract.Array:
		flaws = append(flaws, flaw{"empty", "[]", s.MinItems > 0}, flaw{note: "too many items", value: "[" + strings.Repeat(`"a",`, longMember/4) + `"a"]`})
		for _, f := range memberFlaws(*s.Items) {
			flaws = append(flaws, flaw{"item: " + f.note, "[" + f.value + "]", f.refused})
		}
	case contract.Object:
		flaws = append(flaws, flaw{note: "empty", value: "{}"}, flaw{note: "too long", value: `{"a":"` + strings.Repeat("7", longMember) + `"}`})
	}
	return flaws
}

// variants returns copies of a valid request, each with exactly one flaw.
func (s *apiSession) variants(valid apiRequest) []variant {
	all := []variant{{valid.with("nosuch", "1").noted("unknown parameter"), true}}
	for _, p := range valid.op.Params {
		for _, f := range paramFlaws(p) {
			value := f.value
			if p.Name == "wpk_repo" { // the node downloads from this address, so keep it on our test server
				value = s.repository + "/" + value
			}
			all = append(all, variant{valid.with(p.Name, value).noted(p.Name + ": " + f.note), f.refused})
		}
		if choice := firstChoice(p.Schema); p.Type == contract.Array && choice != "" && choice != "all" {
			all = append(all, variant{valid.with(p.Name, strings.Repeat(choice+",", 100)+choice).noted(p.Name + ": too many items"), true})
		}
		if p.Required && p.In == contract.InQuery { // not for path parameters: omitting one would select another operation
			all = append(all,
				variant{valid.with(p.Name, "").noted(p.Name + ": empty"), true},
				variant{valid.without(p.Name).noted(p.Name + ": missing"), true})
		}
	}
	if valid.op.Body == nil {
		return all
	}
	return slices.Concat(all, bodyVariants(valid), memberVariants(valid))
}

func bodyVariants(valid apiRequest) []variant {
	body := valid.op.Body
	isJSON := body.Type == contract.Object
	wrongType := valid.noted("wrong content type")
	wrongType.contentType = "image/png"
	all := []variant{
		{wrongType, !body.FreeForm},
		{valid.withBody("").noted("no body"), true},
		{valid.withBody(valid.body + "\xff").noted("body not UTF-8"), true},
		{valid.withBody(valid.body[:len(valid.body)/2]).noted("half a body"), isJSON},
		{valid.withBody("[1]").noted("body of the wrong type"), isJSON},
		{valid.withBody("\x00").noted("NUL as body"), isJSON},
	}
	if isJSON {
		all = append(all,
			variant{valid.withMember([]string{"nosuch"}, "1").noted("unknown member"), !body.FreeForm},
			variant{valid.withBody("{}").noted("no members"), false},
			variant{valid.withBody(strings.Repeat(`{"a":`, 10_000) + "1" + strings.Repeat("}", 10_000)).noted("deep body"), true})
	}
	return all
}

func memberVariants(valid apiRequest) (all []variant) {
	for _, m := range membersOf(valid.op) {
		name := strings.Join(m.path, ".")
		for _, f := range memberFlaws(m.Schema) {
			all = append(all, variant{valid.withMember(m.path, f.value).noted(name + ": " + f.note), f.refused})
		}
		if m.Required {
			all = append(all, variant{valid.withMember(m.path, "").noted(name + ": missing"), true})
		}
	}
	return all
}
