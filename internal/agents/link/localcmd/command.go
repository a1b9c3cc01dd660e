package localcmd

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"testudo/internal/agents/link/listener"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/unixsock"
)

// answer handles one request on queue/sockets/remote: either a JSON command, or a
// request for an agent such as "007 agent getconfig client". Each connection carries
// one request. If the agent is unknown, the connection is closed without a reply.
func (s *Server) answer(ctx context.Context, conn *unixsock.Conn, request []byte) []byte {
	conn.Hangup()
	request = bytes.TrimSuffix(request, []byte{0})
	if len(request) > 0 && request[0] == '{' {
		return s.Command(ctx, request)
	}
	id, text, ok := bytes.Cut(request, []byte(" "))
	if !ok {
		return nil
	}
	answer, err := s.c.Agents.Ask(ctx, string(id), text)
	if errors.Is(err, listener.ErrUnknownAgent) {
		s.log.Error(fmt.Sprintf("(1320): Agent '%s' not found.", logging.Quote(string(id))))
		return nil
	}
	if err != nil {
		return []byte(err.Error())
	}
	return answer[:min(len(answer), maxAnswer)]
}

// Error codes of commands, as numbered by Wazuh.
const (
	errMore       = 1
	errJSON       = 2
	errNoCommand  = 3
	errCommand    = 4
	errParameters = 5
	errNoSection  = 6
	errSection    = 7
	errAgents     = 8
	errLastID     = 10
	errManyAgents = 11
	errAssign     = 12
)

//nolint:misspell // Wazuh's spelling
var errorTexts = map[int]string{
	errMore: "due", errJSON: "Invalid JSON input", errNoCommand: "Empty command", errCommand: "Unrecognized command",
	errParameters: "Empty parameters", errNoSection: "Empty section", errSection: "Unrecognized or not configured section",
	errAgents: "Invalid agents parameter", errLastID: "Empty last id", errManyAgents: "Too many agents",
	errAssign: "Invalid agent or md5 parameter",
}

// parameters holds the parameters of all commands. A missing one is nil.
type parameters struct {
	Section json.RawMessage `json:"section"`
	Agents  json.RawMessage `json:"agents"`
	LastID  json.RawMessage `json:"last_id"`
	Agent   json.RawMessage `json:"agent"`
	MD5     json.RawMessage `json:"md5"`
}

// Command handles {"command":C,"parameters":{…}} and returns
// {"error":N,"message":T,"data":…}. It also serves the requests that workers send to
// the master.
func (s *Server) Command(ctx context.Context, request []byte) []byte {
	var command struct {
		Command    json.RawMessage `json:"command"`
		Parameters json.RawMessage `json:"parameters"`
	}
	if json.NewDecoder(bytes.NewReader(request)).Decode(&command) != nil {
		return failed(errJSON)
	}
	name, ok := jsonString(command.Command)
	if !ok {
		return failed(errNoCommand)
	}
	if name == "getstats" {
		return reply(0, s.statistics())
	}
	var p parameters
	hasParameters := len(command.Parameters) > 0 && json.Unmarshal(command.Parameters, &p) == nil && command.Parameters[0] == '{'
	run := map[string]func(context.Context, *parameters) []byte{
		"getconfig": s.getConfig, "getagentsstats": s.getAgentsStatistics, "assigngroup": s.assignGroup,
	}[name]
	switch {
	case run == nil:
		return failed(errCommand)
	case !hasParameters:
		return failed(errParameters)
	}
	return run(ctx, &p)
}

// jsonString decodes value, and returns false if it isn't a JSON string.
func jsonString(value json.RawMessage) (string, bool) {
	var s *string
	if len(value) == 0 || json.Unmarshal(value, &s) != nil || s == nil {
		return "", false
	}
	return *s, true
}

func failed(code int) []byte {
	return fmt.Appendf(nil, `{"error":%d,"message":"%s","data":{}}`, code, errorTexts[code])
}

func reply(code int, data []byte) []byte {
	message := "ok"
	if code != 0 {
		message = errorTexts[code]
	}
	return fmt.Appendf(nil, `{"error":%d,"message":"%s","data":%s}`, code, message, data)
}

func (s *Server) assignGroup(ctx context.Context, p *parameters) []byte {
	id, isID := jsonString(p.Agent)
	sum, isSum := jsonString(p.MD5)
	number, err := agent.ParseID(id)
	if !isID || !isSum || err != nil || s.c.Groups == nil {
		return failed(errAssign)
	}
	groups, err := s.c.Groups.Assign(ctx, number, strings.ToLower(sum))
	if errors.Is(err, errors.ErrUnsupported) {
		return failed(errAssign)
	} else if err != nil {
		s.log.Error(fmt.Sprintf("Error getting group for agent '%v'", number), "err", err)
		return failed(errAssign)
	}
	name, err := json.Marshal(groups)
	if err != nil {
		return failed(errAssign)
	}
	return reply(0, fmt.Appendf(nil, `{"group":%s}`, name))
}
