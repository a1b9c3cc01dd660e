// Package clusterview collects the state of the whole cluster for the web UI, so
// every node shows the same facts. A node asks only while somebody has a view open, and all its
// open views share an answer for three seconds.
//
// The master knows its workers and their files, and asks each Testudo worker for its
// [Vitals]. A worker asks the master for the result. All of these requests are functions
// of the distributed API, which a Wazuh node doesn't have and never gets.
//
// The results aren't filtered: the caller applies its user's permissions.
package clusterview

import (
	"context"
	"encoding/json"
	"fmt"
	"sync"
	"time"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/call/result"
	"testudo/internal/cluster/exchange/filestate"
	"testudo/internal/cluster/exchange/health"
	"testudo/internal/cluster/exchange/nodeinfo"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/confine"
)

const module = "testudo.survey"

// Timeouts for another node's answer. They are short, because the user's browser waits for
// the answer too.
const (
	workerTimeout = 2 * time.Second
	masterTimeout = 2 * workerTimeout
)

// Config configures a Service. Its callbacks aren't called until the node runs.
type Config struct {
	Node    string
	Home    confine.Dir
	States  *filestate.Store
	Calls   func() dapi.Caller
	Health  func(context.Context) (nodeinfo.Health, error) // the master's answer to get_health
	Reports func(context.Context) []health.Report          // this node's answer to health.Command
	// Own returns the part of this node's vitals that comes from other components. The
	// Service fills in the rest.
	Own func() Vitals
	// Events returns the number of events since the start. It is nil if another program
	// analyses them.
	Events func() uint64

	Master *MasterConfig // nil on a worker
	Worker *WorkerConfig // nil on the master
}

// MasterConfig provides the data that is available only on the master.
type MasterConfig struct {
	Workers func() []nodeinfo.Snapshot
	Absent  func() []member.Departure
	Reports func() []health.Report
}

// WorkerConfig describes a worker's connection to its master.
type WorkerConfig struct {
	Link            func() health.Link
	MasterIsTestudo func() bool
}

// Service answers questions about the cluster on one node. It is safe for concurrent use.
type Service struct {
	cfg     Config
	started time.Time
	meter   *meter

	mu   sync.Mutex // held during a snapshot
	last *Cluster   // the latest snapshot to which the master contributed; may be nil
}

// New returns the Service of a node. The caller must call Run.
func New(cfg Config) *Service { return &Service{cfg: cfg, started: time.Now(), meter: new(meter)} }

// With returns a Service for another role of the same node. It shares the start time and
// the samples of s, so only s needs to be run.
func (s *Service) With(cfg Config) *Service {
	return &Service{cfg: cfg, started: s.started, meter: s.meter}
}

// Functions returns the distributed API functions that nodes use to query each other's
// state.
func (s *Service) Functions() []dapi.Function {
	return []dapi.Function{
		function("vitals", dapi.DistributedMaster, func(context.Context, struct{}) (*Vitals, error) { return s.vitals(), nil }),
		function("log", dapi.DistributedMaster, func(_ context.Context, q logQuery) (logLines, error) { return s.readLog(q) }),
		function("cluster", dapi.LocalMaster, func(ctx context.Context, _ struct{}) (*Cluster, error) {
			if s.cfg.Master == nil {
				return nil, errNotMaster
			}
			return s.snapshot(ctx)
		}),
		function("files", dapi.LocalMaster, s.readFiles),
	}
}

var errNotMaster = errcode.New(errcode.Unspecified, "only the master knows all nodes")

// needs lists the permissions that every function of this package requires. The caller must have
// them for all resources, because the results aren't filtered.
var needs = []dapi.Permission{
	{Action: "cluster:read", Resource: "node:id"}, {Action: "group:read", Resource: "group:id"},
	{Action: "rules:read", Resource: "rule:file"}, {Action: "decoders:read", Resource: "decoder:file"},
	{Action: "lists:read", Resource: "list:file"},
}

// Reader returns the permissions that a node uses to call these functions. They allow
// exactly the actions that those functions need.
var Reader = sync.OnceValues(func() (rbac.Permissions, error) {
	text := `{"rbac_mode":"white"`
	for _, need := range needs {
		text += `,"` + need.Action + `":{"` + need.Resource + `:*":"allow"}`
	}
	return rbac.Parse(json.RawMessage(text + "}"))
})

func function[A, R any](name string, kind dapi.RequestType, run func(context.Context, A) (R, error)) dapi.Function {
	f := dapi.Function{Module: module, Name: name, Type: kind, Needs: needs}
	return dapi.Typed(f, func(ctx context.Context, c *dapi.Call, args A) (result.Result, error) {
		for _, need := range needs {
			if !c.Permissions.AllowsAll(need.Action, need.Resource) {
				return nil, rbac.Denied(need.Resource, "*")
			}
		}
		answer, err := run(ctx, args)
		if err != nil {
			return nil, err
		}
		return result.NewPlain(answer)
	})
}

// ask calls one of the functions on the named node, or on the master if node is empty.
func ask[R any](ctx context.Context, s *Service, node, name string, args any) (answer R, err error) {
	// Require only wazuh-clusterd (this process), because the web UI must work while other
	// daemons are down.
	r := &dapi.Request{Function: dapi.Callable(module, name), Type: dapi.LocalMaster, Services: []string{"wazuh-clusterd"}}
	if r.Permissions, err = Reader(); err != nil {
		return answer, err
	}
	text, err := json.Marshal(args)
	if err != nil {
		return answer, err
	}
	if r.Args, err = result.SplitObject(text); err != nil {
		return answer, err
	}
	if node != "" {
		r.Type = dapi.DistributedMaster
		if err := r.Args.Set("node_id", node); err != nil {
			return answer, err
		}
	}
	reply := s.cfg.Calls().Call(ctx, r)
	defer reply.Done()
	if reply.Err != nil {
		return answer, reply.Err
	}
	plain, ok := reply.Result.(*result.Plain)
	if !ok { // a node that has just left yields a list of failed items instead
		return answer, errcode.New(errcode.UnknownNode, node)
	}
	if err := json.Unmarshal(plain.Body, &answer); err != nil {
		return answer, fmt.Errorf("read the answer of %s.%s: %w", module, name, err)
	}
	return answer, nil
}
