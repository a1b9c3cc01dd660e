package ctl

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"go.uber.org/goleak"

	"testudo/internal/api/call/localsock"
	"testudo/internal/cluster/exchange/health"
	"testudo/internal/cluster/exchange/nodeinfo"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/cluster/transport/operator"
	"testudo/internal/installation/errcode"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/shortdir"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// serveHome creates a node directory and serves the commands c on its local socket
// until the test ends.
func serveHome(t *testing.T, c localsock.Commands) (home string) {
	t.Helper()
	home = shortdir.New(t)
	path := filepath.Join(home, socket)
	if err := os.MkdirAll(filepath.Dir(path), 0o750); err != nil {
		t.Fatal(err)
	}
	server := localsock.NewServer(localsock.Options{Path: path, Mode: 0o660, Log: slog.New(slog.DiscardHandler)}, c)
	ln, err := server.Listen()
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	var done sync.WaitGroup
	done.Go(func() {
		if err := server.Serve(ctx, ln); err != nil {
			t.Error(err)
		}
	})
	t.Cleanup(func() {
		cancel()
		done.Wait()
	})
	return home
}

// master returns the commands of a fake master with one worker.
func master() localsock.Commands {
	m := nodeinfo.NewMaster(nodeinfo.MasterConfig{
		Name: "m", Address: "192.0.2.1",
		Members: func() []member.Member {
			return []member.Member{{Name: "w1", Type: "worker", Version: "4.7.5", Address: "192.0.2.2"}}
		},
	})
	return localsock.Commands{
		Config: func() ([]byte, error) { return []byte(`{"name": "c", "node_name": "m", "key": "secret"}`), nil },
		Nodes:  m.GetNodes, Health: m.GetHealth,
		DAPI: func(_ context.Context, _ string, request []byte, take func(...[]byte) error) error {
			var asked struct {
				Args struct {
					Filters struct{ Status string }
				} `json:"f_kwargs"`
			}
			if err := json.Unmarshal(request, &asked); err != nil {
				return err
			}
			if asked.Args.Filters.Status == "bad" {
				return take(errcode.New(errcode.DaemonsNotReady, nil).JSON())
			}
			return take([]byte(`{"__wazuh_result__": {"__class__": "WazuhResult", "__object__": {"str_priority": null, "result": {"items": [` +
				`{"id": "001", "name": "a", "status": "` + asked.Args.Filters.Status + `"}]}}}}`))
		},
	}
}

// relayed returns a copy of c that answers like a worker: it acknowledges a query about
// the cluster first, and sends the result in a later message.
func relayed(c localsock.Commands) localsock.Commands {
	c.Relayed = true
	return c
}

func TestClient(t *testing.T) {
	for role, commands := range map[string]localsock.Commands{"master": master(), "worker": relayed(master())} {
		t.Run(role, func(t *testing.T) {
			c := New(serveHome(t, commands))
			var asked []string
			c.Trace = func(command string, _ []byte) { asked = append(asked, command) }
			if err := c.Running(t.Context()); err != nil {
				t.Fatal(err)
			}
			cfg, err := c.Config(t.Context())
			if cfg != (Config{Cluster: "c", Node: "m"}) || err != nil {
				t.Errorf("%+v, %v", cfg, err)
			}
			nodes, err := c.Nodes(t.Context(), nil)
			if len(nodes) != 2 || err != nil {
				t.Errorf("%+v, %v", nodes, err)
			}
			if nodes, err := c.Nodes(t.Context(), []string{}); len(nodes) != 0 || err != nil {
				t.Errorf("%+v, %v", nodes, err)
			}
			if _, err := c.Nodes(t.Context(), []string{"w9"}); !errcode.Has(err, errcode.NodeAbsent) || err.Error() != "Error 1730 - Node does not exist" {
				t.Error(err)
			}
			h, err := c.Health(t.Context(), []string{"w1"})
			if h.Workers != 1 || err != nil {
				t.Errorf("%+v, %v", h, err)
			}
			agents, err := c.Agents(t.Context(), nil, []string{"active"})
			if diff := cmp.Diff([]Agent{{ID: "001", Name: "a", Status: "active"}}, agents); diff != "" || err != nil {
				t.Error(diff, err)
			}
			if _, err := c.Agents(t.Context(), nil, []string{"bad"}); !errcode.Has(err, errcode.DaemonsNotReady) {
				t.Error(err)
			}
			if got := strings.Join(asked, " "); got != "get_config get_nodes get_nodes get_nodes get_health dapi dapi" {
				t.Error(got)
			}
		})
	}
}

func TestClient_NoNodeRuns(t *testing.T) {
	c := New(shortdir.New(t))
	_, err := c.Nodes(t.Context(), nil)
	for _, err := range []error{err, c.Running(t.Context())} {
		if !errcode.Has(err, errcode.NotRunning) {
			t.Error(err)
		}
	}
}

func TestClient_WorkerWithoutMaster(t *testing.T) {
	commands := relayed(master())
	commands.Connected = func() error { return errcode.New(errcode.NotConnected, nil) }
	c := New(serveHome(t, commands))
	if _, err := c.Health(t.Context(), nil); !errcode.Has(err, errcode.NotConnected) {
		t.Error(err)
	}
}

// If the node doesn't know t_why, the reports come from get_health.
func TestClient_Why(t *testing.T) {
	commands := master()
	reports, err := New(serveHome(t, commands)).Why(t.Context(), "w1")
	if err != nil || len(reports) != 1 || reports[0].Node != "w1" || reports[0].ToldBy != "m" {
		t.Errorf("of an original node: %+v, %v", reports, err)
	}
	commands.Operator = operator.Handlers{}
	commands.Operator[health.Command.Name] = func(_ context.Context, name []byte) ([]byte, error) {
		if len(name) == 0 {
			return nil, errcode.New(errcode.Unspecified, "no")
		}
		return []byte(`{"reports": [{"node": "` + string(name) + `", "state": "gone"}]}`), nil
	}
	c := New(serveHome(t, commands))
	if reports, err := c.Why(t.Context(), "x"); err != nil || len(reports) != 1 || reports[0].State != health.Gone {
		t.Errorf("%+v, %v", reports, err)
	}
	if _, err := c.Why(t.Context(), ""); !errcode.Has(err, errcode.Unspecified) {
		t.Error(err)
	}
}

// The client distinguishes a node that is silent, a node that closes the connection,
// and a node that passes on another node's timeout.
func TestClient_NodeWithoutAnswer(t *testing.T) {
	ln, err := net.Listen("unix", filepath.Join(shortdir.New(t), "s"))
	check.Must(t, err)
	defer ln.Close() // nothing calls Accept; the kernel queues the connections
	c := &Client{path: ln.Addr().String(), options: localsock.ClientOptions{ReplyTime: 20 * time.Millisecond}}
	if _, err := c.Nodes(t.Context(), nil); !errors.Is(err, ErrSilent) || !errcode.Has(err, errcode.RequestTimeout) || err.Error() != "Error 3020 - Timeout sending request: get_nodes" {
		t.Errorf("%v", err)
	}
	one := make(chan struct{})
	go func() {
		defer close(one)
		if conn, err := ln.Accept(); err == nil { // first drop the connection that the request above left queued
			conn.Close()
		}
		if conn, err := ln.Accept(); err == nil {
			conn.Close()
		}
	}()
	if _, err := (&Client{path: ln.Addr().String()}).Nodes(t.Context(), nil); !errors.Is(err, ErrClosed) || !errcode.Has(err, errcode.DistributedAPI) {
		t.Errorf("%v", err)
	}
	<-one
	late := localsock.Commands{Nodes: func(context.Context, []byte) ([]byte, error) {
		return nil, errcode.New(errcode.RequestTimeout, "get_nodes")
	}}
	if _, err := New(serveHome(t, late)).Nodes(t.Context(), nil); errors.Is(err, ErrSilent) || !errcode.Has(err, errcode.RequestTimeout) {
		t.Errorf("%v", err)
	}
}
