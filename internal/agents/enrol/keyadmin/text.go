package keyadmin

import (
	"bytes"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"strings"

	"testudo/internal/agents/enrol/enrolment"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/textfile"
)

// ErrText is returned by Import for a line that doesn't hold a key.
var ErrText = errors.New("neither \"ID NAME ADDRESS KEY\" nor the base64 of it")

// Text returns a key in the form that an operator pastes into an agent: the base64 of
// "ID NAME ADDRESS KEY" (docs/internals/enrolment-messages.md#ids-keys-and-addresses).
func Text(k agent.Key) string {
	return base64.StdEncoding.EncodeToString([]byte(k.Line()))
}

// importLine is the length limit of a line of Import's input, in bytes. It is enough
// for the longest line of client.keys encoded in base64.
const importLine = 8 << 10

// Import reads one key per line, either in base64 as Text returns it or in the format
// of client.keys. It skips empty lines and lines that start with '#'. Errors give the
// line number but never the content, which may be secret.
func Import(r io.Reader, take func(agent.Key)) error {
	number := 0
	for line, err := range textfile.Lines(r, importLine) {
		if err != nil {
			return fmt.Errorf("after line %d: %w", number, err)
		}
		number++
		if len(line) == importLine {
			return fmt.Errorf("line %d: %w", number, agent.ErrKeyLineLong)
		}
		text := agent.CleanKeys(strings.TrimSpace(line))
		if text == "" || text[0] == '#' {
			continue
		}
		key, err := parseText([]byte(text))
		if err != nil {
			return fmt.Errorf("line %d: %w", number, err)
		}
		take(key)
	}
	return nil
}

// parseText parses one key. A line without a space is taken to be base64.
func parseText(text []byte) (agent.Key, error) {
	if !bytes.ContainsRune(text, ' ') {
		plain, err := base64.StdEncoding.DecodeString(string(text))
		if err != nil {
			return agent.Key{}, ErrText
		}
		text = bytes.TrimSpace(plain) // "echo KEY | base64" also encodes the trailing newline
	}
	k, counts, err := agent.ParseKey(string(text))
	if err != nil || !counts || k.Removed || len(bytes.Fields(text)) != keyParts || strings.HasPrefix(k.Address, "!") {
		return agent.Key{}, ErrText
	}
	if _, err := enrolment.ParseAddress(k.Address); err != nil {
		return agent.Key{}, ErrText
	}
	return k, nil
}

// keyParts is the number of fields in a line: id, name, address and key.
const keyParts = 4
