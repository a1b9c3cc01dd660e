package enrolment

import (
	"bytes"
	"encoding/json"
	"strings"
	"time"
	"unicode"

	"testudo/internal/installation/agent"
)

// ParseMessage parses a message of the local socket and ignores text after the JSON
// value. The error is a *Refusal with the code of the first check that fails
// (docs/internals/enrolment-messages.md#the-enrolment-socket). Values that would corrupt
// client.keys are refused too. The address is left for the caller to validate, because
// Wazuh checks the groups and the id before it.
func ParseMessage(data []byte) (Message, error) {
	if len(data) > MaxMessage {
		return Message{}, Refused(CodeJSON)
	}
	top, ok := readObject(data)
	if !ok {
		return Message{}, Refused(CodeJSON)
	}
	function, ok := top.get("function")
	if !ok {
		return Message{}, Refused(CodeNoFunction)
	}
	m := Message{}
	m.Function, _ = text(function)
	switch m.Function {
	case FunctionAdd, FunctionRemove, FunctionGet, FunctionConfirm:
	default:
		return Message{}, Refused(CodeInternal)
	}
	raw, ok := top.get("arguments")
	if !ok {
		return Message{}, Refused(CodeNoArguments)
	}
	arguments, _ := readObject(raw) // any other JSON value counts as an empty object
	var refused *Refusal
	if m.Function == FunctionAdd {
		refused = m.Arguments.readAddition(arguments)
	} else {
		refused = m.Arguments.readID(arguments)
	}
	if refused != nil {
		return Message{}, refused
	}
	return m, nil
}

// readID reads the arguments of "remove", "get" and "confirm".
func (a *Arguments) readID(o object) *Refusal {
	id, _ := o.get("id")
	if a.ID, _ = text(id); a.ID == "" {
		return Refused(CodeNoID)
	}
	purge, _ := o.get("purge")
	a.Purge = isTrue(purge)
	held, _ := o.get("held")
	a.Held = isTrue(held)
	return nil
}

// readAddition reads the arguments of "add".
func (a *Arguments) readAddition(o object) *Refusal {
	name, ok := o.get("name")
	if !ok {
		return Refused(CodeNoName)
	}
	ip, ok := o.get("ip")
	if !ok {
		return Refused(CodeNoAddress)
	}
	if groups, ok := o.get("groups"); ok {
		list, ok := text(groups)
		if !ok {
			return Refused(CodeGroups)
		}
		a.Groups = SplitGroups(list)
	}
	if force, ok := o.get("force"); ok {
		f, ok := readForce(force)
		if !ok {
			return Refused(CodeJSON)
		}
		a.Force = &f
	}
	a.Name, _ = text(name)
	a.IP, _ = text(ip)
	hash, _ := o.get("key_hash")
	a.KeyHash, _ = text(hash)
	held, _ := o.get("held")
	a.Held = isTrue(held)
	credential, _ := o.get("credential")
	word, _ := text(credential)
	a.Credential = Credential(word)
	a.readOrder(o)
	return a.readKeyFields(o)
}

// readOrder reads the arguments "request", "age" and "replaces". The master uses them to
// tell which of two conflicting requests is newer. "client" travels with them.
func (a *Arguments) readOrder(o object) {
	client, _ := o.get("client")
	a.Client, _ = text(client)
	request, _ := o.get("request")
	a.Request, _ = text(request)
	age, _ := o.get("age")
	a.Age = milliseconds(age)
	replaces, _ := o.get("replaces")
	if ids, _ := text(replaces); ids != "" {
		a.Replaces = strings.Split(ids, ",")
	}
}

// milliseconds reads a duration. Anything but a positive 32-bit integer counts as 0.
func milliseconds(raw json.RawMessage) time.Duration {
	var n int32
	if json.Unmarshal(raw, &n) != nil {
		return 0
	}
	return time.Duration(max(n, 0)) * time.Millisecond
}

// readKeyFields reads and validates the values that end up in client.keys: name, id and
// key. Wazuh stores them unchecked.
func (a *Arguments) readKeyFields(o object) *Refusal {
	if !storable(a.Name) || agent.CheckName(a.Name) != nil {
		return Refused(CodeNoName)
	}
	if id, ok := o.get("id"); ok && !isNull(id) {
		if a.ID, _ = text(id); !validID(a.ID) || strings.Trim(a.ID, "0") == "" {
			return Refused(CodeNoID)
		}
	}
	if key, ok := o.get("key"); ok && !isNull(key) {
		secret, _ := text(key)
		if !storable(secret) {
			return Refused(CodeKey)
		}
		a.Key = agent.NewSecret(secret)
	}
	return nil
}

// storable reports whether text is a valid field for client.keys: 1 to 128 bytes
// without white space or control characters.
func storable(text string) bool {
	return text != "" && len(text) <= maxName &&
		strings.IndexFunc(text, func(r rune) bool { return unicode.IsSpace(r) || unicode.IsControl(r) }) < 0
}

// object holds the members of a JSON object in order. As in Wazuh, lookups ignore case
// and return the first match.
type object []struct {
	name  string
	value json.RawMessage
}

func (o object) get(name string) (json.RawMessage, bool) {
	for _, m := range o {
		if strings.EqualFold(m.name, name) {
			return m.value, true
		}
	}
	return nil, false
}

// readObject parses the JSON object at the start of data.
func readObject(data []byte) (o object, ok bool) {
	d := json.NewDecoder(bytes.NewReader(data))
	if start, err := d.Token(); err != nil || start != json.Delim('{') {
		return nil, false
	}
	for d.More() {
		name, err := d.Token()
		if err != nil {
			return nil, false
		}
		key, isText := name.(string)
		var value json.RawMessage
		if err := d.Decode(&value); err != nil || !isText {
			return nil, false
		}
		o = append(o, struct {
			name  string
			value json.RawMessage
		}{key, value})
	}
	_, err := d.Token()
	return o, err == nil
}

func text(raw json.RawMessage) (string, bool) {
	if len(raw) == 0 || raw[0] != '"' {
		return "", false
	}
	var s string
	err := json.Unmarshal(raw, &s)
	return s, err == nil
}

func isTrue(raw json.RawMessage) bool { return string(raw) == "true" }

func isNull(raw json.RawMessage) bool { return string(raw) == "null" }
