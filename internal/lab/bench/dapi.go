package bench

import (
	"context"
	"errors"
	"fmt"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"

	"testudo/api/client"
	"testudo/internal/api/call/localsock"
	"testudo/internal/lab/localcluster"
)

// DAPIOptions configures DAPI.
type DAPIOptions struct {
	Agents  int           // number of agents in the cluster
	Many    int           // number of agents in the test of one large answer; 0 skips that test
	Clients []int         // numbers of concurrent clients; each is measured separately
	Time    time.Duration // duration of each measurement
	Shared  bool          // the nodes share a key, instead of joining
	Dir     string        // directory in which the nodes are installed; empty for a temporary one

	// Sockets lists the local sockets of running nodes to measure instead of a new
	// cluster. This skips the two tests that need a cluster of our own: the stopped
	// worker and the large answer.
	Sockets []string

	// Progress, if not nil, is called with a description of each step.
	Progress func(text string)
}

// DAPIReport is the result of DAPI. Every call uses a new connection.
type DAPIReport struct {
	Machine Machine      `json:"machine"`
	Agents  int          `json:"agents"`
	Calls   []CallReport `json:"calls"`
	// Frozen holds the calls measured while other calls wait for a stopped worker.
	Frozen []CallReport `json:"frozen,omitempty"`
	Large  *LargeReport `json:"large,omitempty"`
}

// CallReport holds the throughput, latency and cost of one kind of call.
type CallReport struct {
	Where     string  `json:"where"` // role or socket path of the node; "alone" for the baseline without a node
	Call      string  `json:"call"`
	Clients   int     `json:"clients"`
	PerSecond float64 `json:"per_s"`
	MS        Figure  `json:"ms"`
	CPU       CPUCost `json:"cpu_us"`          // CPU time per call
	Error     string  `json:"error,omitempty"` // why the call has no figures; only for a remote node's HTTP API
}

// LargeReport holds the time and memory needed for one large answer, which the master
// sends to the client through a worker.
type LargeReport struct {
	Bytes      int     `json:"bytes"`
	Seconds    float64 `json:"seconds"`
	MasterPeak int64   `json:"master_peak_rss"` // peak memory during the call; MasterBase is the memory before it
	WorkerPeak int64   `json:"worker_peak_rss"`
	MasterBase int64   `json:"master_rss"`
	WorkerBase int64   `json:"worker_rss"`
	CPU        CPUCost `json:"cpu_us"`
}

// localCall is a request to a node's local socket. name labels it in the report.
type localCall struct{ name, command, payload string }

// masterRequest returns the JSON request for an API function that runs on the master.
// options is empty or holds further members, each with a leading comma.
func masterRequest(module, name, arguments, options string) string {
	return fmt.Sprintf(`{"f": {"__callable__": {"__name__": %[2]q, "__module__": %[1]q, "__qualname__": %[2]q, "__type__": "function"}},`+
		` "f_kwargs": %s, "request_type": "local_master", "wait_for_complete": true%s}`, module, name, arguments, options)
}

func localCalls() []localCall {
	return []localCall{
		{"get_config", "get_config", ""},
		{"get_nodes", "get_nodes", `{"filter_node": null, "offset": 0, "limit": 500, "sort": null, "search": null, "select": null, "filter_type": "all", "distinct": false}`},
		{"get_health", "get_health", "null"},
		{"get_nodes_info", "dapi", masterRequest("wazuh.cluster", "get_nodes_info", `{}`, `, "is_async": true, "local_client_arg": "lc"`)},
		{"get_agents, limit 1", "dapi", masterRequest("wazuh.agent", "get_agents", `{"limit": 1}`, "")},
		{"get_agents, limit 500", "dapi", masterRequest("wazuh.agent", "get_agents", `{"limit": 500}`, "")},
	}
}

// dapiBench is the state of one call of DAPI.
type dapiBench struct {
	o      DAPIOptions
	report DAPIReport
	token  string   // the user's token, which calls on a joined worker need; otherwise empty
	meter  cpuMeter // measures the CPU time of our own cluster; zero if DAPIOptions.Sockets is set
}

// DAPI measures the local sockets of a master and of a worker.
func DAPI(ctx context.Context, o DAPIOptions) (*DAPIReport, error) {
	o.Progress = orDiscard(o.Progress)
	b := &dapiBench{o: o, report: DAPIReport{Machine: thisMachine(), Agents: o.Agents}}
	if len(o.Sockets) > 0 {
		b.report.Agents = 0 // the number of agents is unknown for nodes that we didn't start
		if err := b.measureBareSocket(ctx); err != nil {
			return nil, err
		}
		for _, path := range o.Sockets {
			if err := b.calls(ctx, path, path); err != nil {
				return nil, err
			}
		}
		return &b.report, nil
	}
	steps := []struct {
		agents int
		run    func(context.Context, *localcluster.Cluster) error
	}{{o.Agents, b.small}, {o.Many, b.large}}
	for _, step := range steps {
		if step.agents == 0 {
			continue
		}
		o.Progress(fmt.Sprintf("making %d agents", step.agents))
		cluster := localcluster.Options{Workers: 2, Join: !o.Shared, API: !o.Shared, Dir: o.Dir, Prepare: seedAgents(ctx, step.agents)}
		err := withFleet(ctx, cluster, func(ctx context.Context, f *localcluster.Cluster) error {
			if err := f.Start(ctx, nil); err != nil {
				return err
			}
			if err := b.logIn(ctx, f); err != nil {
				return err
			}
			b.meter = meterOf(f)
			return step.run(ctx, f)
		})
		if err != nil {
			return nil, err
		}
	}
	return &b.report, nil
}

// logIn gets a token if the workers have joined.
func (b *dapiBench) logIn(ctx context.Context, f *localcluster.Cluster) error {
	if b.o.Shared {
		return nil
	}
	c, err := localcluster.NewAPIClient(client.Config{URL: f.Master().APIURL(), CAFile: f.Master().APICertificate()})
	if err != nil {
		return err
	}
	defer c.Close()
	b.token, err = c.LogIn(ctx, localcluster.APIUser, f.APIPassword())
	return err
}

// onWorker adds the token, if there is one, to the result of masterRequest.
func (b *dapiBench) onWorker(request string) string {
	if b.token == "" {
		return request
	}
	return fmt.Sprintf(`{"token": %q, %s`, b.token, request[1:])
}

// small measures the calls with small answers (localCalls) on the master and on a
// worker. It then measures again while the second worker is stopped.
func (b *dapiBench) small(ctx context.Context, f *localcluster.Cluster) error {
	if err := b.measureBareSocket(ctx); err != nil {
		return err
	}
	for _, n := range []*localcluster.Node{f.Master(), f.Workers()[0]} {
		if err := b.calls(ctx, n.Role, n.LocalSocket()); err != nil {
			return err
		}
	}
	return b.frozen(ctx, f)
}

func (b *dapiBench) calls(ctx context.Context, where, socket string) error {
	for _, call := range localCalls() {
		for _, clients := range b.o.Clients {
			b.o.Progress(fmt.Sprintf("%s: %s, %d clients", where, call.name, clients))
			r, err := b.measure(ctx, where, socket, call, clients)
			if err != nil {
				return err
			}
			b.report.Calls = append(b.report.Calls, r)
		}
	}
	return nil
}

// measure measures one kind of call, with a new connection for every request.
func (b *dapiBench) measure(ctx context.Context, where, socket string, call localCall, clients int) (CallReport, error) {
	if where == "worker" && call.command == "dapi" {
		call.payload = b.onWorker(call.payload)
	}
	r, err := b.meter.repeat(ctx, clients, b.o.Time, func() error {
		_, err := localsock.Ask(ctx, socket, localsock.ClientOptions{}, call.command, []byte(call.payload))
		return err
	})
	if err != nil {
		return CallReport{}, fmt.Errorf("%s: %s: %w", where, call.name, err)
	}
	r.Where, r.Call = where, call.name
	return r, nil
}

// frozenCalls is the number of calls left waiting for the stopped worker.
const frozenCalls = 20

// frozen stops one worker with SIGSTOP and leaves calls waiting for it. Meanwhile it
// measures calls on the master and on the other worker, which must not slow down.
func (b *dapiBench) frozen(ctx context.Context, f *localcluster.Cluster) (err error) {
	b.o.Progress("the same calls, while others wait for a stopped node")
	stuck := f.Workers()[1]
	if err := stuck.Signal(syscall.SIGSTOP); err != nil {
		return err
	}
	waiting, cancel := context.WithCancel(ctx)
	var g errgroup.Group
	defer func() {
		cancel()
		err = errors.Join(err, stuck.Signal(syscall.SIGCONT), g.Wait())
	}()
	request := stuck.Name + " " + masterRequest("wazuh.manager", "get_status", "{}", "")
	for range frozenCalls {
		g.Go(func() error {
			_, err := localsock.Ask(waiting, f.Master().LocalSocket(), localsock.ClientOptions{}, "dapi_fwd", []byte(request))
			if err == nil {
				return errors.New("a stopped node has answered")
			}
			return nil
		})
	}
	for _, n := range []*localcluster.Node{f.Master(), f.Workers()[0]} {
		for _, call := range localCalls() {
			r, err := b.measure(ctx, n.Role, n.LocalSocket(), call, 10)
			if err != nil {
				return err
			}
			b.report.Frozen = append(b.report.Frozen, r)
		}
	}
	return nil
}

// large measures one request with a large answer: it asks a worker for the list of all
// agents.
func (b *dapiBench) large(ctx context.Context, f *localcluster.Cluster) error {
	b.o.Progress(fmt.Sprintf("one answer of %d agents", b.o.Many))
	master, worker := f.Master(), f.Workers()[0]
	r := &LargeReport{}
	var err error
	if r.MasterBase, r.WorkerBase, err = resetPeaks(f); err != nil {
		return err
	}
	call := masterRequest("wazuh.agent", "get_agents", fmt.Sprintf(`{"limit": %d}`, b.o.Many), "")
	r.CPU, err = b.meter.measure(func() error {
		began := time.Now()
		answer, err := localsock.Ask(ctx, worker.LocalSocket(), localsock.ClientOptions{}, "dapi", []byte(b.onWorker(call)))
		r.Bytes, r.Seconds = len(answer), time.Since(began).Seconds()
		return err
	})
	if err != nil {
		return fmt.Errorf("large answer: %w", err)
	}
	m, err := master.Usage()
	if err != nil {
		return err
	}
	w, err := worker.Usage()
	r.MasterPeak, r.WorkerPeak = m.PeakRSS, w.PeakRSS
	b.report.Large = r
	return err
}
