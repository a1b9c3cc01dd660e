package managerapi

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"strings"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/textfile"
)

// component is a part of a Wazuh installation that can report its active configuration.
type component struct {
	name   string
	socket string
	json   bool // true if the daemon takes JSON requests, false if it takes plain text
}

// components must stay sorted by name, because error 1101 lists them in this order.
var components = []component{
	{"agent", layout.AnalysisSocket, true},
	{"agentless", socketDir + "agentless", false},
	{"analysis", layout.AnalysisSocket, true},
	{"auth", socketDir + "auth", false},
	{"com", comSocket, false},
	{"csyslog", socketDir + "csyslog", false},
	{"integrator", socketDir + "integrator", false},
	{"logcollector", socketDir + "logcollector", false},
	{"mail", socketDir + "mail", false},
	{"monitor", socketDir + "monitor", false},
	{"request", layout.ListenerSocket, true},
	{"syscheck", socketDir + "syscheck", false},
	{"wazuh-db", layout.DatabaseSocket, true},
	{"wmodules", socketDir + "wmodules", false},
}

const (
	maxPasswordBytes = 4096
	maxConfigName    = 256 // maximum length in bytes of a configuration section's name
)

type activeArgs struct {
	Component string `json:"component"`
	Config    string `json:"config"`
}

func (a *API) activeConf(ctx context.Context, c *dapi.Call, args activeArgs) (result.Result, error) {
	r := a.newNodeResult("Active configuration was successfully read", "Could not read active configuration",
		"Could not read active configuration")
	return a.runIfPermitted(c, "read", r, func() error {
		conf, err := a.queryActiveConfig(ctx, args)
		switch {
		case err != nil:
			return a.failNode(c, r, err)
		case len(conf) == 0:
			return nil
		case args.Config == "cluster" && a.hidesKey(c):
			text, _ := a.confText() // ignore the error: keyHider still masks the running node's key
			return r.Add(json.RawMessage(a.keyHider(string(text)).Replace(string(conf.JSON()))))
		}
		return r.Add(conf)
	})
}

// findComponent returns the component that a request names. Errors:
// errcode.ComponentMissing, UnknownComponent, ConfigUnknown.
func findComponent(args activeArgs) (component, error) {
	if args.Component == "" || args.Config == "" {
		return component{}, errcode.New(errcode.ComponentMissing, nil)
	}
	names := make([]string, len(components))
	for i, part := range components {
		if part.name != args.Component {
			names[i] = part.name
			continue
		}
		if len(args.Config) > maxConfigName || strings.ContainsFunc(args.Config, func(r rune) bool { return r <= ' ' || r > '~' }) {
			return part, unknownConfig(errcode.ConfigUnknown, args)
		}
		return part, nil
	}
	return component{}, errcode.New(errcode.UnknownComponent, "Valid components: "+strings.Join(names, ", "))
}

func unknownConfig(code errcode.Code, args activeArgs) error {
	return errcode.New(code, args.Component+":"+args.Config)
}

// queryActiveConfig asks a local daemon for its active configuration. A bad request
// results in errcode.SocketRefused, ComponentSilent, ConfigUnknown or an error of
// findComponent.
func (a *API) queryActiveConfig(ctx context.Context, args activeArgs) (result.Object, error) {
	part, err := findComponent(args)
	if err != nil {
		return nil, err
	}
	if a.cfg.Section != nil {
		if section, replaced := a.cfg.Section(part.name, args.Config); replaced {
			return encodeSection(section, args)
		}
	}
	text := []byte("getconfig " + args.Config)
	if part.json {
		if text, err = newMessage("getconfig", map[string]any{"section": args.Config}); err != nil {
			return nil, err
		}
	}
	answer, err := a.ask(ctx, part.socket, text)
	switch {
	case errors.Is(err, errNoSocket):
		return nil, notConfigured(part.name)
	case err != nil:
		return nil, err
	case part.json:
		return a.fromJSON(args, answer)
	}
	return a.fromText(args, answer)
}

// encodeSection converts a section returned by Config.Section to a JSON object. A nil
// section gives errcode.ConfigUnknown.
func encodeSection(section any, args activeArgs) (result.Object, error) {
	if section == nil {
		return nil, unknownConfig(errcode.ConfigUnknown, args)
	}
	text, err := json.Marshal(section)
	if err != nil {
		return nil, err
	}
	return decodeObject(text)
}

// notConfigured returns the error for a component whose socket does not exist.
func notConfigured(component string) *errcode.Error {
	return &errcode.Error{
		Code: errcode.SocketRefused, Class: errcode.ClassBadRequest,
		Extra: "Please verify that the component '" + component + "' is properly configured",
	}
}

func (a *API) fromJSON(args activeArgs, answer []byte) (result.Object, error) {
	v, err := parseJSONReply(answer)
	if err != nil {
		return nil, err
	}
	if *v.Error != 0 {
		return nil, unknownConfig(configErrorCode(cmp.Or(string(v.Data), v.Message)), args)
	}
	return a.withPassword(v.Data)
}

func (a *API) fromText(args activeArgs, answer []byte) (result.Object, error) {
	word, rest, err := splitTextReply(answer)
	if err != nil {
		return nil, err
	}
	if word != "ok" {
		return nil, unknownConfig(configErrorCode(string(rest)), args)
	}
	return a.withPassword(rest)
}

// configErrorCode maps a daemon's error reply to "getconfig" to an API error code.
func configErrorCode(reply string) errcode.Code {
	if strings.Contains(reply, "No such file or directory") || strings.Contains(reply, "Cannot send request") {
		return errcode.ComponentSilent
	}
	return errcode.ConfigUnknown
}

// withPassword decodes a daemon's configuration. If it is wazuh-authd's and has
// use_password enabled, withPassword adds the enrolment password to it, as Wazuh does.
func (a *API) withPassword(data []byte) (result.Object, error) {
	conf, err := decodeObject(data)
	if err != nil {
		return nil, err
	}
	var auth struct {
		UsePassword string `json:"use_password"`
	}
	if err := json.Unmarshal(conf.Get("auth"), &auth); err != nil || auth.UsePassword != "yes" {
		return conf, nil //nolint:nilerr // no valid auth section, so no password
	}
	saved, readErr := readFile(a.path(layout.EnrolPassword), maxPasswordBytes)
	password, err := textfile.FirstLine(saved)
	if readErr != nil || err != nil {
		return conf, nil //nolint:nilerr // no password file, so nothing to add
	}
	return conf, conf.Set("authd.pass", password)
}

// decodeObject decodes a JSON object in the reply of a daemon or an agent. It returns
// errBadReply if data is not an object, or has a type marker.
func decodeObject(data []byte) (result.Object, error) {
	conf, err := result.ReadObject(data, result.Limits{Bytes: maxReplyBytes})
	if err != nil || result.HasTypeMarker(data) {
		return nil, errBadReply
	}
	return conf, nil
}

type agentConfigArgs struct {
	Agents []string `json:"agent_list"`
	activeArgs
}

// agentConfig implements get_agent_config: it returns an agent's active configuration.
func (a *API) agentConfig(ctx context.Context, c *dapi.Call, args agentConfigArgs) (result.Result, error) {
	named := args.Agents
	if len(named) == 0 {
		return nil, &dapi.ArgumentError{Function: moduleAgent + ".get_agent_config", Reason: "agent_list is empty"}
	}
	scope, err := a.resolveAgents(ctx, c, named[:1])
	if err != nil {
		return nil, err
	}
	if len(scope.found) == 0 {
		return nil, errcode.New(errcode.UnknownAgent, nil)
	}
	target := scope.found[0]
	if target.status != "active" {
		return nil, errcode.New(errcode.ActiveOnly, nil)
	}
	if !target.atLeast(3, 7, 0) {
		return nil, &errcode.Error{Code: errcode.AgentTooOld, Class: errcode.ClassInternal, Extra: "Minimum required version is Wazuh v3.7.0"}
	}
	conf, err := a.queryAgentConfig(ctx, target.id, args.activeArgs)
	if err != nil {
		return nil, err
	}
	return result.NewPlain(map[string]result.Object{"data": append(result.Object{}, conf...)})
}

// queryAgentConfig asks an agent for its active configuration through wazuh-remoted.
// Agent 0 is the manager, whose daemons are asked directly.
func (a *API) queryAgentConfig(ctx context.Context, id agent.ID, args activeArgs) (result.Object, error) {
	if id == 0 {
		return a.queryActiveConfig(ctx, args)
	}
	if _, err := findComponent(args); err != nil {
		return nil, err
	}
	answer, err := a.ask(ctx, layout.ListenerSocket, []byte(id.String()+" "+args.Component+" getconfig "+args.Config))
	if errors.Is(err, errNoSocket) {
		return nil, &errcode.Error{Code: errcode.SocketRefused, Class: errcode.ClassInternal, Extra: a.path(layout.ListenerSocket)}
	} else if err != nil {
		return nil, err
	}
	return a.fromText(args, answer)
}
