package haproxy

import (
	"context"
	"errors"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"time"

	"testudo/internal/installation/errcode"
)

const (
	maxFrontends = 64   // maximum number of frontends, besides ours, whose ports are read in each round
	maxServers   = 4096 // maximum number of servers in the backend

	backendsPath, frontendsPath = "configuration/backends", "configuration/frontends"
)

// Server is one server of the backend.
type Server struct {
	Name        string `json:"name"`
	Address     string `json:"address"`
	State       string `json:"state"` // state in HAProxy, such as "UP", "DOWN" or "MAINT"; empty if HAProxy hasn't loaded the server
	Connections int    `json:"connections"`

	port   int // 0 if it is the port to which the agent has connected
	weight int
	lasted time.Duration // how long the server has been in its State
}

// takesAgents reports whether HAProxy sends new connections to s, and no health check of s
// is failing.
func (s Server) takesAgents() bool {
	return (s.State == "UP" || s.State == "no check") && s.weight > 0
}

// proxy holds the parts of HAProxy's state that the helper needs.
type proxy struct {
	hasBackend, hasFrontend, hasBind bool

	rivals   []string // other frontends on the agents' port
	servers  []Server
	binds    []bind        // binds of all frontends
	hardStop time.Duration // 0 if it isn't set
}

func (c *client) frontend() string { return c.settings.Backend + "_front" }

// readProxy reads the state of HAProxy. port is the agents' port.
func (c *client) readProxy(ctx context.Context, port int) (p proxy, err error) {
	var backends, frontends []struct{ Name string }
	var global struct {
		HardStop int64 `json:"hard_stop_after"`
	}
	for path, into := range map[string]any{"backends": &backends, "frontends": &frontends, "global": &global} {
		if err := c.read(ctx, "configuration/"+path, into); err != nil {
			return p, err
		}
	}
	p.hardStop = time.Duration(global.HardStop) * time.Millisecond
	for i, f := range frontends {
		isOwn := f.Name == c.frontend()
		if !isOwn && i >= maxFrontends {
			continue
		}
		var binds []bind
		if err := c.read(ctx, c.child("configuration", "frontend", f.Name, "binds"), &binds); err != nil {
			return p, err
		}
		p.binds = append(p.binds, binds...)
		if isOwn {
			p.hasFrontend, p.hasBind = true, len(binds) > 0
		} else if slices.ContainsFunc(binds, func(b bind) bool { return b.hasPort(port) }) {
			p.rivals = append(p.rivals, f.Name)
		}
	}
	if p.hasBackend = slices.Contains(backends, struct{ Name string }{c.settings.Backend}); p.hasBackend {
		p.servers, err = c.readServers(ctx)
	}
	return p, err
}

// process holds the statistics of one process of HAProxy.
type process struct {
	Stats []struct {
		Name  string
		Stats struct {
			Status       string
			Scur, Weight int
			Lastchg      int64
		}
	}
}

// readServers reads the backend's servers from the configuration and from the statistics.
// The API's runtime/servers isn't used, because it reports some drained servers as "maint".
func (c *client) readServers(ctx context.Context) ([]Server, error) {
	var configured []struct {
		Name, Address string
		Port          int
	}
	if err := c.read(ctx, c.servers("configuration", ""), &configured); err != nil {
		return nil, err
	}
	processes := make([]process, 1)
	var into any = &processes
	if c.major == 3 {
		into = &processes[0]
	}
	err := c.call(ctx, http.MethodGet, "stats/native?type=server&parent="+url.QueryEscape(c.settings.Backend), nil, into)
	if statusOf(err) == http.StatusInternalServerError || len(processes) == 0 {
		return nil, problem{errcode.ProxyProcess, errors.New("it has no statistics"), checkProxy}
	} else if err != nil {
		return nil, err
	}
	if max(len(configured), len(processes[0].Stats)) > maxServers {
		return nil, problem{errcode.ProxyResponse, errors.New("the backend has too many servers"), "give the helper a backend of its own in <haproxy_backend>"}
	}
	servers := make([]Server, len(configured))
	for i, own := range configured {
		s := &servers[i]
		s.Name, s.Address, s.port = own.Name, own.Address, own.Port
		for _, line := range processes[0].Stats {
			// Older releases of the API report names in lower case.
			if line.Name == s.Name || s.State == "" && line.Name == strings.ToLower(s.Name) {
				s.State, s.Connections, s.weight = line.Stats.Status, line.Stats.Scur, line.Stats.Weight
				s.lasted = time.Duration(line.Stats.Lastchg) * time.Second
			}
		}
	}
	return servers, nil
}

// edits returns the API requests that apply ch and create the backend, frontend and bind if
// p lacks them. It uses the same object names as Wazuh
// (docs/reference/haproxy.md#what-the-master-changes).
func (c *client) edits(p proxy, ch change, port int) (list []edit) {
	s, front := c.settings, c.frontend()
	post := func(path string, body object) { list = append(list, edit{http.MethodPost, path, body}) }
	if !p.hasBackend {
		post(backendsPath, object{"name": s.Backend, "mode": "tcp", "balance": object{"algorithm": "leastconn"}})
	}
	if !p.hasFrontend {
		post(frontendsPath, object{"name": front, "mode": "tcp", "default_backend": s.Backend})
	}
	if !p.hasBind {
		post(c.child("configuration", "frontend", front, "binds"), object{"name": front + "_bind", "port": port})
	}
	for _, name := range ch.remove {
		list = append(list, edit{http.MethodDelete, c.servers("configuration", name), nil})
	}
	for _, node := range ch.add {
		server := object{"name": node.Name, "address": node.Address, "port": port, "check": "enabled"}
		if _, err := netip.ParseAddr(node.Address); err != nil && s.Resolver != "" {
			server["resolvers"], server["init-addr"] = s.Resolver, "last,libc,none"
		}
		post(c.servers("configuration", ""), server)
	}
	return list
}
