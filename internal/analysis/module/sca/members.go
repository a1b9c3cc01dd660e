package sca

import (
	"cmp"
	"fmt"
	"strings"
	"unicode"

	"testudo/internal/platform/cjson"
)

// members reads the members of a message, and keeps the first error. The zero value is
// ready to use.
type members struct {
	err error
}

func notFound(name string) error { return fmt.Errorf("malformed JSON: field '%s' not found", name) }

// reject records that a member is missing or invalid.
func (m *members) reject(name, want string) {
	m.err = cmp.Or(m.err, fmt.Errorf("malformed JSON: field '%s' must be %s", name, want))
}

// value returns a required member of any type.
func (m *members) value(object cjson.Value, name string) cjson.Value {
	value := object.Get(name)
	if !value.Exists() && m.err == nil {
		m.err = notFound(name)
	}
	return value
}

// text returns a required string.
func (m *members) text(object cjson.Value, name string) string {
	value := m.value(object, name)
	if !value.IsString() {
		m.reject(name, "a string")
	}
	return value.Text()
}

// optionalText returns an optional member. It rejects a member that is present but isn't a
// string.
func (m *members) optionalText(object cjson.Value, name string) cjson.Value {
	value := object.Get(name)
	if value.Exists() && !value.IsString() {
		m.reject(name, "a string")
	}
	return value
}

// id returns a required numeric member. 0 is valid, because agents since Wazuh 4.14.1 allow
// checks with that id.
func (m *members) id(object cjson.Value, name string) int {
	id := m.value(object, name)
	if id.Int() == 0 && !id.IsNumber() {
		m.reject(name, "a number")
	}
	return id.Int()
}

// maxPolicyID is the maximum length in bytes of a policy's id. It keeps a dump request,
// which contains the id, well below the socket's message size limit.
const maxPolicyID = 1024

// policyID returns the id of a message's policy. The id is a key in requests, so it
// can't contain a bar, which separates their arguments.
func (m *members) policyID(message cjson.Value) string {
	id := m.text(message, "policy_id")
	if id == "" || len(id) > maxPolicyID || strings.Contains(id, "|") || strings.ContainsFunc(id, unicode.IsControl) {
		m.reject("policy_id", fmt.Sprintf("1 to %d bytes long, without '|' or control characters", maxPolicyID))
	}
	return id
}
