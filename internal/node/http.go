package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"

	"testudo/internal/api/access/audit"
	"testudo/internal/api/web/httpapi"
	"testudo/internal/api/web/operation"
	"testudo/internal/installation/config"
	"testudo/internal/platform/status"
)

// httpParts holds the parts of the HTTP API. Both are nil if the node doesn't serve it.
type httpParts struct {
	audit  *audit.Log
	server *httpapi.Server
}

// addAudit opens the audit log. The API is served only if that works. Nothing about the
// API keeps the node from starting.
func (n *Node) addAudit(o Options) {
	if !n.cfg.Runs(config.APIService) {
		return
	}
	if err := n.cfg.APIError; err != nil { // the caller has logged it with the other problems
		n.board.Raise(httpapi.Unserved, status.Warning, fmt.Sprintf("The API isn't served: %v.", err),
			"Correct the file, check it with 'testudo node -t', and restart the node.")
		return
	}
	trail, err := audit.Open(audit.Config{Home: n.cfg.Home, UID: o.UID, GID: o.GID, Log: n.log})
	if err != nil {
		n.reportAPILogs(err)
		return
	}
	n.http.audit = trail
	n.group.Add("audit log", trail.Run)
}

func (n *Node) reportAPILogs(err error) {
	const remedy = "Make the file writable for the node, and restart it."
	n.board.Raise(httpapi.Unserved, status.Warning, fmt.Sprintf("The API isn't served: %v.", err), remedy)
	n.log.Error("Can't serve the API without its logs. "+remedy, slog.Any("error", err))
}

// addHTTP opens the port of the HTTP API. Its task is added after those of the services,
// so that running requests finish while the services still work.
func (n *Node) addHTTP(ctx context.Context, o Options) {
	if n.http.audit == nil {
		return
	}
	cfg, calls := n.cfg, n.tokens.Watch(&n.roles)
	dir, _ := filepath.Abs(cfg.Home) // it fails only if the home can't be opened either
	operations := operation.New(operation.Config{
		Calls: calls, Tokens: n.tokens, Audit: n.http.audit, Log: n.log,
		Node: cfg.Cluster.NodeName, Home: dir, Cluster: cfg.Cluster.Present && !cfg.Cluster.Disabled,
		Nodes: n.roles.nodeNames, TestudoMaster: n.roles.masterIsTestudo, IsMaster: n.isMaster.Load,
		Experimental: cfg.API.Experimental, Timeout: cfg.API.RequestTimeout(), Release: n.releases.presented,
	})
	server, err := httpapi.New(ctx, httpapi.Config{
		Dir: cfg.Home, Home: n.home, Node: cfg.Cluster.NodeName, UID: o.UID, GID: o.GID,
		Settings: cfg.API, Limits: httpapi.DefaultLimits(),
		Auth: n.tokens, Operations: operations, Page: n.newPage(n.tokens, operations, calls, n.http.audit),
		Audit: n.http.audit, Health: n.board, Metrics: n.metrics, Log: n.log, Descriptors: n.budget, Proxy: n.proxyGate("API"),
	})
	if err != nil {
		n.reportAPILogs(err)
		return
	}
	n.http.server = server
	n.provide(config.APIService, server.Run)
}

// serving reports whether the API's port is open.
func (h *httpParts) serving() bool { return h.server != nil && h.server.Status().Serving }

func (h *httpParts) close() (err error) {
	if h.server != nil {
		err = h.server.Close()
	}
	return errors.Join(err, h.audit.Close())
}
