package node

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/localsock"
	"testudo/internal/api/functions"
	"testudo/internal/api/functions/alertapi"
	"testudo/internal/api/functions/managerapi"
	"testudo/internal/api/page/survey"
	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/unixsock"
)

// localSocket is the path of the socket for local programs, relative to the node's home
// directory.
const localSocket = layout.ClusterDir + "/" + home.Socket

// api holds the components that answer local programs and requests from other nodes.
type api struct {
	listener   *unixsock.Listener // nil before addAPI
	server     *localsock.Server  // nil before addAPI
	execSocket *unixsock.Listener // wazuh-execd's socket, if this node serves it instead; otherwise nil

	parts    []functions.Part // the functions that are the same in both roles
	alerts   *alertapi.Store
	manager  *managerapi.API
	executor dapi.Fallback   // nil unless one is configured
	survey   *survey.Service // takes the samples; each role has its own view of them
}

// addAPI opens the socket for local programs.
func (n *Node) addAPI(o Options) error {
	set := n.cfg.Testudo.Local
	server := localsock.NewServer(localsock.Options{
		Path: filepath.Join(n.cfg.Home, localSocket), UID: o.UID, GID: o.GID,
		Connections: set.Connections, Requests: set.Requests, MessageBytes: int64(set.MessageBytes),
		MessageTime: set.MessageTime, Idle: set.IdleTime, ReplyTime: n.cfg.Intervals.Communication.TimeoutRequest,
		Log: o.Log, Metrics: n.metrics, Descriptors: n.budget,
	}, n.localCommands(n.roles.latest()))
	listener, err := server.Listen()
	if err != nil {
		return fmt.Errorf("serve local programs: %w", err)
	}
	n.api.listener, n.api.server = listener, server
	n.group.Add("local socket", func(ctx context.Context) error { return server.Serve(ctx, listener) })
	n.addExecSocket(o)
	return nil
}

// localCommands returns the commands of the local socket while r is the latest role. The
// role decides which commands exist. A request goes to the role that serves when it runs.
func (n *Node) localCommands(r *role) localsock.Commands {
	calls := &n.roles
	c := localsock.Commands{
		Config: r.clusterSection, Status: n.metrics.MarshalJSON, Masters: n.failover.Handle,
		Nodes:  calls.query(func(c *localsock.Commands) query { return c.Nodes }),
		Health: calls.query(func(c *localsock.Commands) query { return c.Health }),
		Why:    calls.query(func(c *localsock.Commands) query { return c.Why }),
		Forget: calls.query(func(c *localsock.Commands) query { return c.Forget }),
		Hash:   calls.hash, DAPI: calls.handle,
		Known: r.commands.Known, Relayed: r.commands.Relayed, Connected: r.commands.Connected, Reload: r.commands.Reload,
	}
	if r.master != nil {
		c.Forward = calls.forward
	} else {
		c.Sync = calls.askMaster
	}
	return c
}

// close closes the sockets that addAPI opened.
func (a *api) close() error {
	if a.listener == nil {
		return nil
	}
	if a.execSocket != nil {
		return errors.Join(a.execSocket.Close(), a.listener.Close())
	}
	return a.listener.Close()
}

// requestsConfig returns the configuration of the distributed API for either role.
func (n *Node) requestsConfig() dapi.Config {
	set := n.cfg.Testudo.Requests
	return dapi.Config{
		Node: n.cfg.Cluster.NodeName, Single: !n.cfg.DistributedAPI, Alone: !n.cfg.Cluster.Present || n.cfg.Cluster.Disabled, Ready: n.readiness(),
		Fallback: n.api.executor, Timeout: n.cfg.Intervals.Communication.TimeoutDAPIRequest, RequestBytes: int(n.cfg.Testudo.Local.MessageBytes),
		Queue: dapi.QueueConfig{Running: set.Running, Open: set.Open}, Owed: set.Owed, AnswerBytes: int64(set.AnswerBytes),
		Log: n.log, Metrics: n.metrics,
	}
}
