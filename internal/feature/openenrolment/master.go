package openenrolment

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/singleflight"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/call/result"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/installation/config"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/sorted"
	"testudo/internal/platform/status"
)

const (
	checkInterval = 15 * time.Second
	// recheckInterval is how soon the master notices that a worker's own settings have opened enrolment.
	recheckInterval = 5 * time.Minute
	// maxAge is how long an answer decides enrolments, so that a rollout doesn't ask once per agent.
	maxAge  = 2 * time.Second
	askTime = 10 * time.Second
)

// Master finds the nodes with open enrolment. It asks workers for their active <auth>, which Wazuh
// and every release of Testudo report. It asks nobody once open enrolment is confirmed.
type Master struct {
	Settings func() *config.Config
	Workers  func() []member.Member // returns the connected workers
	Calls    dapi.Caller

	asking  singleflight.Group
	mu      sync.Mutex
	answers map[string]answer // by worker
}

type answer struct {
	isOpen bool
	at     time.Time
}

// Conditions returns the condition about the master and its workers.
func (m *Master) Conditions() status.Conditions {
	cfg := m.Settings()
	switch {
	case cfg.Auth.OpenConfirmed || !cfg.Enrols():
		return nil
	case cfg.IsEnrolmentOpen():
		return Conditions(cfg.Cluster.NodeName)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	return Conditions(slices.DeleteFunc(sorted.Keys(m.answers), func(name string) bool { return !m.answers[name].isOpen })...)
}

// Run asks each worker after it connects, at every check while its enrolment is open, and otherwise
// at intervals of recheckInterval, until ctx ends.
func (m *Master) Run(ctx context.Context) error {
	for lifecycle.WaitTick(ctx, checkInterval) {
		m.check(ctx)
	}
	return nil
}

func (m *Master) check(ctx context.Context) {
	var workers []member.Member
	// While the master itself is open, its followers are too, and it is reported anyway.
	if cfg := m.Settings(); cfg.Enrols() && !cfg.Auth.OpenConfirmed && !cfg.IsEnrolmentOpen() {
		workers = m.Workers()
	}
	m.mu.Lock()
	maps.DeleteFunc(m.answers, func(name string, _ answer) bool {
		return !slices.ContainsFunc(workers, func(w member.Member) bool { return w.Name == name })
	})
	m.mu.Unlock()
	for _, w := range workers {
		last := m.last(w.Name)
		if last.isOpen || last.at.Before(w.Connected) || time.Since(last.at) > recheckInterval {
			_, _ = m.IsOpenAt(ctx, w.Name) // the next round asks again
		}
	}
}

func (m *Master) last(worker string) answer {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.answers[worker]
}

// IsOpenAt reports whether a connected worker enrols agents without a password or client certificate.
func (m *Master) IsOpenAt(ctx context.Context, worker string) (bool, error) {
	if last := m.last(worker); time.Since(last.at) < maxAge {
		return last.isOpen, nil
	}
	shared, err, _ := m.asking.Do(worker, func() (any, error) {
		isOpen, err := m.ask(ctx, worker)
		if err == nil {
			m.remember(worker, isOpen)
		}
		return isOpen, err
	})
	isOpen, _ := shared.(bool)
	return isOpen, err
}

// SawOpenAt notes that a worker has just forwarded the request of an agent without a credential.
func (m *Master) SawOpenAt(worker string) { m.remember(worker, true) }

func (m *Master) remember(worker string, isOpen bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.answers == nil {
		m.answers = map[string]answer{}
	}
	m.answers[worker] = answer{isOpen, time.Now()}
}

func (m *Master) ask(ctx context.Context, worker string) (isOpen bool, _ error) {
	ctx, cancel := context.WithTimeout(ctx, askTime)
	defer cancel()
	request := &dapi.Request{
		Function: dapi.Callable("wazuh.manager", "get_config"), Type: dapi.DistributedMaster,
		Services: []string{"wazuh-clusterd"}, Permissions: rbac.All(), Timeout: askTime,
		Nodes: []string{worker}, // Wazuh needs it to expand the permissions
	}
	for _, arg := range [][2]string{{"node_id", worker}, {"component", "auth"}, {"config", "auth"}} {
		if err := request.Args.Set(arg[0], arg[1]); err != nil {
			return false, err
		}
	}
	reply := m.Calls.Call(ctx, request)
	defer reply.Done()
	if reply.Err != nil {
		return false, reply.Err
	}
	list, ok := reply.Result.(*result.Affected)
	if !ok || len(list.Items) != 1 {
		return false, errNoSettings
	}
	return isOpenIn(list.Items[0])
}

var errNoSettings = errors.New("it reports no enrolment settings")

// isOpenIn judges the reply to "getconfig auth".
func isOpenIn(reply []byte) (bool, error) {
	var active struct {
		Auth struct {
			Disabled    string `json:"disabled"`
			Remote      string `json:"remote_enrollment"`
			UsePassword string `json:"use_password"`
			AgentCA     string `json:"ssl_agent_ca"`
		} `json:"auth"`
	}
	auth := &active.Auth
	if json.Unmarshal(reply, &active) != nil || auth.UsePassword == "" {
		return false, errNoSettings
	}
	return auth.Disabled != "yes" && auth.Remote != "no" && auth.UsePassword != "yes" && auth.AgentCA == "", nil
}
