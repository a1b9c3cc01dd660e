package service

import (
	"context"
	"encoding/json"
	"fmt"

	"testudo/internal/platform/jsontext"
	"testudo/internal/platform/unixsock"
)

// Error codes in replies on the control socket.
const (
	controlOK = iota
	controlDue
	controlBadJSON
	controlNoCommand
	controlUnknownCommand
	controlNoParameters
	controlNoSection
	controlUnknownSection
	controlBadAgents
	controlNoAnswer
	controlNoLastID
	controlTooMany
)

//nolint:misspell // Wazuh's texts
var controlTexts = [...]string{
	"ok", "due", "Invalid JSON input", "Empty command", "Unrecognized command", "Empty parameters", "Empty section",
	"Unrecognized or not configured section", "Invalid agents parameter", "Error getting agents from DB", "Empty last id", "Too many agents",
}

// maxAsked limits the agents in one "getagentsstats" request. A list of this many or
// more is rejected as too large.
const maxAsked = 75

// serveControl answers requests on the control socket until ctx ends.
func (s *Service) serveControl(ctx context.Context) error {
	limits := unixsock.DefaultLimits()
	limits.Descriptors, limits.Metrics = s.c.Descriptors, s.c.Metrics
	limits.Reply = 64 << 20 // large enough for all rules of a big ruleset
	server := unixsock.NewServer(unixsock.LengthPrefix(), limits, s.log)
	return server.Serve(ctx, s.control, func(ctx context.Context, conn *unixsock.Conn, request []byte) []byte {
		conn.Hangup() // one request per connection
		return s.reply(ctx, request)
	})
}

// reply returns the encoded reply to a control request.
func (s *Service) reply(ctx context.Context, request []byte) []byte {
	code, data := s.answer(ctx, request)
	if data == nil {
		data = struct{}{}
	}
	reply, err := jsontext.Marshal(struct {
		Error   int    `json:"error"`
		Message string `json:"message"`
		Data    any    `json:"data"`
	}{code, controlTexts[code], data})
	if err != nil {
		s.log.Error("Can't encode a reply on the analysis socket", "error", err)
		return nil
	}
	return reply
}

func (s *Service) answer(ctx context.Context, request []byte) (code int, data any) {
	var r struct {
		Command    any             `json:"command"`
		Parameters json.RawMessage `json:"parameters"`
	}
	if json.Unmarshal(request, &r) != nil {
		return controlBadJSON, nil
	}
	command, ok := r.Command.(string)
	if !ok {
		return controlNoCommand, nil
	}
	var parameters map[string]any
	hasParameters := json.Unmarshal(r.Parameters, &parameters) == nil && parameters != nil
	switch command {
	case "getstats":
		return controlOK, s.stats()
	case "reload-ruleset":
		return s.reloadRuleset(ctx)
	case "getagentsstats":
		if !hasParameters {
			return controlNoParameters, nil
		}
		return s.agentsStats(ctx, parameters)
	case "getconfig":
		if !hasParameters {
			return controlNoParameters, nil
		}
		section, ok := parameters["section"].(string)
		if !ok {
			return controlNoSection, nil
		}
		if data = s.section(section); data == nil {
			return controlUnknownSection, nil
		}
		return controlOK, data
	}
	return controlUnknownCommand, nil
}

// agentsStats answers the "getagentsstats" command, either for a list of agents or for
// one page of the connected agents, starting after the id "last_id".
func (s *Service) agentsStats(ctx context.Context, parameters map[string]any) (code int, data any) {
	switch agents := parameters["agents"].(type) {
	case []any:
		if len(agents) >= maxAsked {
			return controlTooMany, nil
		}
		ids := make([]int, 0, len(agents))
		for _, agent := range agents {
			id, ok := agent.(float64)
			if !ok {
				return controlBadAgents, nil
			}
			ids = append(ids, int(id))
		}
		if len(ids) == 0 {
			return controlBadAgents, nil
		}
		return controlOK, s.agentStats(ids)
	case string:
		if agents != "all" {
			break
		}
		last, ok := parameters["last_id"].(float64)
		if !ok || last < 0 {
			return controlNoLastID, nil
		}
		ids, more, err := s.activeAgents(ctx, int(last), maxAsked)
		if err != nil {
			s.log.Error(fmt.Sprintf("Can't list the connected agents for getagentsstats: %v", err))
			return controlNoAnswer, nil
		}
		if more || len(ids) >= maxAsked {
			return controlDue, s.agentStats(ids)
		}
		return controlOK, s.agentStats(ids)
	}
	return controlBadAgents, nil
}
