package web

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// verifier holds the arguments of a named check and the answer that it examines.
type verifier struct {
	*player
	line *expectation
	args map[string]any
	raw  string // the answer's body
	body any    // the decoded body; nil unless it is JSON
}

// verifiers maps the names that a line can use in "verify" to their functions.
var verifiers = map[string]func(*verifier) error{
	"sort_response":                 (*verifier).sorted,
	"select_key_affected_items":     (*verifier).onlySelected,
	"distinct_key":                  (*verifier).distinct,
	"expected_value":                (*verifier).expectedValue,
	"count_elements":                (*verifier).count,
	"validate_search":               (*verifier).search,
	"validate_key_not_in_response":  (*verifier).keyAbsent,
	"validate_data_dict_field":      (*verifier).memberTypes,
	"validate_group_configuration":  (*verifier).groupConfiguration,
	"validate_restart_by_node":      (*verifier).restartedByNode,
	"validate_restart_by_node_rbac": (*verifier).restartedByNode,
	"validate_auth_context":         (*verifier).tokenRoles,
	"healthcheck_agent_restart":     func(c *verifier) error { c.settle(c.line, c.body); return nil },
	"token_raw_format":              (*verifier).rawToken,
	"save_token_raw_format":         func(c *verifier) error { c.variables["login_token"] = c.raw; return nil },
	"response_is_different":         (*verifier).different,
	"save_response_data":            func(c *verifier) error { return c.save("response_data", "json:data", c.body) },
}

// arg returns the argument whose name contains part. It matches loosely, because the
// specification doesn't give the exact argument names of every check.
func (c *verifier) arg(part string) any {
	for _, name := range slices.Sorted(maps.Keys(c.args)) {
		if strings.Contains(name, part) {
			return c.args[name]
		}
	}
	c.t.Fatalf("%s: no argument's name has %q: %v", c.line.ID, part, c.args)
	return nil
}

func (c *verifier) items() []any {
	items, ok := findValue(c.body, "data.affected_items")
	if !ok {
		c.t.Fatalf("%s: the answer has no items: %.300s", c.line.ID, c.raw)
	}
	return asList(items)
}

// compareValues sorts missing values first, numbers numerically, and text
// case-insensitively.
func compareValues(a, b any) int {
	x, xIsNumber := a.(json.Number)
	y, yIsNumber := b.(json.Number)
	if xIsNumber && yIsNumber {
		first, _ := x.Float64()
		second, _ := y.Float64()
		return cmp.Compare(first, second)
	}
	text := func(v any) (joined string) {
		for _, item := range asList(v) {
			if item != nil {
				joined += "\x00" + strings.ToLower(fmt.Sprint(item))
			}
		}
		return joined
	}
	return cmp.Compare(text(a), text(b))
}

func (c *verifier) sorted() error {
	keys, _ := c.args["key"].(string)
	items := c.items()
	for i := 1; i < len(items); i++ {
		order := 0
		if text, ok := items[i].(string); ok && keys == "" { // a list of plain strings sorts case-sensitively
			order = cmp.Compare(fmt.Sprint(items[i-1]), text)
		}
		for key := range strings.SplitSeq(keys, ",") {
			before, _ := findValue(items[i-1], key)
			after, _ := findValue(items[i], key)
			order = cmp.Or(order, compareValues(before, after))
		}
		if order != 0 && order < 0 == (c.args["reverse"] == true) {
			return fmt.Errorf("%s comes before %s", brief(items[i-1]), brief(items[i]))
		}
	}
	return nil
}

func (c *verifier) onlySelected() error {
	selected := append(strings.Split(fmt.Sprint(c.arg("select_key")), ","), "id", "agent_id", "file", "task_id", "policy_id")
	var walk func(path string, v any) error
	walk = func(path string, v any) error {
		if slices.Contains(selected, path) {
			return nil
		}
		object, ok := v.(map[string]any)
		if !ok || path != "" && !slices.ContainsFunc(selected, func(key string) bool { return strings.HasPrefix(key, path+".") }) {
			return fmt.Errorf("an item has %q", path)
		}
		for name, member := range object {
			if err := walk(strings.TrimPrefix(path+"."+name, "."), member); err != nil {
				return err
			}
		}
		return nil
	}
	return c.eachItem(func(item any) error { return walk("", item) })
}

func (c *verifier) eachItem(f func(item any) error) error {
	for _, item := range c.items() {
		if err := f(item); err != nil {
			return err
		}
	}
	return nil
}

func (c *verifier) distinct() error {
	seen := map[string]bool{}
	return c.eachItem(func(item any) error {
		text, err := json.Marshal(item)
		if seen[string(text)] {
			return fmt.Errorf("%s is there twice", brief(item))
		}
		seen[string(text)] = true
		return err
	})
}

func (c *verifier) expectedValue() error {
	if len(c.items()) == 0 && c.args["empty_response_possible"] != true {
		return errors.New("there are no items")
	}
	var allowed []string
	for _, v := range asList(c.arg("expected_values")) {
		allowed = append(allowed, strings.Split(fmt.Sprint(v), ",")...)
	}
	return c.eachItem(func(item any) error {
		v, _ := findValue(item, fmt.Sprint(c.arg("key")))
		if !slices.ContainsFunc(asList(v), func(v any) bool { return slices.Contains(allowed, fmt.Sprint(v)) }) {
			return fmt.Errorf("an item has %s", brief(v))
		}
		return nil
	})
}

func (c *verifier) count() error {
	return matchValue("the number of items", json.Number(fmt.Sprint(c.arg(""))), json.Number(fmt.Sprint(len(c.items()))))
}

func (c *verifier) search() error {
	return c.eachItem(func(item any) error {
		if !hasText(item, strings.ToLower(fmt.Sprint(c.arg("")))) {
			return fmt.Errorf("%s lacks the text", brief(item))
		}
		return nil
	})
}

// hasText reports whether a lower-case text occurs in v or in any value nested in it. It
// doesn't search member names.
func hasText(v any, text string) bool {
	switch v := v.(type) {
	case map[string]any:
		return hasText(slices.Collect(maps.Values(v)), text)
	case []any:
		return slices.ContainsFunc(v, func(item any) bool { return hasText(item, text) })
	}
	return v != nil && strings.Contains(strings.ToLower(fmt.Sprint(v)), text)
}

func (c *verifier) keyAbsent() error {
	return c.eachItem(func(item any) error {
		if _, ok := findValue(item, fmt.Sprint(c.arg("key"))); ok {
			return fmt.Errorf("%s has the key", brief(item))
		}
		return nil
	})
}

// memberTypes checks the types of the members of listed items. It treats "node" in an
// expectation as "node_name", which is the member's real name in Wazuh too.
func (c *verifier) memberTypes() error {
	fields, _ := c.arg("fields_dict").(map[string]any)
	for field, types := range fields {
		list, ok := findValue(c.body, "data."+field)
		if !ok {
			return fmt.Errorf("data lacks %s", field)
		}
		wanted, _ := types.(map[string]any)
		for _, item := range asList(list) {
			for name, want := range wanted {
				if name == "node" {
					name = "node_name"
				}
				if v, _ := findValue(item, name); !hasType(v, fmt.Sprint(want)) {
					return fmt.Errorf("%s.%s is %s, want a %v", field, name, brief(v), want)
				}
			}
		}
	}
	return nil
}

// groupConfiguration checks the value of a field in a group's configuration. It searches
// all sections of the first configuration block.
func (c *verifier) groupConfiguration() error {
	block, _ := findValue(c.body, "data.affected_items[0].config")
	sections, _ := block.(map[string]any)
	for _, section := range append(slices.Collect(maps.Values(sections)), block) {
		for _, options := range asList(section) {
			if v, ok := findValue(options, fmt.Sprint(c.arg("field"))); ok {
				return matchValue("the field", c.arg("value"), v)
			}
		}
	}
	return fmt.Errorf("%s lacks the field", brief(block))
}

func (c *verifier) restartedByNode() error {
	want := []any{}
	for _, id := range c.fixture.AgentsOf(strings.Split(c.line.Path, "/")[3]) {
		if permitted, limited := c.args["permitted_agents"]; !limited || slices.Contains(asList(permitted), any(id.String())) {
			want = append(want, id.String())
		}
	}
	if code, _ := findValue(c.body, "error"); code == json.Number("4000") && len(want) == 0 {
		return nil
	}
	return errors.Join(matchValue("the restarted agents", want, c.items()), matchValue("the node's agents", c.items(), want))
}

func (c *verifier) tokenRoles() error {
	token, _ := findValue(c.body, "data.token")
	_, rest, _ := strings.Cut(fmt.Sprint(token), ".")
	claims, _, _ := strings.Cut(rest, ".")
	text, err := base64.RawURLEncoding.DecodeString(claims)
	var payload map[string]any
	if err = errors.Join(err, decodeJSON(text, &payload)); err != nil {
		return err
	}
	if got, want := brief(payload["rbac_roles"]), brief(c.arg("expected_roles")); got != want {
		return fmt.Errorf("the token has the roles %s, want %s", got, want)
	}
	return nil
}

func (c *verifier) rawToken() error {
	if parts := strings.Split(c.raw, "."); len(parts) != 3 || strings.ContainsAny(c.raw, "{\" \n") {
		return errors.New("the body isn't a bare token")
	}
	return nil
}

// different checks that the argument response_value differs from unexpected_value.
// response_value is the name of a member of "data", or else a value that an earlier line
// has saved.
func (c *verifier) different() error {
	value := c.arg("response_value")
	if member, ok := findValue(c.body, fmt.Sprint("data.", value)); ok {
		value = member
	} else if len(c.line.DependsOn) == 0 {
		return fmt.Errorf("data lacks %v", value)
	}
	if compareValues(value, c.arg("unexpected_value")) == 0 {
		return fmt.Errorf("the value is %s", brief(value))
	}
	return nil
}
