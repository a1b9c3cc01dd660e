package directory

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"testudo/internal/api/access/userdb"
	"testudo/internal/api/call/rbac"
)

// Claim is a value of a provider's claim, as the security rule that matches it.
type Claim struct {
	text string
	rule json.RawMessage
}

// ParseClaim reads CLAIM=VALUE. Dots lead to a nested claim, unless the name has a colon, like a URL.
func ParseClaim(text string) (Claim, error) {
	name, value, _ := strings.Cut(text, "=")
	path := []string{name}
	if !strings.Contains(name, ":") {
		path = strings.Split(name, ".")
	}
	parts := slices.Concat([]string{"MATCH"}, path, []string{value})
	var nested json.RawMessage // built from the value outwards
	for _, part := range slices.Backward(parts) {
		switch { // neither call of Marshal can fail
		case part == "":
			return Claim{}, fmt.Errorf("%.64q is not a claim with a value, such as groups=security", text)
		case strings.HasPrefix(part, "r'"):
			return Claim{}, fmt.Errorf("%.64q would be a regular expression; add such a rule with POST /security/rules", part)
		case nested == nil:
			nested, _ = json.Marshal(part)
		default:
			nested, _ = json.Marshal(map[string]json.RawMessage{part: nested})
		}
	}
	rule, err := rbac.ParseRule(nested)
	if err != nil {
		return Claim{}, err
	}
	return Claim{text, rule.JSON()}, nil
}

// hasRule reports whether item is the claim's security rule.
func (c Claim) hasRule(item Item) bool {
	rule, err := rbac.ParseStoredRule(item.Rule)
	return err == nil && bytes.Equal(rule.JSON(), c.rule)
}

// ruleName returns the name of the rule that ChangeClaim adds.
func (c Claim) ruleName() string { return fmt.Sprintf("claim_%.6x", sha256.Sum256(c.rule)) }

// describe returns a security rule as CLAIM=VALUE, or as JSON if it has another form.
func describe(item Item) string {
	var path []string
	rest := item.Rule
	for {
		var object map[string]json.RawMessage
		if json.Unmarshal(rest, &object) != nil || len(object) != 1 {
			break
		}
		for name, member := range object {
			path = append(path, name)
			rest = member
		}
	}
	var value string
	if len(path) > 1 && json.Unmarshal(rest, &value) == nil {
		if c, err := ParseClaim(strings.Join(path[1:], ".") + "=" + value); err == nil && c.hasRule(item) {
			return c.text
		}
	}
	return string(item.Rule)
}

// Grant is a security rule that gives roles at a sign-on.
type Grant struct {
	ID    int      `json:"id,omitempty"`
	Claim string   `json:"claim"` // CLAIM=VALUE, or the JSON of a rule with another form
	Roles []string `json:"roles"`
}

func (d *Directory) rules(ctx context.Context) ([]Item, error) {
	rules, err := d.list(ctx, "get_rules")
	if err == nil && len(rules) == 0 { // the reserved rules always exist
		return nil, errors.New("the user who has logged in may not read security rules; that needs the role administrator")
	}
	return slices.DeleteFunc(rules, func(rule Item) bool { return rule.ID < userdb.FirstID }), err
}

// Grants returns all rules that can give a role at a sign-on.
func (d *Directory) Grants(ctx context.Context) ([]Grant, error) {
	rules, err := d.rules(ctx)
	grants := []Grant{}
	for _, rule := range rules {
		if len(rule.Roles) > 0 {
			grants = append(grants, Grant{rule.ID, describe(rule), NamesOf(d.Roles, rule.Roles)})
		}
	}
	return grants, err
}

// ChangeClaim adds and removes the roles that a claim gives, and returns the result. It adds the
// claim's rule with its first role, and removes that rule with its last.
func (d *Directory) ChangeClaim(ctx context.Context, c Claim, add, remove []string) (Grant, error) {
	added, addErr := d.RoleIDs(add)
	removed, removeErr := d.RoleIDs(remove)
	if err := cmp.Or(addErr, removeErr); err != nil {
		return Grant{}, err
	}
	rule, err := d.ruleOf(ctx, c, len(added) > 0)
	if err != nil {
		return Grant{}, err
	}
	for _, role := range removed {
		if !slices.Contains(rule.Roles, role) {
			return Grant{}, fmt.Errorf("%.200q doesn't give the role %q; see 'testudo users claims'",
				c.text, withID(d.Roles, role).Name)
		}
	}

	candidates := slices.Concat(rule.Roles, added)
	slices.Sort(candidates)
	var roles []int
	for _, role := range slices.Compact(candidates) {
		link := Args{"role_id": ids(role), "rule_ids": ids(rule.ID)}
		switch {
		case slices.Contains(removed, role):
			_, err = d.call(ctx, "remove_role_rule", link)
		case slices.Contains(rule.Roles, role):
			roles = append(roles, role)
		default:
			roles = append(roles, role)
			_, err = d.call(ctx, "set_role_rule", link)
		}
		if err != nil {
			return Grant{}, fmt.Errorf("the change may be incomplete, see 'testudo users claims': %w", err)
		}
	}
	if len(removed) > 0 && len(roles) == 0 && rule.Name == c.ruleName() {
		_, err = d.call(ctx, "remove_rules", Args{"rule_ids": ids(rule.ID)})
	}
	return Grant{rule.ID, c.text, NamesOf(d.Roles, roles)}, err
}

// ruleOf returns the rule of a claim. If there is none, it adds one or returns the zero Item.
func (d *Directory) ruleOf(ctx context.Context, c Claim, mayAdd bool) (Item, error) {
	rules, err := d.rules(ctx)
	if i := slices.IndexFunc(rules, c.hasRule); i >= 0 {
		return rules[i], nil
	}
	if err != nil || !mayAdd {
		return Item{}, err
	}
	return d.addOne(ctx, "add_rule", Args{"name": c.ruleName(), "rule": c.rule})
}
