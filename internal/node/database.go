package node

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/agents/db/agentstatus"
	"testudo/internal/agents/db/agenttable"
	"testudo/internal/agents/db/hostfacts"
	"testudo/internal/agents/db/inventory"
	"testudo/internal/agents/db/inventoryindex"
	"testudo/internal/agents/db/reconcile"
	"testudo/internal/agents/db/storeadapter"
	"testudo/internal/agents/db/wdb"
	"testudo/internal/agents/db/wdbhttp"
	"testudo/internal/agents/enrol/enroldb"
	"testudo/internal/agents/enrol/keystore"
	"testudo/internal/agents/enrol/registrar"
	"testudo/internal/agents/link/control"
	"testudo/internal/agents/vulnerability/scanner"
	"testudo/internal/analysis/alerts/mitre"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/functions/agentapi"
	"testudo/internal/cluster/exchange/agentgroups"
	"testudo/internal/cluster/exchange/agentinfo"
	"testudo/internal/cluster/exchange/nodeinfo"
	"testudo/internal/files/filetree"
	"testudo/internal/files/manifest"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/opensearch"
	"testudo/internal/platform/status"
)

// database is the agent database as the other services see it. newDatabase backs it with
// either the embedded database or a client of an external wazuh-db, so other services work
// the same with both.
type database struct {
	service
	queries requester
	agents  connectedAgents
	rows    registrar.Agents // the agent rows that enrolment works on
	nodeOf  eachNode
	read    agentapi.Config       // the database-related configuration of the API functions that read
	change  agentapi.ChangeConfig // the database-related configuration of the API functions that write

	// The sources and sinks of the agent-info and agent-groups exchanges. With an embedded
	// database, the sources also signal changes.
	infoSource  agentinfo.Source
	infoSink    agentinfo.Sink
	groupSource agentgroups.Source
	groupSink   agentgroups.Sink

	// ready reports whether the database matches client.keys and etc/shared.
	ready func() bool
	// lead switches the database to the master role (see masterKeys), and follow to the
	// worker role.
	lead   func(ctx context.Context, lease ledger.Lease, keysReplicated bool) error
	follow func()
	// activeAgents returns a provider of active-agent counts that answers from memory. With
	// an external database, it also returns the master's task that refreshes them.
	activeAgents func() (nodeinfo.Agents, []task)

	// The remaining fields are zero if the database is external. Wazuh's daemons then do the
	// work that needs them.
	store      *agentdb.Store
	inventory  *inventory.Store
	hosts      *hostfacts.Catalogue
	scanner    *scanner.Scanner                      // set by newScanner, before any task runs
	mirror     atomic.Pointer[inventoryindex.Mirror] // nil unless the inventory or findings may go to the indexer
	moves      *dataMoves                            // also nil if the listener or the analysis is external
	tasks      wdb.EmbeddedTasks
	reconciler *reconcile.Reconciler
	states     *agentstatus.Tracker
	watcher    *filetree.Tree // watches etc/shared and var/multigroups
	// groupChanges serves the builders of all of this node's terms as the master.
	groupChanges filetree.Changes
	backup       func(context.Context) (path string, err error)
}

// requester executes requests in the protocol of wazuh-db's socket.
type requester interface {
	Query(ctx context.Context, request string) (answer string, err error)
	Post(ctx context.Context, request string) error
}

// connectedAgents is the part of the database that the listener uses.
type connectedAgents interface {
	control.Store
	control.GroupStore
}

// eachNode calls f with the node to which each of the agents is connected.
type eachNode func(ctx context.Context, ids []agent.ID, f func(id agent.ID, node string)) error

// NodesOf implements dapi.Agents.
func (each eachNode) NodesOf(ctx context.Context, ids []agent.ID) (list []dapi.AgentNode, err error) {
	if ids != nil {
		if len(ids) == 0 { // return early: sorting would turn an empty list into nil, which means all agents
			return nil, nil
		}
		ids = slices.Compact(slices.Sorted(slices.Values(ids)))
	}
	err = each(ctx, ids, func(id agent.ID, node string) { list = append(list, dapi.AgentNode{ID: id, Node: node}) })
	return list, err
}

// newDatabase opens the embedded agent database, or creates a client of an external one. The
// embedded one calls disconnected with the agents that have timed out.
func newDatabase(ctx context.Context, b *base, roles *roleSwitch, disconnected func([]agent.ID)) (*database, error) {
	db := &database{stage: stageDatabase}
	if !b.plan.Embeds(config.AgentDBService) {
		db.useExternal(b)
		return db, nil
	}
	if err := db.open(ctx, b); err != nil {
		return db, err
	}
	if err := db.serve(b); err != nil {
		return db, fmt.Errorf("serve agent database: %w", err)
	}
	db.maintain(b, roles, disconnected)
	db.useEmbedded(b)
	db.followDataMoves(b)
	db.keepHosts(b)
	return db, nil
}

func (db *database) useExternal(b *base) {
	client := wdb.Dial(b.path(layout.DatabaseSocket), wdb.ClientOptions{})
	db.onClose(client.Close)
	external := wdb.NewExternal(client, b.taskLog("Database"))
	db.queries = wdb.NewRemote(client, b.taskLog("Database"), b.metrics)
	db.agents = external
	db.rows = enroldb.External(external, b.home, b.taskLog("Database"))
	db.nodeOf = external.EachNode
	db.read = agentapi.Config{Database: agentapi.External{Foreign: external}, Tasks: external.Tasks()}
	db.change = agentapi.ChangeConfig{Groups: external, States: external}
	db.infoSource, db.infoSink, db.groupSource, db.groupSink = external, external, external, external
	db.ready = func() bool { return true }
	db.lead, db.follow = func(context.Context, ledger.Lease, bool) error { return nil }, func() {}
	db.activeAgents = func() (nodeinfo.Agents, []task) {
		tally := nodeinfo.NewTally(external.CountAgents, b.taskLog("Database"))
		return tally, []task{{"agents of other nodes", tally.Run}}
	}
}

func (db *database) useEmbedded(b *base) {
	store := db.store
	db.agents = store
	db.nodeOf = store.EachNode
	db.rows = enroldb.Embedded(store, db.inventory, b.home, b.taskLog("Database"))
	db.rows = forgettingRows{db.rows, db, b.taskLog("Database")}
	db.read = agentapi.Config{Database: agentapi.Embedded{Store: store}, Tasks: db.tasks}
	db.change = agentapi.ChangeConfig{Groups: store, States: store}
	db.ready, db.backup = db.reconciler.Ready, store.Backup
	db.infoSource, db.infoSink = store, storeadapter.InfoSink{Store: store, Complete: db.ready}
	db.groupSource, db.groupSink = store, store
	db.lead, db.follow = db.takeOver, store.Follow
	db.activeAgents = func() (nodeinfo.Agents, []task) { return store, nil }
	db.show(snapshotOf("agent_data", db.inventory.Status))
}

// open opens the embedded database and the agents' own databases, and sets up the watcher
// for etc/shared.
func (db *database) open(ctx context.Context, b *base) (err error) {
	cfg, set := b.cfg, b.cfg.Testudo.AgentDB
	db.store, err = agentdb.Open(ctx, agentdb.Options{
		Path:        b.path(layout.GlobalDB),
		Master:      b.isMaster.Load(),
		Node:        cfg.Cluster.NodeName,
		Release:     b.releases.stored,
		Removed:     b.removed,
		NewGroup:    b.forgetGroup,
		AllowWrites: set.SQLWrites,
		QueryTime:   set.QueryTime,
		Backups:     agentdb.BackupOptions{Off: !cfg.Backup.Enabled, Interval: cfg.Backup.Interval, MaxFiles: cfg.Backup.MaxFiles},
		Log:         b.taskLog("Database"),
		Metrics:     b.metrics,
		Health:      b.health,
		Notifier:    b.notifier,
	})
	if errors.Is(err, agentdb.ErrInUse) {
		return err // the error already tells the operator what to do
	} else if err != nil {
		return fmt.Errorf("open agent database: %w", err)
	}
	db.onClose(db.store.Close)
	db.run("agent database", db.store.Run)
	db.inventory, err = inventory.Open(inventory.Options{
		Dir: b.path(layout.DatabaseDir), Writable: set.SQLWrites, MaxIdle: cfg.Database.OpenFiles,
		Timeout: set.QueryTime, Log: b.taskLog("Database"), Health: b.health, Backups: b.path(layout.DatabaseBackupDir),
		FileBytes: int64(set.FileBytes), Release: b.releases.stored, Registered: db.store.Has,
		Descriptors: b.budget, Metrics: b.metrics,
		Register: func(ctx context.Context, id agent.ID) { db.reconciler.AddIfKeyed(ctx, id) },
		Changed: func(id agent.ID, c agenttable.Change) {
			if mirror := db.mirror.Load(); mirror != nil {
				mirror.Mark(id, c)
			}
			if c.Affects("sys_netaddr") {
				b.guard.ForgetInterfaces(id)
			}
		},
	})
	if err != nil {
		return fmt.Errorf("open agents' own databases: %w", err)
	}
	db.onClose(db.inventory.Close)
	followed := filetree.Options{Items: manifest.DefaultItems(), Log: b.taskLog("Database")}
	followed.Items.List = slices.DeleteFunc(followed.Items.List, func(i manifest.Item) bool { return i.Dir() != layout.SharedDir && i.Dir() != layout.MultigroupsDir })
	if cfg.Testudo.Integrity.Watch {
		followed.Log = nil // avoid duplicates: the synchronised tree also warns about unwatchable directories
	}
	if db.watcher, err = filetree.Open(cfg.Home, followed); err != nil {
		return fmt.Errorf("open files of agents and groups: %w", err)
	}
	db.onClose(db.watcher.Close)
	db.groupChanges = db.watcher.Follow()
	return nil
}

// serve opens the sockets at which Wazuh's programs expect wazuh-db.
func (db *database) serve(b *base) error {
	set := b.cfg.Testudo.AgentDB
	server := wdb.NewServer(db.store, db.inventory, wdb.Options{
		Path:        b.path(layout.DatabaseSocket),
		Connections: set.Connections, MessageBytes: int(set.MessageBytes), MessageTime: set.MessageTime, QueryTime: set.QueryTime,
		SQLWrites: set.SQLWrites, Mitre: func() string { return mitre.Find(b.cfg.Home) }, Tasks: b.path(layout.TaskDB),
		Release: b.releases.stored, Backup: b.cfg.Backup, Internal: b.cfg.Database, Log: b.taskLog("Database"), Metrics: b.metrics, Descriptors: b.budget,
	})
	socket, err := server.Listen()
	if err != nil {
		return err
	}
	db.queries, db.tasks = server, server.Tasks()
	db.onClose(socket.Close)
	db.keep(config.AgentDBService, socket)
	db.run("agent database socket", func(ctx context.Context) error { return server.Serve(ctx, socket) })
	web := wdbhttp.NewServer(db.store, wdbhttp.Options{
		Path:        b.path(wdbhttp.Socket),
		Release:     b.releases.stored,
		Log:         b.taskLog("Database"),
		Health:      b.health,
		Descriptors: b.budget,
	})
	db.keepChanging(config.AgentDBService, web.Sockets)
	db.run("agent database HTTP socket", web.Run)
	return nil
}

// maintain adds the tasks that keep the embedded database backed up and up to date.
func (db *database) maintain(b *base, roles *roleSwitch, disconnected func([]agent.ID)) {
	db.run("agent database backups", db.store.RunBackups)
	db.run("agent database upgrades", db.store.RunUpgrades)
	db.run("enrolment times", db.store.RunDateCorrection)
	table := storeadapter.Table{Store: db.store}
	db.reconciler = reconcile.New(reconcile.Config{
		Home: b.home, Keys: b.keys, IsMaster: b.isMaster.Load, NodeName: b.cfg.Cluster.NodeName, Release: b.releases.presented,
		Agents: table, Groups: table, Self: table, Watch: db.watcher.Watch, Changes: db.watcher.Follow(), Replaced: db.store.Replaced(),
		Databases: db.inventory, KeysArrived: roles.keysArrived,
		Removed: func(ctx context.Context, id agent.ID) error {
			return errors.Join(db.forget(ctx, id), enroldb.RemoveInventory(ctx, db.inventory, id))
		},
		Renamed:     b.holders.Renamed,
		IsEphemeral: db.isEphemeral(b),
		Expected:    func() map[agent.ID]bool { return roles.expectedAgents(b.isWorker()) },
		Log:         b.taskLog("Database"), Metrics: b.metrics, Health: b.health,
	})
	db.run("agents and groups follow files", db.reconciler.Run)
	db.states = agentstatus.New(agentstatus.Config{
		Source: table, Silence: b.cfg.Agents.DisconnectionTime, Disconnected: disconnected,
		IsEphemeral: db.isEphemeral(b), CountEphemeral: db.countEphemeral(b),
		IsWorker: b.isWorker, Node: b.cfg.Cluster.NodeName, Log: b.taskLog("Silent agents"), Metrics: b.metrics, Health: b.health,
	})
	db.run("agents by state", db.states.Run)
}

// inventoryIndexOff means that indexer.inventory has no effect, because wazuh-db is external.
var inventoryIndexOff = status.Declaration{
	Name:     "inventory-index-off",
	Severity: status.Warning,
	Title:    "The inventory isn't sent to the indexer",
	Shared:   true,
}

// newInventoryIndex builds the service that keeps the agents' inventory and findings in the indexer, if that is on.
func newInventoryIndex(b *base, db *database, roles *roleSwitch) *service {
	s := rebuildable{
		name: "inventory in the indexer",
		reads: func(c *config.Config) []any {
			return []any{&c.Indexer.Inventory, &c.Indexer.Client, &c.Vulnerabilities.Index}
		},
		build: func(s *service, cfg *config.Config, health *status.Board) {
			var mirror *inventoryindex.Mirror
			if cfg.Indexer.Inventory && db.store == nil {
				health.Raise(inventoryIndexOff, "indexer.inventory has no effect, because wazuh-db has the agents' databases.",
					"Let the node provide "+config.AgentDBService.Setting()+", or set indexer.inventory to false.")
			} else if db.store != nil && (cfg.Indexer.Inventory || cfg.IndexesFindings()) {
				mirror = db.newMirror(b, cfg, health, roles)
				s.run("inventory in the indexer", mirror.Run)
			}
			db.mirror.Store(mirror)
		},
	}.service(b)
	s.applies("credentials of the indexer", nil, func(context.Context, *config.Config) error {
		if mirror := db.mirror.Load(); mirror != nil {
			mirror.Client.Close() // the next request reads the files again
		}
		return nil
	})
	s.show(snapshotOf("inventory_index", func() *inventoryindex.Status {
		if mirror := db.mirror.Load(); mirror != nil {
			return mirror.Status()
		}
		return nil
	}))
	return s
}

func (db *database) newMirror(b *base, cfg *config.Config, health *status.Board, roles *roleSwitch) *inventoryindex.Mirror {
	return inventoryindex.New(inventoryindex.Config{
		Cluster:         cfg.Cluster.Name,
		Node:            cfg.Cluster.NodeName,
		Client:          opensearch.New(opensearch.Options(cfg.Indexer.Client)),
		Databases:       db.inventory,
		Agents:          db.store.Each,
		Log:             b.taskLog("Indexer"),
		Health:          health,
		SkipsTables:     !cfg.Indexer.Inventory,
		Scanner:         db.indexedFindings(b, cfg),
		FindingsCluster: b.dashboardCluster(),
		Pacer:           &b.pacer,
		IsMaster:        func() bool { return roles.master() != nil && db.ready() },
		AskMaster: func(ctx context.Context, request string) ([]byte, error) {
			return roles.askMaster(ctx, "inventory", fmt.Appendf(nil, `{"daemon_name":"wazuh-db","message":%q}`, request))
		},
		StaleParts:     db.moves.staleParts,
		HighestRemoved: func() int { return keystore.RecordedHighest(b.home) },
	})
}

// observe lets the embedded database follow the node's copy of the ledger, so that it can take
// over without reading all memberships.
func (db *database) observe(feed *ledger.Feed) {
	if db.store != nil {
		feed.Observe(ledger.Members, db.store.MembersObserver())
	}
}

// takeOver switches the embedded database to the master role. If client.keys was restored
// from the ledger, it first updates the rows of agents and groups, because the group
// memberships in the ledger refer to those rows.
func (db *database) takeOver(ctx context.Context, lease ledger.Lease, keysReplicated bool) error {
	if keysReplicated {
		db.store.Follow() // drops the old lease if this node was also the master in the previous term
		if err := db.reconciler.Sync(ctx); err != nil {
			return fmt.Errorf("update the agent database: %w", err)
		}
	}
	if err := db.store.Lead(ctx, lease); err != nil {
		return fmt.Errorf("take over the agents' groups: %w", err)
	}
	return nil
}
