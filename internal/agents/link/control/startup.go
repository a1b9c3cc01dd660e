package control

import (
	"bytes"
	"encoding/json"
	"fmt"
	"log/slog"
	"strings"

	"testudo/internal/agents/enrol/enrolment"
	"testudo/internal/agents/link/listener"
	"testudo/internal/agents/link/traffic"
	"testudo/internal/installation/agent"
)

// Values of the column status_code.
const (
	codeHigherVersion = 1
	codeNoVersion     = 2
	codeShutdown      = 3
)

var (
	higherVersionMessage = []byte(`#!-err {"message":"` + enrolment.TextTooNew + `"}`)
	noVersionMessage     = []byte(`#!-err {"message":"Couldn't retrieve version"}`)
)

// startup answers the first message on a connection. If it refuses the agent, it doesn't
// close the connection or block later keep-alives, because real agents send none after a
// refusal.
func (h *Handler) startup(id agent.ID, from listener.Peer, text []byte) {
	h.log.Debug(fmt.Sprintf("Agent %s sent HC_STARTUP from '%s'", from.Name, from.Remote.Addr()))
	h.c.Files.Stop(from.ID) // stop any file transfer: the agent expects our reply first
	version, known := parseStartup(text)
	switch {
	case !known:
		h.dropped.NoteEach(slog.LevelError, dropNoVersion, "agent "+from.ID, fmt.Sprintf("Error getting version from agent '%s'", from.ID))
		h.reply(id, from, noVersionMessage)
		h.enqueue(id, from, change{kind: traffic.Startup, code: codeNoVersion})
	case !h.c.AllowHigher && enrolment.IsTooNew(version, h.c.Release.Get()):
		if h.c.TooNew != nil {
			h.c.TooNew(id, from, version)
		}
		h.reply(id, from, higherVersionMessage)
		h.enqueue(id, from, change{kind: traffic.Startup, code: codeHigherVersion, version: new("Wazuh " + version)})
	default:
		h.reply(id, from, ackMessage)
		h.enqueue(id, from, change{kind: traffic.Startup})
	}
}

// parseStartup returns the agent's version from a start-up payload such as
// {"version":"v4.7.5"}. Agents before 4.6 send no JSON; for them it returns "" and
// true. It returns false for JSON without a version.
func parseStartup(text []byte) (version string, known bool) {
	var value any
	if json.NewDecoder(bytes.NewReader(text)).Decode(&value) != nil {
		return "", true
	}
	object, _ := value.(map[string]any)
	for name, member := range object {
		if strings.EqualFold(name, "version") {
			version, known = member.(string)
			return version, known
		}
	}
	return "", false
}
