package node

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"time"

	"testudo/internal/api/dapi"
	"testudo/internal/api/localsock"
	"testudo/internal/api/managerapi"
	"testudo/internal/api/survey"
	"testudo/internal/cluster/integrity"
	"testudo/internal/cluster/member"
	"testudo/internal/cluster/nodeinfo"
	"testudo/internal/cluster/sendsync"
	"testudo/internal/cluster/why"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/fault"
	"testudo/internal/installation/home"
	"testudo/internal/platform/unixsock"
)

// localSocket is the path of the socket for local programs, relative to the node's home
// directory.
const localSocket = home.QueueDir + "/" + home.Socket

// sendSyncMargin is added to the master's own timeout to get the time that a worker
// waits for a reply from a daemon on the master.
const sendSyncMargin = time.Minute

// api holds the components that answer local programs and requests from other nodes.
type api struct {
	commands localsock.Commands
	listener *unixsock.Listener // nil before addAPI
	server   *localsock.Server  // nil before addAPI
	requests requests           // nil until masterAPI or workerAPI has run
	nodes    *nodeinfo.Master   // master only
	daemons  *sendsync.Worker   // worker only: sends requests to the master's daemons
	keys     *sendsync.Watch    // worker only: sends enrolment requests to the master

	names         func(context.Context) ([]string, error) // of the master and the connected workers
	testudoMaster func() bool                             // worker only

	survey  *survey.Service
	reports func() []why.Report // master only

	manager    *managerapi.API
	execSocket *unixsock.Listener // wazuh-execd's socket, if this node serves it instead; otherwise nil
}

// requests is the part of the distributed API that [dapi.Master] and [dapi.Worker] have
// in common.
type requests interface {
	dapi.Caller
	Status() dapi.Status
	Close()
}

// masterAPI builds the master's handlers for requests from local programs. Workers
// forward such requests to the master too, so masterAPI returns the components that
// must handle them on each worker's connection. The members callback isn't called until
// the node is running.
func (n *Node) masterAPI(files *integrity.Master, members func() []member.Member) ([]member.Exchange, error) {
	cfg, set := n.cfg, n.cfg.Testudo
	info := nodeinfo.NewMaster(nodeinfo.MasterConfig{
		Name: cfg.Cluster.NodeName, Version: set.Version, Address: cfg.Cluster.MasterAddress(),
		Members: members, Files: files, Info: n.agents.reports, Groups: n.agents.groupsOut, Agents: n.activeAgents(),
		Tree: integrity.NewReader(n.tree), Items: cfg.Items,
	})
	registry, err := n.functionRegistry(info)
	if err != nil {
		return nil, err
	}
	nodes := func() []string { return nodeNames(cfg.Cluster.NodeName, members()) }
	requests := dapi.NewMaster(n.requestsConfig(), registry, agentNodes{n.eachNode()}, nodes)
	n.api.nodes, n.api.names, n.api.requests = info, info.Names, requests
	n.api.commands = localsock.Commands{
		Nodes: info.GetNodes, Health: info.GetHealth, Hash: info.GetHash,
		DAPI: requests.Handle, Forward: requests.Forward,
		Known: func(node string) bool {
			return slices.ContainsFunc(members(), func(m member.Member) bool { return m.Name == node })
		},
	}
	embedded, features := n.enrol.embedded()
	if n.cfg.ListenerEmbedded() && cfg.Remote.Secure != nil {
		embedded = maps.Clone(embedded)
		if embedded == nil {
			embedded = make(map[string]sendsync.Embedded)
		}
		embedded[remoted] = n.listen.answerWorker
	}
	daemons := sendsync.NewMaster(sendsync.MasterConfig{
		Embedded: n.withTaskManager(embedded), Features: features, Home: cfg.Home, Parallel: set.SendSync.Parallel, Waiting: set.SendSync.Waiting, AnswerTime: set.SendSync.AnswerTime,
		MessageBytes: int(set.Local.MessageBytes), Log: n.log,
	})
	return []member.Exchange{info, requests, daemons, n.tokens}, nil
}

// workerAPI builds a worker's handlers for requests from local programs. It returns the
// components that need the connection to the master.
func (n *Node) workerAPI(connected func() bool) ([]member.Exchange, error) {
	cfg, set := n.cfg, n.cfg.Testudo
	info := nodeinfo.NewWorker(nodeinfo.WorkerConfig{Tree: integrity.NewReader(n.tree), Items: cfg.Items})
	registry, err := n.functionRegistry(info)
	if err != nil {
		return nil, err
	}
	requests := dapi.NewWorker(n.requestsConfig(), registry)
	daemons := sendsync.NewWorker(sendsync.WorkerConfig{Timeout: set.SendSync.AnswerTime + sendSyncMargin, Log: n.log})
	n.api.requests, n.api.daemons, n.api.keys = requests, daemons, daemons.NewWatch()
	n.api.names, n.api.testudoMaster = info.Names, requests.MasterIsTestudo
	n.api.commands = localsock.Commands{
		Nodes: info.GetNodes, Health: info.GetHealth, Hash: info.GetHash,
		DAPI: requests.Handle, Sync: daemons.Ask, Relayed: true,
		Connected: func() error {
			if connected() {
				return nil
			}
			return fault.New(fault.NotConnected, nil)
		},
	}
	return []member.Exchange{info, requests, daemons, n.tokens}, nil
}

// requestsConfig returns the configuration of the distributed API for either role.
func (n *Node) requestsConfig() dapi.Config {
	set := n.cfg.Testudo.Requests
	return dapi.Config{
		Node: n.cfg.Cluster.NodeName, Single: !n.cfg.DistributedAPI, Ready: n.readiness(),
		Fallback: n.executor(), Timeout: n.cfg.Intervals.Communication.TimeoutDAPIRequest, RequestBytes: int(n.cfg.Testudo.Local.MessageBytes),
		Queue: dapi.QueueConfig{Running: set.Running, Open: set.Open}, Owed: set.Owed, AnswerBytes: int64(set.AnswerBytes),
		Log: n.log, Metrics: n.metrics,
	}
}

// nodeNames returns the names of the master and the workers, in that order.
func nodeNames(master string, workers []member.Member) []string {
	list := append(make([]string, 0, 1+len(workers)), master)
	for _, w := range workers {
		list = append(list, w.Name)
	}
	return list
}

// addAPI opens the socket for local programs. Its task is added after the cluster's
// tasks, so that it stops before them.
func (n *Node) addAPI(o Options) error {
	set := n.cfg.Testudo.Local
	section, err := n.clusterSection().JSON() // encoded once: it doesn't change while the node runs
	if err != nil {
		return fmt.Errorf("serve local programs: %w", err)
	}
	n.api.commands.Config = func() ([]byte, error) { return section, nil }
	n.api.commands.Status = n.metrics.MarshalJSON
	server := localsock.NewServer(localsock.Options{
		Path: filepath.Join(n.cfg.Home, localSocket), UID: o.UID, GID: o.GID,
		Connections: set.Connections, Requests: set.Requests, MessageBytes: int64(set.MessageBytes),
		MessageTime: set.MessageTime, Idle: set.IdleTime, ReplyTime: n.cfg.Intervals.Communication.TimeoutRequest,
		Log: o.Log, Metrics: n.metrics,
	}, n.api.commands)
	listener, err := server.Listen()
	if err != nil {
		return fmt.Errorf("serve local programs: %w", err)
	}
	n.api.listener, n.api.server = listener, server
	n.group.Add("local socket", func(ctx context.Context) error { return server.Serve(ctx, listener) })
	n.addExecSocket(o)
	return nil
}

// close cancels the running requests and closes the sockets that addAPI opened.
func (a *api) close() error {
	if a.requests != nil {
		a.requests.Close()
	}
	if a.listener == nil {
		return nil
	}
	if a.execSocket != nil {
		return errors.Join(a.execSocket.Close(), a.listener.Close())
	}
	return a.listener.Close()
}

// activeAgents returns a source of active-agent counts that answers from memory. For an
// external database it adds a task that refreshes the counts periodically.
func (n *Node) activeAgents() nodeinfo.Agents {
	if n.agents.store != nil {
		return n.agents.store
	}
	tally := nodeinfo.NewTally(n.agents.external.CountAgents, n.log)
	n.group.Add("agents of other nodes", tally.Run)
	return tally
}

// eachNode returns a function that looks up which node each agent is connected to.
func (n *Node) eachNode() eachNode {
	if n.agents.store != nil {
		return n.agents.store.EachNode
	}
	return n.agents.external.EachNode
}

type eachNode func(ctx context.Context, ids []agent.ID, f func(id agent.ID, node string)) error

// agentNodes adapts an eachNode function to dapi.Agents.
type agentNodes struct{ each eachNode }

// NodesOf implements dapi.Agents.
func (a agentNodes) NodesOf(ctx context.Context, ids []agent.ID) (list []dapi.AgentNode, err error) {
	if ids != nil {
		if len(ids) == 0 { // sorting would turn it into nil, which means all agents
			return nil, nil
		}
		ids = slices.Compact(slices.Sorted(slices.Values(ids)))
	}
	err = a.each(ctx, ids, func(id agent.ID, node string) { list = append(list, dapi.AgentNode{ID: id, Node: node}) })
	return list, err
}
