package alertsearch

import (
	"net/netip"
	"slices"
	"strings"

	"testudo/internal/analysis/alerts/alertindex"
	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/analysis/alerts/alerttopic"
)

// This file says what an alert is about, from its rule's tags and its indexed values.

// tags holds a rule's groups and techniques.
type tags struct{ groups, techniques []string }

func tagsOf(values []alertquery.Value) (t tags) {
	for _, v := range values {
		switch v.Field.Path() {
		case "rule.groups":
			t.groups = append(t.groups, string(v.Text))
		case "rule.mitre.id":
			t.techniques = append(t.techniques, string(v.Text))
		}
	}
	return t
}

func (t tags) hasGroup(names ...string) bool { return alerttopic.HasGroup(t.groups, names...) }

func (t tags) hasTechnique(id string) bool {
	return slices.ContainsFunc(t.techniques, func(technique string) bool { return strings.HasPrefix(technique, id) })
}

func (t tags) topic() alerttopic.Topic { return alerttopic.Of(t.groups) }

// validAccounts is the technique of a login with stolen or guessed credentials.
const validAccounts = "T1078"

// role says what the alerts of a rule can contribute to an incident.
type role struct {
	mayBeginIncident bool // a high one says that something has happened on its host
	isAttack         bool // the rule names a technique, and isn't about the attempts of bots
	isLogin          bool // somebody has logged in
}

func roleOf(values []alertquery.Value) role {
	t := tagsOf(values)
	topic := t.topic()
	hasFailed := t.hasGroup("authentication_failed", "authentication_failures")
	return role{
		mayBeginIncident: topic != alerttopic.Health && topic != alerttopic.Vulnerable,
		isAttack:         len(t.techniques) > 0 && !topic.IsNoise(),
		isLogin:          !hasFailed && (t.hasGroup("authentication_success") || t.hasTechnique(validAccounts)),
	}
}

// party is an address or an account that an alert names.
type party struct {
	Name      string `json:"name"`
	IsAccount bool   `json:"account,omitempty"`
}

// maxPartyName bounds an account's name, in bytes. Longer texts are no names.
const maxPartyName = 128

// builtInAccounts exist on every host, so they say nothing about who acted.
var builtInAccounts = []string{
	"root", "admin", "administrator", "system", "local service", "network service", "anonymous logon",
	"nobody", "daemon", "www-data", "apache", "nginx",
}

// appendParties appends the addresses and accounts among some values, unless list has them. It omits
// loopback addresses and built-in accounts.
func appendParties(list []party, values []alertquery.Value) []party {
	for i := range values {
		p, ok := partyOf(&values[i])
		if ok && !slices.Contains(list, p) {
			list = append(list, p)
		}
	}
	return list
}

// appendBuiltInAccounts appends the accounts of builtInAccounts among some values, unless list has them.
func appendBuiltInAccounts(list []party, values []alertquery.Value) []party {
	for i := range values {
		p, _ := partyOf(&values[i])
		if p.IsAccount && slices.Contains(builtInAccounts, p.Name) && !slices.Contains(list, p) {
			list = append(list, p)
		}
	}
	return list
}

func partyOf(v *alertquery.Value) (party, bool) {
	name := string(appendPartyName(nil, v))
	if v.Field.Column() == alertquery.Addresses {
		address, err := netip.ParseAddr(name)
		return party{Name: name}, err == nil && !address.IsLoopback() && !address.IsUnspecified()
	}
	isBuiltIn := slices.Contains(builtInAccounts, name) || strings.HasSuffix(name, "$") // a Windows machine
	return party{Name: name, IsAccount: true}, name != "" && len(name) <= maxPartyName && !isBuiltIn
}

// appendPartyName appends the address or the account in v in its usual spelling, or nothing.
func appendPartyName(dst []byte, v *alertquery.Value) []byte {
	switch {
	case v.IsBelow:
		return dst
	case v.Field.Column() == alertquery.Accounts:
		return v.AppendAccount(dst)
	case !v.Field.IsSource(): // a destination is often the victim, which nobody may block
		return dst
	case !slices.Contains(v.Text, ':'):
		return append(dst, v.Text...)
	}
	address, _ := alertquery.ParseAddress(string(v.Text)) // an invalid one appends nothing
	return address.Unmap().AppendTo(dst)
}

// valuesIn returns the values of a line that an index would hold.
func valuesIn(line []byte) (values []alertquery.Value) {
	new(alertquery.Walker).Walk(line, func(path, text []byte) bool {
		if v, ok := alertquery.ValueAt(path, text); ok {
			v.Text = slices.Clone(v.Text)
			values = append(values, v)
		}
		return true
	})
	return values
}

// columnReader derives something from a column's values in the scanner's block, once for each list.
type columnReader[T any] struct {
	scanner *scanner
	column  alertquery.Column
	derive  func([]alertquery.Value) T

	results []T // by list
	isKnown []bool
}

// of returns the result for a row. It reads the row's line if the index lacks its values.
func (c *columnReader[T]) of(row int) (result T, _ error) {
	indexed := c.scanner.block.Values(c.column)
	if indexed == nil || indexed.ListOf(row) == alertindex.Unknown {
		if err := c.scanner.readText(); err != nil {
			return result, err
		}
		isOther := func(v alertquery.Value) bool { return v.Field.Column() != c.column }
		return c.derive(slices.DeleteFunc(valuesIn(c.scanner.line(row)), isOther)), nil
	}
	if c.results == nil {
		c.results = make([]T, indexed.Lists())
		c.isKnown = make([]bool, indexed.Lists())
	}
	list := indexed.ListOf(row)
	if !c.isKnown[list] {
		c.results[list] = c.derive(indexed.List(list))
		c.isKnown[list] = true
	}
	return c.results[list], nil
}
