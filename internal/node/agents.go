package node

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/agents/db/census"
	"testudo/internal/agents/db/inventory"
	"testudo/internal/agents/db/reconcile"
	"testudo/internal/agents/db/wdb"
	"testudo/internal/agents/db/wdbhttp"
	"testudo/internal/cluster/exchange/agentgroups"
	"testudo/internal/cluster/exchange/agentinfo"
	"testudo/internal/files/filetree"
	"testudo/internal/files/manifest"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/unixsock"
)

// Paths of the agent database, its socket and its backups, relative to the node's home
// directory.
const (
	taskDatabase = "queue/tasks/tasks.db"
)

// pushInterval is the minimum interval between two early pushes. Between Testudo nodes,
// changes are pushed early instead of waiting for the next periodic synchronisation.
const pushInterval = time.Second

// agents holds the node's embedded agent database and its tasks, or the client of an
// external wazuh-db.
type agents struct {
	store      *agentdb.Store    // nil if the database is external
	inventory  *inventory.Store  // nil if the database is external
	watcher    *filetree.Tree    // watches client.keys and etc/shared; nil when external
	client     *wdb.Client       // nil if the database is embedded
	external   *wdb.External     // wraps client; nil when embedded
	queries    requester         // runs queries written in the wazuh-db socket protocol
	tasks      wdb.EmbeddedTasks // the task database, if the agent database is embedded
	listener   *unixsock.Listener
	http       *wdbhttp.Server       // nil if the database is external
	reconciler *reconcile.Reconciler // nil if the database is external
}

// requester executes requests in the wazuh-db protocol on the embedded or the external
// database.
type requester interface {
	Query(ctx context.Context, request string) (answer string, err error)
	Post(ctx context.Context, request string) error
}

// groupSink returns the place where a worker stores the groups that its master sends.
func (a *agents) groupSink() agentgroups.Sink {
	if a.store != nil {
		return a.store
	}
	return a.external
}

// infoSource returns the source for agent-info synchronisation. If the database is
// embedded, the source also signals changes.
func (a *agents) infoSource() agentinfo.Source {
	if a.store != nil {
		return infoSource{a.store}
	}
	return a.external
}

// infoSink returns the place where a master stores the agent info that its workers send.
func (a *agents) infoSink() agentinfo.Sink {
	if a.store != nil {
		return infoSink{a.store, a.ready}
	}
	return a.external
}

// groupSource returns the source for agent-groups synchronisation. If the database is
// embedded, the source also signals changes.
func (a *agents) groupSource() agentgroups.Source {
	if a.store != nil {
		return groupSource{a.store}
	}
	return a.external
}

// addAgents opens the embedded agent database and adds its background tasks, or creates
// a client for an external one. Tasks stop in reverse order, so these are added before
// the role in order to outlive it.
func (n *Node) addAgents(ctx context.Context, o Options) error {
	if !n.cfg.AgentDBEmbedded() {
		n.agents.client = wdb.Dial(filepath.Join(n.cfg.Home, layout.DatabaseSocket), wdb.ClientOptions{})
		n.agents.external = wdb.NewExternal(n.agents.client, n.log)
		n.agents.queries = wdb.NewRemote(n.agents.client, n.log, n.metrics)
		return nil
	}
	if err := n.openDatabase(ctx); err != nil {
		return err
	}
	socket, listener, err := n.databaseSocket(o)
	if err != nil {
		return fmt.Errorf("serve agent database: %w", err)
	}
	n.agents.listener, n.agents.queries, n.agents.tasks = listener, socket, socket.Tasks()
	store := n.agents.store
	n.group.Add("agent database", store.Run)
	n.group.Add("agent database socket", func(ctx context.Context) error { return socket.Serve(ctx, listener) })
	n.agents.http = wdbhttp.NewServer(store, wdbhttp.Options{
		Path: filepath.Join(n.cfg.Home, wdbhttp.Socket), UID: o.UID, GID: o.GID, Release: n.releases.stored, Log: n.log, Health: n.board,
		Descriptors: n.budget,
	})
	n.group.Add("agent database HTTP socket", n.agents.http.Run)
	n.group.Add("agent database backups", store.RunBackups)
	n.group.Add("agent database upgrades", store.RunUpgrades)
	n.agents.reconciler = n.reconciler()
	n.group.Add("agents and groups follow files", n.agents.reconciler.Run)
	n.group.Add("agents by state", n.newCensus().Run)
	return nil
}

func (n *Node) openDatabase(ctx context.Context) (err error) {
	cfg := n.cfg
	n.agents.store, err = agentdb.Open(ctx, agentdb.Options{
		Path: filepath.Join(cfg.Home, layout.GlobalDB), Master: n.isMaster.Load(), Release: n.releases.stored,
		AllowWrites: cfg.Testudo.AgentDB.SQLWrites, QueryTime: cfg.Testudo.AgentDB.QueryTime,
		Backups: agentdb.BackupOptions{Off: !cfg.Backup.Enabled, Interval: cfg.Backup.Interval, MaxFiles: cfg.Backup.MaxFiles},
		Log:     n.log, Metrics: n.metrics, Health: n.board,
	})
	if errors.Is(err, agentdb.ErrInUse) {
		return err // the error already tells the operator what to do
	} else if err != nil {
		return fmt.Errorf("open agent database: %w", err)
	}
	n.agents.inventory, err = inventory.Open(inventory.Options{
		Dir: filepath.Join(cfg.Home, layout.DatabaseDir), Writable: cfg.Testudo.AgentDB.SQLWrites, MaxIdle: cfg.Database.OpenFiles,
		Timeout: cfg.Testudo.AgentDB.QueryTime, Log: n.log, Health: n.board, Backups: filepath.Join(cfg.Home, layout.DatabaseBackupDir),
		FileBytes: int64(cfg.Testudo.AgentDB.FileBytes), Release: n.releases.stored, Registered: n.agents.store.Has,
		Descriptors: n.budget, Metrics: n.metrics,
		Register: func(ctx context.Context, id agent.ID) { n.agents.reconciler.AddIfKeyed(ctx, id, n.agents.store.Has) },
	})
	if err != nil {
		return fmt.Errorf("open agents' own databases: %w", err)
	}
	hints := filetree.Options{Items: followedFiles(), Log: n.log}
	if cfg.Testudo.Integrity.Watch {
		hints.Log = nil // avoid duplicates: n.tree also warns about unwatchable directories
	}
	n.agents.watcher, err = filetree.Open(cfg.Home, hints)
	if err != nil {
		return fmt.Errorf("open files of agents and groups: %w", err)
	}
	return nil
}

// followedFiles returns the directories to watch so that the database's agents and
// groups stay in line with client.keys and etc/shared.
func followedFiles() manifest.Items {
	items := manifest.DefaultItems()
	items.List = nil
	for _, item := range manifest.DefaultItems().List {
		if item.Key == "etc/" || item.Key == layout.SharedDir+"/" {
			items.List = append(items.List, item)
		}
	}
	return items
}

func (n *Node) databaseSocket(o Options) (*wdb.Server, *unixsock.Listener, error) {
	set := n.cfg.Testudo.AgentDB
	server := wdb.NewServer(n.agents.store, n.agents.inventory, wdb.Options{
		Path: filepath.Join(n.cfg.Home, layout.DatabaseSocket), UID: o.UID, GID: o.GID,
		Connections: set.Connections, MessageBytes: int(set.MessageBytes), MessageTime: set.MessageTime, QueryTime: set.QueryTime,
		SQLWrites: set.SQLWrites, Mitre: filepath.Join(n.cfg.Home, mitreFile), Tasks: filepath.Join(n.cfg.Home, taskDatabase),
		Release: n.releases.stored, Backup: n.cfg.Backup, Internal: n.cfg.Database, Log: n.log, Metrics: n.metrics, Descriptors: n.budget,
	})
	listener, err := server.Listen()
	return server, listener, err
}

func (n *Node) reconciler() *reconcile.Reconciler {
	r := storeAdapter{n.agents.store}
	return reconcile.New(reconcile.Config{
		Home: n.home, IsMaster: n.isMaster.Load, NodeName: n.cfg.Cluster.NodeName, Release: n.releases.presented,
		Agents: r, Groups: r, Self: r, Watch: n.agents.watcher.Watch, Replaced: n.agents.store.Replaced(),
		Removed: n.removeInventory, Databases: n.agents.inventory, Expected: n.expectedAgents,
		KeysArrived: n.keysArrived,
		Log:         n.log, Metrics: n.metrics, Health: n.board,
	})
}

func (n *Node) newCensus() *census.Census {
	return census.New(census.Config{
		Source: storeAdapter{n.agents.store}, Silence: n.cfg.Agents.DisconnectionTime, Disconnected: n.agentsSilent,
		IsWorker: n.isWorker, Node: n.cfg.Cluster.NodeName,
		Log: n.log, Metrics: n.metrics, Health: n.board,
	})
}

// ready reports whether the database has been reconciled with client.keys and
// etc/shared.
func (a *agents) ready() bool { return a.reconciler == nil || a.reconciler.Ready() }

// close releases the resources that addAgents opened.
func (a *agents) close() error {
	var errs []error
	if a.client != nil {
		errs = append(errs, a.client.Close())
	}
	if a.listener != nil { // still open if New failed and the server never ran
		errs = append(errs, a.listener.Close())
	}
	if a.watcher != nil {
		errs = append(errs, a.watcher.Close())
	}
	if a.inventory != nil {
		errs = append(errs, a.inventory.Close())
	}
	if a.store != nil {
		errs = append(errs, a.store.Close())
	}
	return errors.Join(errs...)
}
