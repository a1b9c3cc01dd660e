package remotectl

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"

	"testudo/internal/agents/enrol/agentsetup"
	"testudo/internal/agents/vulnerability/accepted"
	"testudo/internal/analysis/author/logtest"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/result"
	"testudo/internal/api/functions/fleetapi"
	"testudo/internal/cluster/transport/operator"
	"testudo/internal/feature/confighistory"
	"testudo/internal/installation/config"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/layout"
	"testudo/internal/node/failover"
)

// MastersRequest is a failover.Request of a user of the API. A change of the masters can end the
// connections on which its answer would travel, so the client asks again for the outcome.
type MastersRequest struct {
	failover.Request
	ID string `json:"id,omitempty"` // names the change
	// Again starts nothing. The answer is the outcome of the change ID if this node has run it, and
	// otherwise the status of the election.
	Again bool `json:"again,omitempty"`
}

// Test is a message to or from the logtest socket. It needn't be valid UTF-8.
type Test struct {
	Message []byte `json:"message"`
}

// DoctorQuery asks a node to examine itself.
type DoctorQuery struct {
	Glance bool `json:"glance,omitempty"` // only the quick checks of "testudo status"
}

// Answer runs a command of the node.
type Answer func(ctx context.Context, name string, request []byte) ([]byte, error)

// Service offers the commands as functions of the distributed API.
type Service struct {
	settings func() *config.Config
	answer   Answer
	doctor   func(context.Context, DoctorQuery) any // nil if the node can't examine itself

	examining   chan struct{} // holds a token while doctor runs
	jobs        chan func(context.Context)
	lastMasters atomic.Pointer[job]
}

// job is a change that is running or has run.
type job struct {
	id     string
	done   chan struct{}
	answer []byte
	err    error
}

// New returns a Service that passes admitted requests to answer. The caller must call Run.
func New(settings func() *config.Config, answer Answer, doctor func(context.Context, DoctorQuery) any) *Service {
	return &Service{
		settings:  settings,
		answer:    answer,
		doctor:    doctor,
		examining: make(chan struct{}, 1),
		jobs:      make(chan func(context.Context)),
	}
}

// Run runs the changes until ctx ends. They don't run in their calls, because a call ends with
// the node's role, and with its connection to the worker that has sent it.
func (s *Service) Run(ctx context.Context) error {
	var running sync.WaitGroup
	defer running.Wait()
	for {
		select {
		case run := <-s.jobs:
			running.Go(func() { run(ctx) })
		case <-ctx.Done():
			return nil
		}
	}
}

type arguments struct {
	Command string `json:"command" required:"true"`
	Request string `json:"request"`
	Secret  string `json:"secret"`
}

// Functions implements functions.Part.
func (s *Service) Functions() []dapi.Function {
	function := func(name string, changes bool) dapi.Function {
		f := dapi.Function{Module: "testudo.commands", Name: name, Type: dapi.LocalMaster}
		return dapi.Typed(f, func(ctx context.Context, c *dapi.Call, a arguments) (result.Result, error) {
			answer, err := s.call(ctx, c, a, changes)
			if err == nil {
				return result.NewPlain(map[string]string{"data": string(answer)})
			}
			refusal := *errcode.From(err)
			if (refusal.Code == errcode.Unspecified || refusal.Code == errcode.RemoteText) && ctx.Err() == nil { // the command's own reason
				refusal.Class = errcode.ClassBadRequest
			}
			return nil, &refusal
		})
	}
	return []dapi.Function{function("get_report", false), function("make_change", true)}
}

// call checks a request against the table and the user's permissions, and runs it.
func (s *Service) call(ctx context.Context, c *dapi.Call, a arguments, changes bool) ([]byte, error) {
	text := []byte(a.Request)
	if name := table[a.Command].secret; name != "" && a.Secret != "" {
		var members result.Object
		if json.Unmarshal(text, &members) != nil || members.Set(name, json.RawMessage(a.Secret)) != nil {
			return nil, errors.New("the request or its secret isn't valid JSON")
		}
		text = members.JSON()
	}
	r, request, err := parse(a.Command, text)
	if err != nil {
		r.needs = nodes // only a reader learns which commands exist
	}
	for _, n := range r.needs {
		if !n.isMet(c.Permissions) {
			return nil, errcode.New(errcode.PermissionDenied, fmt.Sprintf("the command needs %s on %s:%s", n.action, n.kind, n.id))
		}
	}
	switch {
	case err != nil:
		return nil, err
	case r.Changes != changes:
		return nil, errors.New("a change needs POST, and a report GET")
	case changes:
		return s.change(ctx, c, a.Command, request)
	}
	return s.run(ctx, c, a.Command, request)
}

// change runs a request as a job, and waits for its outcome.
func (s *Service) change(ctx context.Context, c *dapi.Call, name string, request any) ([]byte, error) {
	masters, _ := request.(MastersRequest)
	j := s.lastMasters.Load()
	switch {
	case !masters.Again:
		j = &job{id: masters.ID, done: make(chan struct{})}
		work := func(ctx context.Context) {
			j.answer, j.err = s.run(ctx, c, name, request)
			close(j.done)
		}
		select {
		case s.jobs <- work:
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
		if j.id != "" {
			s.lastMasters.Store(j)
		}
	case j == nil || j.id != masters.ID:
		return s.run(ctx, c, name, failover.Request{Op: failover.OpStatus})
	}
	select {
	case <-j.done:
		return j.answer, j.err
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

// run answers a request that the table has admitted.
func (s *Service) run(ctx context.Context, c *dapi.Call, name string, request any) ([]byte, error) {
	dir := s.settings().Home
	switch r := request.(type) {
	case confighistory.Request:
		r.User = c.User
		r.Account = ""
		if !fleetapi.SeesAllFindings(c.Permissions) {
			r.Denied = []string{accepted.Path}
		}
		request = r
	case FileQuery:
		return encode(r.run(ctx, dir))
	case agentsetup.Options:
		return encode(s.setup(c, r))
	case NewAgent:
		return encode(r.add(ctx, c, dir))
	case Keys:
		return encode(r.importInto(ctx, c, dir))
	case DoctorQuery:
		return s.examine(ctx, r)
	case Test:
		reply, err := logtest.Ask(ctx, filepath.Join(dir, layout.LogtestSocket), r.Message)
		return encode(Test{reply}, err)
	}
	if name == Export.Name {
		return encode(export(c, dir))
	}
	payload, isRaw := request.([]byte)
	if !isRaw {
		payload, _ = json.Marshal(request) // can't fail: it was decoded from JSON
	}
	ctx, cancel := context.WithTimeout(ctx, Masters.Timeout) // the longest; a change has no other limit
	defer cancel()
	answer, err := s.answer(ctx, name, payload)
	if err != nil || allAgents.isMet(c.Permissions) {
		return answer, err
	}
	return withholdMachines(name, answer)
}

// examine runs one doctor at a time, because each loads the ruleset and reads whole databases in
// the node's process. It fails if ctx ends, because the doctor then skips checks.
func (s *Service) examine(ctx context.Context, q DoctorQuery) ([]byte, error) {
	if s.doctor == nil {
		return nil, operator.Unknown(Doctor.Name)
	}
	select {
	case s.examining <- struct{}{}:
		defer func() { <-s.examining }()
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
	report := s.doctor(ctx, q)
	return encode(report, context.Cause(ctx))
}

func encode[T any](answer T, err error) ([]byte, error) {
	if err != nil {
		return nil, err
	}
	return json.Marshal(answer)
}

// setup shows the enrolment password only to users who can also read it in the node's settings.
func (s *Service) setup(c *dapi.Call, o agentsetup.Options) (*agentsetup.Setup, error) {
	o.HidePassword = !c.MaySeeClusterKey()
	setup, err := agentsetup.New(s.settings(), o)
	if err != nil {
		return nil, err
	}
	for i, note := range setup.Notes {
		setup.Notes[i] = strings.ReplaceAll(note, "this machine", "the machine of "+c.Node)
	}
	if o.HidePassword && setup.Password != "" {
		setup.Notes = append(setup.Notes, "replace "+agentsetup.Placeholder+" with the enrolment password; to see it, you need cluster:update_config")
	}
	return setup, nil
}
