// Package findmaster lets workers find the elected master (docs/internals/masters-port.md).
//
// The master sends its Testudo workers the list of master-eligible nodes. A worker saves
// the list, and probes these nodes to learn where to connect.
package findmaster

import (
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"strings"
	"unicode"
)

// Master is a master-eligible node or a witness.
type Master struct {
	Name    string `json:"name"`
	Address string `json:"address"` // HOST:PORT of its cluster port
	Witness bool   `json:"witness,omitempty"`
}

// The session feature and its commands.
const (
	feature       = "masters"
	commandFollow = "t_follow"  // the worker asks for the list and its changes
	commandList   = "t_masters" // the master sends the list
	commandInvite = "t_invite"  // the master asks the worker to become master-eligible
)

const (
	maxMasters = 32
	maxText    = 300       // maximum length of a name or an address, in bytes
	maxMessage = 128 << 10 // bytes; enough for the longest list, even if JSON escapes every byte
)

// message is the payload of commandList and commandInvite, and the content of the saved
// file.
type message struct {
	Masters []Master `json:"masters"`
	Address string   `json:"address,omitempty"` // only in an invitation
}

func (m message) encode() []byte {
	if m.Masters == nil {
		m.Masters = []Master{}
	}
	data, _ := json.Marshal(m) // encoding strings and booleans can't fail
	return data
}

func parseMessage(data []byte) (message, error) {
	var m message
	if len(data) > maxMessage {
		return m, fmt.Errorf("the list of masters is longer than %d bytes", maxMessage)
	}
	if err := json.Unmarshal(data, &m); err != nil {
		return m, fmt.Errorf("the list of masters isn't valid JSON: %w", err)
	}
	switch {
	case m.Masters == nil:
		return m, errors.New(`the list of masters lacks the field "masters"`)
	case len(m.Masters) > maxMasters:
		return m, fmt.Errorf("the list of masters has more than %d entries", maxMasters)
	case m.Address != "" && !isText(m.Address):
		return m, errors.New("the address in the invitation is invalid")
	}
	for i, entry := range m.Masters {
		if _, _, err := net.SplitHostPort(entry.Address); err != nil || !isText(entry.Address) || !isText(entry.Name) {
			return m, fmt.Errorf("entry %d in the list of masters needs a name and an address HOST:PORT", i+1)
		}
	}
	return m, nil
}

// isText reports whether s is safe to put in a log line.
func isText(s string) bool {
	return s != "" && len(s) <= maxText && !strings.ContainsFunc(s, unicode.IsControl)
}
