package config

import (
	"bytes"
	"slices"

	"testudo/internal/platform/jsontext"
	"testudo/internal/platform/sorted"
)

// jsonMember is one member of a JSON object.
type jsonMember struct {
	name  string
	value any
}

// JSON returns the <cluster> section in the form that local programs expect
// (docs/internals/local-socket.md#requests-from-clients). "port" is a number, "disabled"
// is a boolean, and the other values are strings. The result includes unknown options,
// and the cluster key and passwords in plain text.
func (c *Cluster) JSON() ([]byte, error) {
	members := []jsonMember{
		{"name", c.Name}, {"node_name", c.NodeName}, {"node_type", string(c.Role)}, {"key", c.Key.Reveal()},
		{"port", c.Port}, {"bind_addr", c.BindAddr}, {"nodes", c.Nodes}, {"hidden", c.Hidden}, {"disabled", c.Disabled},
	}
	extra := make([]jsonMember, 0, len(c.Extra))
	for _, name := range sorted.Keys(c.Extra) {
		extra = append(extra, jsonMember{name, c.Extra[name]})
	}
	if c.HAProxy != nil {
		extra = append(extra, jsonMember{haproxySection, c.HAProxy.members()})
	}
	var b bytes.Buffer
	err := writeObject(&b, slices.Concat(members, extra))
	return b.Bytes(), err
}

func writeObject(b *bytes.Buffer, members []jsonMember) error {
	before := "{"
	for _, m := range members {
		b.WriteString(before)
		before = ", "
		if err := writeJSON(b, m.name); err != nil {
			return err
		}
		b.WriteString(": ")
		if err := writeJSON(b, m.value); err != nil {
			return err
		}
	}
	b.WriteByte('}')
	return nil
}

// writeJSON writes a value as Python's json.dumps does, with a blank after each comma.
func writeJSON(b *bytes.Buffer, value any) error {
	if members, ok := value.([]jsonMember); ok {
		return writeObject(b, members)
	}
	list, ok := value.([]string)
	if !ok {
		text, err := jsontext.Marshal(value)
		b.Write(text)
		return err
	}
	before := ""
	b.WriteByte('[')
	for _, text := range list {
		b.WriteString(before)
		before = ", "
		if err := writeJSON(b, text); err != nil {
			return err
		}
	}
	b.WriteByte(']')
	return nil
}
