package agentapi

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"strings"

	"testudo/internal/agents/enrol/enrolment"
	"testudo/internal/agents/enrol/registrar"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/lazyregexp"
	"testudo/internal/platform/unixsock"
)

const (
	maxAgentName = 128
	minKeyLength = 64 // shortest key that add_agent accepts
)

// agentName matches valid agent names. The check is needed because Wazuh's enrolment
// daemon accepts any name, even one that would corrupt client.keys.
var agentName = lazyregexp.New(`^[A-Za-z0-9_.%-]+$`)

// enrolKey matches valid agent keys. Keys are validated for the same reason as names: an
// invalid one could corrupt client.keys.
var enrolKey = lazyregexp.New(`^[A-Za-z0-9]+$`)

// askEnrolment sends one request to the enrolment daemon on a new connection. It fails
// with error 1726 if the daemon is not running. If the daemon rejects the request, the
// refusal callback converts the rejection to an error.
func (x *Changes) askEnrolment(ctx context.Context, request enrolment.Message, refusal func(*enrolment.Refusal) error) (enrolment.Answer, error) {
	answer, err := registrar.Ask(ctx, x.cfg.Dir, x.cfg.SocketTimeout, request)
	switch {
	case unixsock.IsDialError(err):
		return enrolment.Answer{}, errcode.Wrap(errcode.RegistrarAbsent, nil, err)
	case err != nil:
		return enrolment.Answer{}, errcode.Wrap(errcode.SocketIO, layout.EnrolSocket, err)
	case answer.Refusal != nil && answer.Refusal.Code == enrolment.CodeMasterChanged:
		return enrolment.Answer{}, errcode.New(errcode.MasterChanged, nil)
	case answer.Refusal != nil:
		return enrolment.Answer{}, refusal(answer.Refusal)
	}
	return answer, nil
}

type addArgs struct {
	Name  string    `json:"name"`
	ID    *string   `json:"agent_id"`
	Key   *string   `json:"key"`
	IP    *string   `json:"ip"`
	Force forceArgs `json:"force"`
}

// forceArgs are the conditions under which a new agent replaces a conflicting one.
type forceArgs struct {
	Enabled      bool `json:"enabled"`
	Disconnected *struct {
		Enabled *bool           `json:"enabled"`
		Value   json.RawMessage `json:"value"`
	} `json:"disconnected_time"`
	Registered json.RawMessage `json:"after_registration_time"`
}

// addAgent implements add_agent: it enrols an agent and returns its ID and its key,
// encoded for import on the agent. The enrolment daemon writes the database row after
// it has stored the key.
func (x *Changes) addAgent(ctx context.Context, c *dapi.Call, a addArgs) (result.Result, error) {
	if err := requireMaster(c); err != nil {
		return nil, err
	}
	if !c.Permissions.Allows("agent:create", noResource+":*") {
		return nil, rbac.Denied(noResource)
	}
	wanted, err := a.check()
	if err != nil {
		return nil, err
	}
	made, err := x.askEnrolment(ctx, enrolment.Message{Function: enrolment.FunctionAdd, Arguments: wanted}, func(r *enrolment.Refusal) error {
		switch r.Code {
		case enrolment.CodeNameUsed:
			return errcode.New(errcode.AgentNameTaken, wanted.Name)
		case enrolment.CodeAddressUsed, enrolment.CodeNoAddress:
			return errcode.New(errcode.AgentAddressTaken, wanted.IP)
		case enrolment.CodeIDUsed:
			return errcode.New(errcode.AgentIDTaken, wanted.ID)
		}
		return errcode.New(errcode.RegisterFailed, r.Text)
	})
	if err == nil && made.ID == "" {
		err = errcode.Wrap(errcode.SocketIO, layout.EnrolSocket, enrolment.ErrAnswer)
	}
	if err != nil {
		return nil, err
	}
	line := strings.Join([]string{made.ID, made.Name, made.IP, made.Key.Reveal()}, " ")
	return result.NewPlain(map[string]any{"data": map[string]string{
		"id": made.ID, "key": base64.StdEncoding.EncodeToString([]byte(line)),
	}})
}

// check validates the request's arguments and converts them to those of the enrolment
// daemon. It rejects anything that would corrupt client.keys, because Wazuh's daemon
// does no such validation.
func (a addArgs) check() (n enrolment.Arguments, err error) {
	wrong := func(argument, meaning string) (enrolment.Arguments, error) {
		reason := fmt.Sprintf("argument %q is not a valid %s", argument, meaning)
		return enrolment.Arguments{}, &errcode.Error{Code: errcode.RegisterFailed, Class: errcode.ClassBadRequest, Extra: reason}
	}
	n.Name = a.Name
	switch {
	case len(a.Name) > maxAgentName:
		return n, errcode.New(errcode.AgentNameLong, nil)
	case !agentName.MatchString(a.Name), agent.CheckName(a.Name) != nil:
		return wrong("name", "agent name")
	}
	n.IP = enrolment.AnyAddress
	if a.IP != nil {
		n.IP = *a.IP
	}
	if _, err := enrolment.ParseAddress(n.IP); err != nil {
		return n, errcode.New(errcode.AgentAddressTaken, n.IP)
	}
	if a.ID != nil {
		id, err := agent.ParseID(*a.ID)
		if err != nil || id == agent.Manager {
			return wrong("agent_id", "agent ID")
		}
		n.ID = id.String()
	}
	if a.Key != nil {
		if len(*a.Key) < minKeyLength {
			return n, errcode.New(errcode.AgentKeyShort, nil)
		}
		if !enrolKey.MatchString(*a.Key) {
			return wrong("key", "agent key")
		}
		n.Key = agent.NewSecret(*a.Key)
	}
	rules, ok := a.Force.withDefaults()
	if !ok {
		return wrong("force", "replacement rule")
	}
	n.Force = &rules // without it, the rules of <auth> would replace agents
	return n, nil
}

// withDefaults fills in the missing "force" settings, because the enrolment daemon
// needs either all of them or none. Durations default to one hour. ok is false if a
// duration is invalid.
func (f *forceArgs) withDefaults() (e enrolment.Force, ok bool) {
	e, ok = enrolment.DefaultForce(), true
	e.Enabled = f.Enabled
	if f.Registered != nil {
		e.AfterRegistration, ok = enrolment.ParseTime(f.Registered)
	}
	if d := f.Disconnected; d != nil {
		if d.Enabled != nil {
			e.DisconnectedEnabled = *d.Enabled
		}
		if d.Value != nil && ok {
			e.Disconnected, ok = enrolment.ParseTime(d.Value)
		}
	}
	return e, ok
}
