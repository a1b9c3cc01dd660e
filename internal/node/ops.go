package node

import (
	"context"
	"fmt"
	"net"
	"time"

	"testudo/internal/api/dapi"
	"testudo/internal/api/localsock"
	"testudo/internal/cluster/filestate"
	"testudo/internal/cluster/integrity"
	"testudo/internal/cluster/member"
	"testudo/internal/cluster/nodeinfo"
	"testudo/internal/cluster/why"
	"testudo/internal/platform/opshttp"
	"testudo/internal/platform/status"
)

// Status is what /status shows.
type Status struct {
	Node       string             `json:"node"`
	Role       string             `json:"role"`
	Version    string             `json:"version"`
	Ready      bool               `json:"ready"`
	Files      int                `json:"files,omitempty"`
	Connected  *time.Time         `json:"connected_to_master_since,omitempty"`
	Workers    []WorkerStatus     `json:"workers,omitempty"`
	Lost       []why.Finding      `json:"lost,omitempty"`
	Requests   *dapi.Status       `json:"requests,omitempty"`     // docs/dapi.md §8
	Local      *localsock.Stats   `json:"local_socket,omitempty"` // docs/local.md §1
	Enrolment  *EnrolmentStatus   `json:"enrolment,omitempty"`
	Listener   *ListenerStatus    `json:"listener"`
	Analysis   *AnalysisStatus    `json:"analysis"`
	Conditions []status.Condition `json:"conditions"`
}

// WorkerStatus is one worker, as its master sees it.
type WorkerStatus struct {
	Name          string     `json:"name"`
	Version       string     `json:"version"`
	Address       string     `json:"address"`
	Testudo       bool       `json:"testudo"`
	Connected     time.Time  `json:"connected_since"`
	LastKeepAlive *time.Time `json:"last_keep_alive,omitempty"`

	// docs/agentsync.md §10
	AgentInfoFree  *bool      `json:"sync_agent_info_free,omitempty"`
	LastAgentInfo  *AgentSync `json:"last_sync_agentinfo,omitempty"`
	LastAgentGroup *AgentSync `json:"last_sync_agentgroup,omitempty"`
	LastFullGroups *AgentSync `json:"last_sync_full_agentgroup,omitempty"`
}

// AgentSync is the last time that agents' data went from one node to the other.
type AgentSync struct {
	Started time.Time  `json:"started"`
	Ended   *time.Time `json:"ended,omitempty"` // absent while there is no result
	Chunks  int        `json:"chunks"`          // that were stored
}

func agentSync(started, ended time.Time, chunks int) *AgentSync {
	if started.IsZero() {
		return nil
	}
	return &AgentSync{Started: started, Ended: set(ended), Chunks: chunks}
}

func workerStatus(s nodeinfo.Snapshot) WorkerStatus {
	changes, full := s.Groups.Changes, s.Groups.Full
	w := WorkerStatus{
		Name: s.Name, Version: s.Version, Address: s.Address, Testudo: s.Testudo,
		Connected: s.Connected, LastKeepAlive: set(s.LastKeepAlive),
		LastAgentInfo:  agentSync(s.Info.Started, s.Info.Ended, s.Info.Chunks),
		LastAgentGroup: agentSync(changes.Started, changes.Ended, changes.Chunks),
		LastFullGroups: agentSync(full.Started, full.Ended, full.Chunks),
	}
	if s.HasInfo {
		w.AgentInfoFree = &s.Info.Free
	}
	return w
}

func statusOfMaster(n *Node, m *member.Master, files *integrity.Master) Status {
	s := n.commonStatus()
	s.Files = files.Files()
	s.Lost, _ = why.LostNodes(m)
	for _, w := range m.Members() {
		s.Workers = append(s.Workers, workerStatus(n.api.nodes.Snapshot(w)))
	}
	return s
}

func statusOfWorker(n *Node, w *member.Worker, _ *integrity.Worker) Status {
	s := n.commonStatus()
	s.Connected = set(w.Connected())
	if s.Enrolment != nil && s.Enrolment.Port != nil {
		text, since, _ := why.NoKeys(w, n.api.keys)
		s.Enrolment.NoKeys, s.Enrolment.Since = text, set(since)
	}
	return s
}

func set(t time.Time) *time.Time {
	if t.IsZero() {
		return nil
	}
	return &t
}

func (n *Node) commonStatus() Status {
	c := n.cfg.Cluster
	s := Status{Node: c.NodeName, Role: string(c.Role), Version: n.cfg.Testudo.Version, Ready: n.ready(), Conditions: n.board.All()}
	s.Enrolment, s.Listener, s.Analysis = n.enrol.status(), n.listenerStatus(), n.analysisStatus()
	if n.api.server != nil {
		local := n.api.server.Stats()
		s.Local = &local
	}
	if n.api.requests != nil {
		requests := n.api.requests.Status()
		s.Requests = &requests
	}
	return s
}

// addOps adds the page for operators. A node whose page cannot be served is
// still a good node: it says so and goes on.
func (n *Node) addOps(ctx context.Context) {
	n.group.Add("gauges", n.gauge)
	n.measureEvents()
	n.metrics.ReadConditions(n.board)
	address := n.cfg.Testudo.Metrics.Address
	if address == "" {
		return
	}
	server, err := opshttp.New(address, opshttp.Deps{
		Metrics: n.metrics.Handler(), Health: n.board, Ready: n.ready, Status: n.status, Log: n.log,
	}, opshttp.AllowRemote()) // config has warned of an address beyond this machine
	var listener net.Listener
	if err == nil {
		listener, err = server.Listen(ctx)
	}
	if err != nil {
		n.board.Raise("metrics-unserved", status.Warning, err.Error(), "set metrics.address in etc/testudo.yaml to a free loopback port")
		n.log.Error("Metrics are not served: " + err.Error())
		return
	}
	n.group.Add("metrics", func(ctx context.Context) error { return server.Serve(ctx, listener) })
}

// gauge brings those figures up to date that nobody tells the metrics of.
func (n *Node) gauge(ctx context.Context) error {
	tick := time.NewTicker(10 * time.Second)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return nil
		}
		if n.spool != nil {
			n.metrics.BundleCache(n.spool.Bytes())
		}
		if err := n.countFiles(ctx); err != nil && ctx.Err() == nil {
			n.log.Debug("files are not counted", "error", err)
		}
	}
}

func (n *Node) countFiles(ctx context.Context) error {
	counts, err := n.states.Counts(ctx)
	if err != nil {
		return fmt.Errorf("count files by state: %w", err)
	}
	total := map[filestate.State]int{
		filestate.Synchronized: 0, filestate.Pending: 0, filestate.Failed: 0, filestate.ToBeDeleted: 0,
	}
	for _, states := range counts {
		for state, count := range states {
			total[state] += count
		}
	}
	for state, count := range total {
		n.metrics.Files(string(state), count)
	}
	return nil
}
