// Package rbac parses and evaluates the role-based permissions that a request carries
// (docs/internals/dapi.md#permissions). It also validates and merges the policies that
// they come from, and matches the rules for run_as logins (docs/users.md). It does no
// I/O: the caller supplies the existing resources and the members of groups.
package rbac

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"strings"

	"testudo/internal/api/call/result"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/jsontext"
)

// Mode decides whether access is allowed or denied when no entry matches a resource.
type Mode string

// White denies by default; Black allows by default.
const (
	White Mode = "white"
	Black Mode = "black"
)

// Limits on the permissions of one request.
const (
	maxBytes   = 16 << 20
	maxActions = 1000
	maxEntries = 200000
	maxJoined  = 1000 // maximum number of '&' separators in all resources; entries with one can't be indexed
)

// Permissions holds the permissions of one user. The zero value allows nothing.
type Permissions struct {
	mode    Mode
	actions []action
}

// action holds the allow and deny entries for one action, in the order in which they
// apply.
type action struct {
	name    string
	entries []entry
}

// entry allows or denies a resource.
type entry struct {
	resource string
	effect   string
}

func (e entry) allows() bool { return e.effect == "allow" }

// All returns permissions that allow everything. They are the default for a request
// without permissions.
func All() Permissions { return Permissions{mode: Black} }

// Parse decodes the permissions of a request. For empty input or null it returns [All],
// which allows everything. The error is meant to be sent to the peer.
func Parse(data json.RawMessage) (Permissions, error) {
	if data = bytes.TrimSpace(data); len(data) == 0 || string(data) == "null" {
		return All(), nil
	}
	object, err := result.ReadObject(data, result.Limits{Bytes: maxBytes, Depth: 2})
	if err != nil {
		return Permissions{}, err
	}
	mode := object.Get("rbac_mode")
	if mode == nil {
		return Permissions{}, errNoMode
	}
	p := Permissions{}
	if err := json.Unmarshal(mode, &p.mode); err != nil || p.mode != White && p.mode != Black {
		return Permissions{}, errcode.New(errcode.Unspecified, "rbac_mode is neither white nor black")
	}
	return p, p.read(object)
}

// errNoMode reports a missing "rbac_mode" member. Its text is the same as Wazuh's.
var errNoMode = errors.New("'rbac_mode'")

func (p *Permissions) read(object result.Object) error {
	left, joined := maxEntries, 0
	for _, m := range object {
		if m.Name == "rbac_mode" {
			continue
		}
		if len(p.actions) == maxActions {
			return errcode.New(errcode.Unspecified, "permissions list too many actions")
		}
		a, err := readAction(m, left)
		if err != nil {
			return err
		}
		left -= len(a.entries)
		for _, e := range a.entries {
			joined += strings.Count(e.resource, "&")
		}
		if joined > maxJoined {
			return errcode.New(errcode.Unspecified, "permissions list too many joined resources")
		}
		p.actions = append(p.actions, a)
	}
	return nil
}

// readAction decodes one member of permissions that Parse has validated.
func readAction(m result.Member, limit int) (action, error) {
	object, err := result.SplitObject(m.Value)
	if err != nil {
		return action{}, err
	}
	if len(object) > limit {
		return action{}, errcode.New(errcode.Unspecified, "permissions list too many resources")
	}
	a := action{name: m.Name, entries: make([]entry, len(object))}
	for i, e := range object {
		effect, err := readEffect(e.Value)
		if err != nil {
			return action{}, errcode.New(errcode.Unspecified, "the effect of a permission is not a string")
		}
		a.entries[i] = entry{e.Name, effect}
	}
	return a, nil
}

func readEffect(value json.RawMessage) (string, error) {
	if string(value) == `"allow"` { // fast path for the usual value; see BenchmarkPermissions_RoundTrip
		return "allow", nil
	}
	var effect string
	err := json.Unmarshal(value, &effect)
	return effect, err
}

// Mode returns the mode of the permissions.
func (p Permissions) Mode() Mode { return cmp.Or(p.mode, White) }

// JSON encodes the permissions for a request.
func (p Permissions) JSON() json.RawMessage {
	const typicalAction = 80 // estimated size of one encoded action, in bytes
	b := append(make([]byte, 0, typicalAction*(1+len(p.actions))), `{"rbac_mode": `...)
	b = jsontext.AppendUTF8(b, string(p.Mode()))
	for _, a := range p.actions {
		b = append(jsontext.AppendUTF8(append(b, ", "...), a.name), ": {"...)
		for i, e := range a.entries {
			if i > 0 {
				b = append(b, ", "...)
			}
			b = jsontext.AppendUTF8(append(jsontext.AppendUTF8(b, e.resource), ": "...), e.effect)
		}
		b = append(b, '}')
	}
	return append(b, '}')
}

func (p Permissions) entries(name string) []entry {
	for _, a := range p.actions {
		if a.name == name {
			return a.entries
		}
	}
	return nil
}

// split splits "agent:id:001" into "agent:id" and "001".
func split(resource string) (kind, value string) {
	first := strings.IndexByte(resource, ':')
	if first < 0 {
		return resource, ""
	}
	second := strings.IndexByte(resource[first+1:], ':')
	if second < 0 {
		return resource, ""
	}
	return resource[:first+1+second], resource[first+2+second:]
}
