package jsontext

import (
	"bytes"
	"encoding/json"
)

// Marshal is like json.Marshal, but leaves <, > and & unescaped, as Wazuh does.
func Marshal(v any) (json.RawMessage, error) {
	var text bytes.Buffer
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(v); err != nil {
		return nil, err
	}
	return bytes.TrimSuffix(text.Bytes(), []byte("\n")), nil
}
