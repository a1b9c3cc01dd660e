package response

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"

	"testudo/internal/installation/config"
	"testudo/internal/platform/cjson"
	"testudo/internal/platform/dotted"
	"testudo/internal/platform/jsontext"
)

// Command is a response for an agent of another node.
type Command struct {
	Agent     int
	Name      string // the response's name in ar.conf
	Arguments []string
	Alert     json.RawMessage
}

// IsDefinedIn reports whether the settings send c, with its arguments, to its agent as a
// "defined-agent". A worker relays no other response.
func (c Command) IsDefinedIn(a *config.Analysis) bool {
	return slices.ContainsFunc(newTable(a, slog.New(slog.DiscardHandler)).definitions, func(d *definition) bool {
		return d.name == c.Name && d.at(definedAgent) && d.Agent() == c.Agent && slices.Equal(d.extraArgs(), c.Arguments)
	})
}

// forRelay returns the command for an agent of another node. It sanitises the alert for
// both that node and the agent, because the node passes it on unchanged.
func (m *message) forRelay(agent agentRow) (Command, error) {
	version, isKnown := dotted.Version(agent.Version)
	if isKnown && version.Compare(jsonSince) < 0 {
		return Command{}, errors.New("a command can't be forwarded to an agent older than 4.2.0")
	}
	var document cjson.Document
	root, ok := document.Parse(m.alert)
	if !ok {
		return Command{}, errors.New("the alert is nested too deeply")
	}
	alert := string(appendWithoutMarkers(nil, root))
	// Assume an unknown version is old; a worker may know only its own agents' versions.
	if !isKnown || version.Compare(shellSafeSince) < 0 {
		alert = shellCharacters.Replace(alert)
	}
	return Command{Agent: agent.ID, Name: m.name, Arguments: m.extraArgs(), Alert: []byte(alert)}, nil
}

// appendWithoutMarkers appends v without the members, at any depth, whose names start
// with "__". A JSON log can put such members into an alert. In a request of the
// distributed API they mark Python objects, and a Wazuh node would run the code that
// they name.
func appendWithoutMarkers(dst []byte, v cjson.Value) []byte {
	if !v.IsObject() && !v.IsArray() {
		return v.Append(dst)
	}
	brackets := "[]"
	if v.IsObject() {
		brackets = "{}"
	}
	dst = append(dst, brackets[0])
	start := len(dst)
	for item := range v.All() {
		if strings.HasPrefix(item.Name(), "__") {
			continue
		}
		if len(dst) > start {
			dst = append(dst, ',')
		}
		if v.IsObject() {
			dst = append(jsontext.AppendRaw(dst, item.Name()), ':')
		}
		dst = appendWithoutMarkers(dst, item)
	}
	return append(dst, brackets[1])
}

func (r *Responder) relay(ctx context.Context, c Command) {
	if ctx.Err() != nil {
		r.fail(c.Name, errStopped)
		return
	}
	ctx, cancel := context.WithTimeout(ctx, requestTime)
	defer cancel()
	if err := r.c.Relay(ctx, c); err != nil {
		r.fail(c.Name, fmt.Errorf("agent %03d isn't connected to this node, and no other node took the command: %w", c.Agent, err))
		return
	}
	r.sent.Add(1)
}
