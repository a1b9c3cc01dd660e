package response

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"

	"testudo/internal/analysis/alerts/agentlabels"
	"testudo/internal/installation/config"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/cjson"
	"testudo/internal/platform/dotted"
	"testudo/internal/platform/jsontext"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/terminal"
)

// Command is a response for agents of other nodes.
type Command struct {
	Agents    []int
	Name      string // the response's name in ar.conf
	Arguments []string
	Alert     json.RawMessage

	isForMany bool // see definition.isForMany
}

// Relayed is the other nodes' answer to a Command.
type Relayed struct {
	Sent   int // the number of agents that got the command
	Missed []Missed
}

// Missed names agents that didn't get a command for one reason, or the node that didn't answer for its agents.
type Missed struct {
	IDs []string
	Err *errcode.Error
}

// Permitted returns the agents of c to which the settings send its command with its arguments. The master
// passes on nothing else for a joined worker. isDefined is false if no response fits.
func (c Command) Permitted(ctx context.Context, a *config.Analysis, db agentlabels.Database) (agents []int, isDefined bool, _ error) {
	isTarget := map[int]bool{}
	for _, d := range newTable(a, slog.New(slog.DiscardHandler)).definitions {
		switch {
		case d.name != c.Name || !slices.Equal(d.extraArgs(), c.Arguments):
		case d.at(all):
			return c.Agents, true, nil
		case d.at(definedAgent):
			for _, id := range d.Agents() {
				isTarget[id] = true
				isDefined = isDefined || slices.Equal(c.Agents, []int{id})
			}
		case d.at(definedGroup):
			isDefined = true
			for agent, err := range agentsOf(ctx, db, d) {
				if err != nil {
					return nil, true, err
				}
				isTarget[agent.ID] = true
			}
		}
	}
	return slices.DeleteFunc(slices.Clone(c.Agents), func(id int) bool { return !isTarget[id] }), isDefined, nil
}

// queueRelays queues a command for agents that aren't connected to this node.
func (r *Responder) queueRelays(m *message, agents []agentRow) error {
	commands, refusal := m.forRelay(agents)
	for _, c := range commands {
		if err := enqueue(r.relays, c); err != nil {
			return err
		}
	}
	return refusal
}

// forRelay returns at most two commands for agents of other nodes, and an error if it leaves agents out. It
// sanitises the alert for both the node and the agent, because the node passes it on unchanged.
func (m *message) forRelay(agents []agentRow) (commands []Command, refusal error) {
	if len(agents) == 0 {
		return nil, nil
	}
	var document cjson.Document
	root, ok := document.Parse(m.alert)
	if !ok {
		return nil, errors.New("the alert is nested too deeply for other nodes")
	}
	var recent, early []int
	var tooOld []string
	for _, agent := range agents {
		switch version, isKnown := dotted.Version(agent.Version); {
		case isKnown && version.Compare(jsonSince) < 0:
			tooOld = append(tooOld, fmt.Sprintf("%03d", agent.ID))
		case isKnown && version.Compare(shellSafeSince) >= 0:
			recent = append(recent, agent.ID)
		default: // assume that an unknown version is old; a worker may know only its own agents' versions
			early = append(early, agent.ID)
		}
	}
	add := func(ids []int, alert string) {
		if len(ids) > 0 {
			commands = append(commands, Command{Agents: ids, Name: m.name, Arguments: m.extraArgs(), Alert: []byte(alert), isForMany: m.isForMany()})
		}
	}
	alert := string(appendWithoutMarkers(nil, root))
	add(recent, alert)
	add(early, shellCharacters.Replace(alert))
	if len(tooOld) > 0 {
		refusal = fmt.Errorf("other nodes can't pass a command to agents older than 4.2.0: %s", terminal.ListFirst(tooOld, maxNamed))
	}
	return commands, refusal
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

// relay sends a command to other nodes, and accounts for each of its agents.
func (r *Responder) relay(ctx context.Context, c Command) {
	if ctx.Err() != nil {
		r.failIf(c.Name, errStopped)
		return
	}
	ctx, cancel := context.WithTimeout(ctx, requestTime)
	defer cancel()
	relayed, err := r.c.Relay(ctx, c)
	if err != nil {
		ids := make([]string, len(c.Agents))
		for i, id := range c.Agents {
			ids[i] = fmt.Sprintf("%03d", id)
		}
		r.failIf(c.Name, fmt.Errorf("no other node took the command for agent %s: %w", terminal.ListFirst(ids, maxNamed), err))
		return
	}
	r.sent.Add(uint64(relayed.Sent))
	for _, missed := range relayed.Missed {
		switch code := missed.Err.Code; {
		case code == errcode.BlockRefused:
			r.whiteListed.Add(uint64(len(missed.IDs)))
			r.spared.Log(r.c.Log, slog.LevelInfo, "No active response on agent "+terminal.ListFirst(missed.IDs, maxNamed)+": "+logging.Cut(missed.Err.Error()))
		case c.isForMany && (code == errcode.AgentInactive || code == errcode.UnknownAgent):
			r.noteAbsent(c.Name, missed.IDs)
		case code == errcode.UnknownNode:
			r.failIf(c.Name, fmt.Errorf("it didn't reach the agents of %s, because that node isn't connected", terminal.ListFirst(missed.IDs, maxNamed)))
		default:
			r.failIf(c.Name, fmt.Errorf("it didn't reach %s: %w", terminal.ListFirst(missed.IDs, maxNamed), missed.Err))
		}
	}
}
