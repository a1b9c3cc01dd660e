// Package sample builds a valid request for each operation of the HTTP API's contract.
package sample

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"testudo/internal/api/contract"
)

// Request is a valid request for an operation.
type Request struct {
	Method, Path string
	Query        url.Values
	Body         string
}

// Target returns the path with the query.
func (r Request) Target() string { return r.Path + "?" + r.Query.Encode() }

// Line returns the method and the target, such as "GET /agents?limit=7".
func (r Request) Line() string { return r.Method + " " + r.Target() }

// Of returns a sample request for op. It has all parameters and members if full is true,
// and otherwise only the required ones. File paths in it are under home.
func Of(op *contract.Operation, home string, full bool) Request {
	r := Request{Method: op.Method, Path: op.Path, Query: url.Values{}}
	for i := range op.Params {
		p := &op.Params[i]
		item := strings.Trim(value(p.Name, &p.Schema, full), "[]") // for an array, use its single item
		text := strings.ReplaceAll(strings.Trim(item, `"`), "HOME", home)
		if p.In == contract.InPath {
			r.Path = strings.Replace(r.Path, "{"+p.Name+"}", text, 1)
		} else if full || p.Required {
			r.Query.Set(p.Name, text)
		}
	}
	if op.Body != nil {
		r.Body = value("", &op.Body.Schema, full || op.Body.MinProperties > 0)
	}
	return r
}

// texts holds a valid text for each parameter or format that needs a special one.
var texts = map[string]string{
	"q":                  "id=1",
	"sort":               "-id",
	"node_id":            "master-node",
	"nodes_list":         "master-node",
	"group_id":           "default",
	"groups_list":        "default",
	"numbers":            "000",
	"numbers_or_all":     "000",
	"timeframe":          "5d",
	"date":               "2024-02-29",
	"range":              "1-5",
	"hash":               strings.Repeat("a", 32),
	"wazuh_key":          strings.Repeat("k", 64),
	"wazuh_version":      "4.7.5",
	"wpk_path":           "HOME/var/a.wpk",
	"get_dirnames_path":  "etc/rules",
	"path":               "etc/rules/a.xml",
	"rule_filename":      "a.xml",
	"rule_filename_path": "a.xml",
	"xml_filename":       "a.xml",
	"xml_filename_path":  "a.xml",
}

// value returns a JSON value that fits a schema.
func value(name string, s *contract.Schema, full bool) string {
	switch {
	case name == "agent_id" && s.Type == "":
		return `"000"`
	case (name == "component" || name == "configuration") && slices.Contains(s.Enum, "auth"):
		return `"auth"`
	case s.Enum != nil:
		return strconv.Quote(s.Enum[len(s.Enum)-1])
	case s.Type == contract.Boolean:
		return "true"
	case s.Type == contract.Integer || s.Type == contract.Number:
		return fmt.Sprint(max(s.Minimum.Value, 7))
	case s.Type == contract.Array:
		return "[" + value(name, s.Items, full) + "]"
	case s.Type == contract.String:
		return strconv.Quote(cmp.Or(texts[name], texts[string(s.Format)], "name"))
	}
	var members []string
	for i := range s.Members {
		if m := &s.Members[i]; full || m.Required {
			members = append(members, fmt.Sprintf("%q: %s", m.Name, value(m.Name, &m.Schema, full)))
		}
	}
	return "{" + strings.Join(members, ", ") + "}"
}
