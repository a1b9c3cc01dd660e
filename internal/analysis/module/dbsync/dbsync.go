// Package dbsync keeps the manager's copy of an agent's file and inventory tables in sync
// with the agent (docs/reference/modules.md).
//
// The agent sends the checksum of a range of rows. If the database holds something
// else, the manager says so, and the agent halves the range, down to single rows, which it sends.
// If the database has no rows in the range, the agent sends them all. If it lacks the table, the
// manager doesn't reply.
package dbsync

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/module"
	"testudo/internal/platform/cjson"
	"testudo/internal/platform/fold"
)

// maxMessage is the maximum size in bytes of a request to the database, and of a reply to
// an agent.
const maxMessage = 65535

// components maps each table that an agent may synchronise to the socket of the module that
// keeps this node's own table ("" if there is none). It is also an allow list: the name is
// used as the command of a database request, so no other name may be accepted.
var components = map[string]module.Socket{
	"syscheck":                      module.SyscheckSocket,
	"fim_file":                      module.SyscheckSocket,
	"fim_registry":                  "",
	"fim_registry_key":              "",
	"fim_registry_value":            "",
	"syscollector_hotfixes":         module.ModulesSocket,
	"syscollector_hwinfo":           module.ModulesSocket,
	"syscollector_network_address":  module.ModulesSocket,
	"syscollector_network_iface":    module.ModulesSocket,
	"syscollector_network_protocol": module.ModulesSocket,
	"syscollector_osinfo":           module.ModulesSocket,
	"syscollector_packages":         module.ModulesSocket,
	"syscollector_ports":            module.ModulesSocket,
	"syscollector_processes":        module.ModulesSocket,

	// Agents send these since Wazuh 4.14.
	"syscollector_browser_extensions": module.ModulesSocket,
	"syscollector_groups":             module.ModulesSocket,
	"syscollector_services":           module.ModulesSocket,
	"syscollector_users":              module.ModulesSocket,
}

// lacksTable is the start of the error reply from a wazuh-db that is too old to have a
// component's table.
const lacksTable = "err Invalid Syscollector query syntax, near 'syscollector_"

// These errors use Wazuh's wording, which operators search for.
var (
	errJSON      = errors.New("dbsync: Cannot parse JSON")
	errComponent = errors.New("dbsync: Corrupt message: cannot get component member")
	errType      = errors.New("dbsync: Corrupt message: cannot get type member")
	errData      = errors.New("dbsync: Corrupt message: cannot get data member")
	errLongQuery = errors.New("dbsync: Cannot build query: input is too long")
	errLongReply = errors.New("dbsync: Cannot build query for agent: query is too long")
)

// Decoder handles synchronisation messages. It is not safe for concurrent use.
type Decoder struct {
	env      module.Env
	document cjson.Document
	buffer   []byte
}

// New returns a Decoder.
func New(env module.Env) *Decoder { return &Decoder{env: env} }

// message is a valid synchronisation message.
type message struct {
	agent     string
	component string // a key in the components map
	verb      string // the database command for the message's type
	data      cjson.Value
}

const checkPrefix, saveVerb = "integrity_check_", "save2"

// Decode implements module.Decoder. No synchronisation message goes on to the rules.
func (d *Decoder) Decode(ctx context.Context, e *event.Event) (toRules bool, err error) {
	m, err := d.parse(e)
	if err != nil {
		return false, err
	}
	d.buffer = m.data.Append(appendWords(d.buffer[:0], "agent", m.agent, m.component, m.verb))
	if len(d.buffer) > maxMessage {
		return false, errLongQuery
	}
	if m.verb != saveVerb { // an agent repeats "integrity_clear" too, which a query answers from memory
		return false, d.check(ctx, m, string(d.buffer))
	}
	if err := d.env.Database.Post(ctx, string(d.buffer)); err != nil {
		return false, fmt.Errorf("dbsync: Cannot communicate with database: %w", err)
	}
	return false, nil
}

func (d *Decoder) parse(e *event.Event) (message, error) {
	root, ok := module.ParseLog(e, &d.document)
	if !ok {
		return message{}, errJSON
	}
	component, kind := root.Get("component"), root.Get("type")
	m := message{agent: e.AgentID, component: component.Text(), verb: verbOf(kind.Text()), data: root.Get("data")}
	_, isKnown := components[m.component]
	switch {
	case !component.IsString():
		return m, errComponent
	case !kind.IsString():
		return m, errType
	case m.verb == "":
		return m, fmt.Errorf("dbsync: Wrong message type '%.64s' received from agent %s", kind.Text(), m.agent)
	case !m.data.IsObject():
		return m, errData
	case !isKnown:
		return m, fmt.Errorf("dbsync: unknown component %.64q", m.component)
	}
	return m, nil
}

// verbOf returns the database command for a type of message, or "" for an unknown type.
func verbOf(kind string) string {
	switch kind {
	case "state":
		return saveVerb
	case "integrity_clear":
		return kind
	}
	// Accept any lower-case word after the prefix. Agents send "global", "left" or "right";
	// for other words the database only compares the checksums, which is harmless.
	if word, ok := strings.CutPrefix(kind, checkPrefix); ok && strings.Trim(word, "abcdefghijklmnopqrstuvwxyz") == "" {
		return kind
	}
	return ""
}

// check asks the database to compare the checksum of a range, and tells the agent if it
// differs.
func (d *Decoder) check(ctx context.Context, m message, request string) error {
	answer, err := d.env.Database.Query(ctx, request)
	if err != nil {
		return fmt.Errorf("dbsync: Cannot get response from database: %w", err)
	}
	switch status, result, _ := strings.Cut(answer, " "); {
	case strings.HasPrefix(answer, lacksTable):
		return nil // don't reply, or the agent would send rows that can't be stored
	case status != "ok":
		return fmt.Errorf("dbsync: Bad response from database: %.128s", result)
	case result == "":
		return nil
	default:
		return d.reply(m, result)
	}
}

// reply tells the agent the result of comparing a range of rows, "checksum_fail" or
// "no_data", and repeats the range.
func (d *Decoder) reply(m message, result string) error {
	to, text := module.AgentQueue, d.buffer[:0]
	if m.agent != "000" {
		text = appendWords(text, "(msg_to_agent) [] N!S", m.agent)
	} else if to = components[m.component]; to == "" {
		return fmt.Errorf("dbsync: unknown location '%s'", m.component)
	}
	text = append(appendWords(text, m.component, "dbsync", result), '{')
	start := len(text)
	for member := range m.data.All() {
		if name := member.Name(); fold.Equal(name, "tail") || fold.Equal(name, "checksum") {
			continue
		}
		if len(text) > start {
			text = append(text, ',')
		}
		text = member.AppendMember(text)
	}
	text = append(text, '}')
	if len(text) > maxMessage {
		return errLongReply
	}
	d.env.Sender.Send(to, string(text))
	return nil
}

// appendWords appends each word and a space after it.
func appendWords(dst []byte, words ...string) []byte {
	for _, word := range words {
		dst = append(append(dst, word...), ' ')
	}
	return dst
}
