package node

import (
	"context"
	"fmt"
	"log/slog"
	"path/filepath"

	"testudo/docs"
	"testudo/internal/analysis/input/httpinput"
	"testudo/internal/api/access/auth"
	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/api/functions/searchapi"
	"testudo/internal/api/web/httpapi"
	"testudo/internal/api/web/operation"
	"testudo/internal/api/webui"
	"testudo/internal/installation/config"
	"testudo/internal/node/remotectl"
	"testudo/internal/platform/buildinfo"
)

func reportAPILogs(b *base, err error) {
	const remedy = "Make the file writable for the node, and restart it."
	b.health.Raise(httpapi.Unserved, fmt.Sprintf("The API isn't served: %v.", err), remedy)
	b.taskLog("API").Error("Can't serve the API without its logs. "+remedy, slog.Any("error", err))
}

// httpAPI serves the HTTP API and the web UI.
type httpAPI struct {
	service
	server *httpapi.Server    // nil if the node doesn't serve the API
	alerts *searchapi.Service // never nil, because the local socket uses it too
}

// newHTTPAPI opens the port of the HTTP API.
func newHTTPAPI(
	ctx context.Context, b *base, audit *auditLog, tokens *auth.Service, roles *roleSwitch,
	events *analysis, searches *apiFunctions, input *httpinput.Input,
) *httpAPI {
	s, cfg := &httpAPI{stage: stageHTTP}, b.cfg
	calls, name := tokens.Watch(roles), cfg.Cluster.NodeName
	alerts := alertsearch.NewCluster(alertsearch.ClusterConfig{
		HasRemovedAgents: b.removed.HasAgents,
		Node:             name,
		Calls:            calls,
		Alone:            !cfg.DistributedAPI && !b.isAlone(),
		WazuhMaster:      roles.masterIsWazuh,
		Indexer:          searches.indexed,
		Bucket:           searches.bucket,
	})
	s.alerts = searchapi.New(alerts).WithAdvice(b.advise)
	if !audit.allowsAPI {
		return s
	}
	dir, _ := filepath.Abs(cfg.Home) // ignore the error: Abs fails only if the home can't be opened either
	operations := operation.New(operation.Config{
		Calls: calls, Tokens: tokens, Alerts: s.alerts, Audit: audit.trail, Log: b.taskLog("API"), Node: name, Home: dir, Cluster: !b.isAlone(),
		Nodes: roles.nodeNames, TestudoMaster: roles.masterIsTestudo, IsMaster: b.isMaster.Load,
		Experimental: cfg.API.Experimental, Timeout: cfg.API.RequestTimeout(), Release: b.releases.presented,
		Commands: remotectl.ChangeOf,
	})
	var rules webui.Analysis
	if events.analyser != nil {
		rules = events.analyser
	}
	pages := webui.New(webui.Config{
		Analysis:      rules,
		Settings:      b.current,
		Manual:        docs.Manual,
		Node:          name,
		Cluster:       cfg.Cluster.Name,
		Version:       buildinfo.Version(),
		Secret:        cfg.Cluster.Key.Reveal(),
		MastersSecret: tokens.PageSecret,
		ClusterView:   roles,
		Auth:          tokens,
		SignOn:        tokens,
		API:           operations,
		Audit:         audit.trail,
		Log:           b.taskLog("API"),
		Alerts:        alerts,
		Calls:         calls,
	})
	server, err := httpapi.New(ctx, httpapi.Config{
		Dir: cfg.Home, Home: b.home, Node: name, Settings: cfg.API, Limits: httpapi.DefaultLimits(),
		Auth: tokens, Operations: operations, Page: pages, Input: input, Audit: audit.trail,
		Health: b.health, Metrics: b.metrics, Log: b.taskLog("API"), Descriptors: b.budget, Proxy: b.proxyGate("API", "API"),
	})
	if err != nil {
		reportAPILogs(b, err)
		return s
	}
	s.server = server
	s.onClose(server.Close)
	s.provide(config.APIService, server.Run)
	s.show(snapshotOf("http", server.Status))
	return s
}

// serving reports whether the API's port is open.
func (s *httpAPI) serving() bool { return s.server != nil && s.server.Status().Serving }
