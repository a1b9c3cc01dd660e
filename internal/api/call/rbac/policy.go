package rbac

import (
	"encoding/json"
	"strings"

	"testudo/internal/api/call/result"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/jsontext"
	"testudo/internal/platform/lazyregexp"
)

// maxPolicyBytes is enough for a policy that names 50,000 agents.
const maxPolicyBytes = 1 << 20

// Policy allows or denies each of its actions on each of its resources.
type Policy struct {
	Actions   []string `json:"actions"`
	Resources []string `json:"resources"`
	Effect    string   `json:"effect"` // only "allow" allows
}

// Allows reports whether the policy allows its actions. Otherwise it denies them.
func (p Policy) Allows() bool { return p.Effect == "allow" }

// The patterns that a new policy must match. As in Wazuh, they tolerate a final newline.
var (
	validAction   = lazyregexp.New(`^[a-zA-Z_-]+:[a-zA-Z_-]+\n?$`)
	validResource = lazyregexp.New(`^[a-zA-Z_*-]+:[\pL\pN_*-]+:[\pL\pN_*/.-]+\n?$`)
)

// ParsePolicy validates a user's policy and returns it in the form in which it is
// stored: in lower case, except for the last part of each resource. The error is
// errcode.BadPolicy.
func ParsePolicy(data []byte) (Policy, error) {
	invalid := errcode.New(errcode.BadPolicy, nil)
	if len(data) > maxPolicyBytes {
		return Policy{}, errcode.New(errcode.BadPolicy, "it is larger than 1 MiB")
	}
	object, err := result.ReadObject(data, result.Limits{Depth: 2})
	if err != nil || len(object) != 3 {
		return Policy{}, invalid
	}
	var p Policy
	for name, into := range map[string]any{"actions": &p.Actions, "resources": &p.Resources, "effect": &p.Effect} {
		if value := object.Get(name); string(value) == "null" || json.Unmarshal(value, into) != nil {
			return Policy{}, invalid
		}
	}
	if len(p.Actions)*len(p.Resources) > maxEntries {
		return Policy{}, errcode.New(errcode.BadPolicy, "it has too many combinations of actions and resources")
	}
	for i, a := range p.Actions {
		if !validAction.MatchString(a) {
			return Policy{}, invalid
		}
		p.Actions[i] = strings.ToLower(a)
	}
	for i, resource := range p.Resources {
		parts := strings.Split(resource, "&")
		for j, part := range parts {
			if !validResource.MatchString(part) {
				return Policy{}, invalid
			}
			kind, value := split(part)
			parts[j] = strings.ToLower(kind) + ":" + value
		}
		p.Resources[i] = strings.Join(parts, "&")
	}
	p.Effect = strings.ToLower(p.Effect)
	return p, nil
}

// JSON encodes the policy as Wazuh does. The database detects duplicates by this text.
func (p Policy) JSON() json.RawMessage {
	return result.Object{
		{Name: "actions", Value: textList(p.Actions)},
		{Name: "resources", Value: textList(p.Resources)},
		{Name: "effect", Value: jsontext.AppendASCII(nil, p.Effect)},
	}.JSON()
}

func textList(list []string) []byte {
	text := []byte{'['}
	for i, s := range list {
		if i > 0 {
			text = append(text, ", "...)
		}
		text = jsontext.AppendASCII(text, s)
	}
	return append(text, ']')
}
