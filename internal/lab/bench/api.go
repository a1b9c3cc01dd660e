package bench

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"testudo/api/client"
	"testudo/internal/agents/agentline"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/config"
	"testudo/internal/lab/fleet"
	"testudo/internal/lab/poll"
)

// APIOptions configures API.
type APIOptions struct {
	Agents  int           // number of agents in the cluster
	Clients []int         // numbers of concurrent clients; each is measured separately
	Crowd   int           // number of clients in the test of many open connections; 0 skips that test
	Pagers  int           // number of clients that page through all agents; 0 skips that test
	Time    time.Duration // duration of each measurement
	Dir     string        // directory in which the nodes are installed; empty for a temporary one

	// Remote, if its URL is set, is a running node to measure instead of a new cluster.
	Remote client.Config

	// Progress, if not nil, is called with a description of each step.
	Progress func(text string)
}

// APIReport is the result of API. All calls use TLS and keep their connections open.
type APIReport struct {
	Machine Machine       `json:"machine"`
	Agents  int           `json:"agents"` // without the manager; 0 for a remote node
	Calls   []CallReport  `json:"calls"`
	Paging  *PagingReport `json:"paging,omitempty"`
}

// PagingReport holds the time and memory needed while several clients read all agents
// through a worker, page by page.
type PagingReport struct {
	Clients    int     `json:"clients"`
	Pages      int     `json:"pages"` // of all clients together
	Seconds    float64 `json:"seconds"`
	MasterBase int64   `json:"master_rss"` // memory before the test; MasterPeak is the peak during it
	MasterPeak int64   `json:"master_peak_rss"`
	WorkerBase int64   `json:"worker_rss"`
	WorkerPeak int64   `json:"worker_peak_rss"`
}

const (
	pageSize    = 500
	healthcheck = "/cluster/healthcheck"
)

// apiCalls lists the measured GET requests. Agent 001 is connected to the first worker,
// which alone can answer the last of them.
var apiCalls = []string{"/agents?limit=500", healthcheck, "/agents?agents_list=001", "/agents/001/daemons/stats"}

// apiBench is the state of one call of API.
type apiBench struct {
	o      APIOptions
	report APIReport
	meter  cpuMeter // zero for a remote node
}

// API measures the HTTP API on the master, and on a worker that has no agents.
func API(ctx context.Context, o APIOptions) (*APIReport, error) {
	o.Progress = orDiscard(o.Progress)
	b := &apiBench{o: o, report: APIReport{Machine: thisMachine()}}
	if o.Remote.URL != "" {
		return &b.report, withAPI(ctx, o.Remote, func(c *fleet.APIClient) error { return b.calls(ctx, "remote", c, o.Remote) })
	}
	b.report.Agents = o.Agents
	o.Progress(fmt.Sprintf("making %d agents", o.Agents))
	seed := seedAgents(ctx, o.Agents)
	cluster := fleet.Options{Workers: 2, Dir: o.Dir, API: true, Prepare: func(n *fleet.Node) error {
		unlimited := strings.NewReplacer("#access:\n", "access:\n  max_request_per_minute: 0\n")
		return errors.Join(seed(n), rewrite(filepath.Join(n.Home, config.APIConfPath), unlimited))
	}}
	return &b.report, withFleet(ctx, cluster, b.cluster)
}

func (b *apiBench) cluster(ctx context.Context, f *fleet.Fleet) error {
	if err := f.Start(ctx, nil); err != nil {
		return err
	}
	key, _, err := agent.ParseKey("001 agent-1 any " + seedKey(1))
	if err != nil {
		return err
	}
	first, err := agentline.New(agentline.Config{Key: key, Servers: []agentline.Server{{Address: f.Workers()[0].AgentAddress()}}, RetryInterval: time.Second})
	if err != nil {
		return err
	}
	defer poll.Start(ctx, first.Run)()
	worker := f.Workers()[1]
	b.meter = cpuMeter{f.Master().PID(), worker.PID()}
	for _, n := range []*fleet.Node{f.Master(), worker} {
		target := client.Config{URL: n.APIURL(), CAFile: n.APICertificate(), User: fleet.APIUser, Password: f.APIPassword()}
		err := withAPI(ctx, target, func(c *fleet.APIClient) error {
			if n == worker && b.o.Pagers > 0 { // first, so that the other calls don't raise the memory before it
				if err := b.page(ctx, f, c); err != nil {
					return err
				}
			}
			return b.calls(ctx, n.Role, c, target)
		})
		if err != nil {
			return fmt.Errorf("%s: %w", n.Name, err)
		}
	}
	return nil
}

// withAPI calls use with a client that has logged in.
func withAPI(ctx context.Context, target client.Config, use func(*fleet.APIClient) error) error {
	c, err := fleet.NewAPIClient(target)
	if err != nil {
		return err
	}
	defer c.Close()
	if c.Token, err = c.LogIn(ctx, target.User, target.Password); err != nil {
		return err
	}
	return use(c)
}

// calls measures all calls on one node.
func (b *apiBench) calls(ctx context.Context, where string, c *fleet.APIClient, target client.Config) error {
	measure := func(name string, clients []int, call func() error) error {
		for _, count := range clients {
			b.o.Progress(fmt.Sprintf("%s: %s, %d clients", where, name, count))
			r, err := b.meter.repeat(ctx, count, b.o.Time, call)
			if err != nil {
				return err
			}
			r.Where, r.Call = where, name
			b.report.Calls = append(b.report.Calls, r)
		}
		return nil
	}
	for _, path := range apiCalls {
		if err := awaitItems(ctx, c, path); err != nil {
			return err
		}
		clients := b.o.Clients
		if path == healthcheck && b.o.Crowd > 0 {
			clients = append(clients[:len(clients):len(clients)], b.o.Crowd)
		}
		if err := measure("GET "+path, clients, func() error { return c.Get(ctx, path, io.Discard) }); err != nil {
			return err
		}
	}
	return measure("login", b.o.Clients, func() error {
		_, err := c.LogIn(ctx, target.User, target.Password)
		return err
	})
}

// agentWait is the time that the cluster gets to learn that agent 001 is connected.
const agentWait = 30 * time.Second

// awaitItems waits until a request returns items. Failed items come with status 200 too,
// and would be quicker.
func awaitItems(ctx context.Context, c *fleet.APIClient, path string) (err error) {
	limited, cancel := context.WithTimeout(ctx, agentWait)
	defer cancel()
	_ = poll.UntilTrue(limited, 50*time.Millisecond, func() bool { // err says more than the timeout
		err = checkAnswer(ctx, c, path)
		return err == nil
	})
	return err
}

func checkAnswer(ctx context.Context, c *fleet.APIClient, path string) error {
	var body bytes.Buffer
	if err := c.Get(ctx, path, &body); err != nil {
		return err
	}
	var answer struct {
		Error int
		Data  struct {
			Items []json.RawMessage `json:"affected_items"`
		}
	}
	if json.Unmarshal(body.Bytes(), &answer) != nil || answer.Error != 0 || len(answer.Data.Items) == 0 {
		return fmt.Errorf("GET %s returns no items: %.400s", path, body.Bytes())
	}
	return nil
}

// page lets several clients read all agents at the same time.
func (b *apiBench) page(ctx context.Context, f *fleet.Fleet, c *fleet.APIClient) (err error) {
	b.o.Progress(fmt.Sprintf("%d clients page through all agents", b.o.Pagers))
	pages := b.o.Agents/pageSize + 1 // the list includes the manager
	r := &PagingReport{Clients: b.o.Pagers, Pages: b.o.Pagers * pages}
	if r.MasterBase, r.WorkerBase, err = resetPeaks(f); err != nil {
		return err
	}
	began := time.Now()
	g, ctx := errgroup.WithContext(ctx)
	for range b.o.Pagers {
		g.Go(func() error {
			for page := range pages {
				if err := c.Get(ctx, fmt.Sprintf("/agents?limit=%d&offset=%d", pageSize, page*pageSize), io.Discard); err != nil {
					return err
				}
			}
			return nil
		})
	}
	if err := g.Wait(); err != nil {
		return err
	}
	r.Seconds = time.Since(began).Seconds()
	r.MasterPeak, r.WorkerPeak, err = peaksOf(f)
	b.report.Paging = r
	return err
}
