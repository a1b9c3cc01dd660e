package node

import (
	"context"
	"errors"
	"sync/atomic"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/agents/db/agenttable"
	"testudo/internal/agents/db/datamove"
	"testudo/internal/agents/link/envelope"
	"testudo/internal/agents/link/listener"
	"testudo/internal/agents/link/request"
	"testudo/internal/analysis/module/hostinfo"
	analyser "testudo/internal/analysis/service"
	"testudo/internal/cluster/exchange/agentdata"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/config"
)

// dataMoves connects the keeper of agents' moving data with the listener, the analysis and the current role.
type dataMoves struct {
	keeper *datamove.Keeper
	store  *agentdb.Store
	ask    atomic.Pointer[askNodes] // of the current role

	// The builders of these services set them, before any task runs.
	listener *listener.Listener
	requests *request.Client
	analyser *analyser.Service
	hosts    *hostinfo.Decoder
}

type askNodes func(context.Context, agentdata.Question) (agentdata.Roll, error)

// followDataMoves sets db.moves, unless one of Wazuh's daemons receives or analyses agents' reports.
func (db *database) followDataMoves(b *base) {
	if !b.plan.AcceptsAgents() || !b.plan.Embeds(config.AnalysisService) {
		return
	}
	s := &dataMoves{store: db.store}
	name := b.cfg.Cluster.NodeName
	s.keeper = datamove.Open(datamove.Config{
		Home: b.home, Databases: db.inventory, Agents: s, Analysis: s, Cluster: s, Log: b.taskLog("Database"),
		Registered: func(id agent.ID) bool { return db.store.Has(id) || b.mayHaveKey(id) },
		WasHere: func(ctx context.Context, id agent.ID) (was bool) {
			_ = db.nodeOf(ctx, []agent.ID{id}, func(_ agent.ID, node string) { // fails only if ctx ends
				was = node == name
			})
			isAskedOnlyForOwn := b.isWorker() && b.cfg.DistributedAPI // the master asks a worker only for its agents
			return was || isAskedOnlyForOwn
		},
		Moved:   func(id agent.ID) { db.scanner.Moved(id) },
		Earlier: db.store.KeepalivesAt(name), LastKeepalive: db.store.LastKeepalive,
		Confirmed: func(id agent.ID, parts agenttable.Parts) {
			db.hosts.Confirm(id, parts)
			if mirror := db.mirror.Load(); mirror != nil {
				mirror.MarkConfirmed(id, parts)
			}
		},
	})
	db.moves = s
	db.run("moves of agents' data", s.keeper.Run)
	db.onClose(always(s.keeper.Close))
}

// mayHaveKey reports whether an agent has a key, or the keys aren't known. A key can come before its row.
func (b *base) mayHaveKey(id agent.ID) bool {
	state, _ := b.keys.State()
	if state.Err != nil {
		return true
	}
	_, has := state.Text.Key(id)
	return has
}

// masterDataMoves lets the nodes ask each other for an agent's data, through the master.
func (s *roleRunner) masterDataMoves(_ context.Context, r *role) (rolePart, error) {
	moves := s.db.moves
	if moves == nil {
		return rolePart{}, nil
	}
	end := agentdata.NewMaster(r.master.cluster, moves.keeper.Answer)
	run := func(ctx context.Context) error {
		moves.ask.Store(new(askNodes(end.Ask)))
		defer moves.ask.Store(nil)
		return end.Run(ctx)
	}
	return rolePart{exchanges: []member.Exchange{end}, tasks: []task{{"handover of agents' data", run}}}, nil
}

func (s *roleRunner) workerDataMoves(context.Context, *role) (rolePart, error) {
	moves := s.db.moves
	if moves == nil {
		return rolePart{}, nil
	}
	end := &agentdata.Worker{Answer: moves.keeper.Answer}
	moves.ask.Store(new(askNodes(end.Ask)))
	return rolePart{exchanges: []member.Exchange{end}}, nil
}

func (s *dataMoves) askNodes(ctx context.Context, q agentdata.Question) (agentdata.Roll, error) {
	ask := s.ask.Load()
	if ask == nil {
		return agentdata.Roll{}, errRoleChanged()
	}
	return (*ask)(ctx, q)
}

// AskAll implements datamove.Cluster.
func (s *dataMoves) AskAll(ctx context.Context, payload []byte) datamove.Roll {
	roll, err := s.askNodes(ctx, agentdata.Question{Request: payload})
	if err != nil {
		return datamove.Roll{Absent: true}
	}
	return datamove.Roll(roll)
}

// Ask implements datamove.Cluster.
func (s *dataMoves) Ask(ctx context.Context, node string, payload []byte) ([]byte, error) {
	roll, err := s.askNodes(ctx, agentdata.Question{Node: node, Request: payload})
	return roll.Replies[node], err
}

// arrived implements listener.Config.Arrived.
func (s *dataMoves) arrived(text string, first envelope.Counter, before listener.Stay) {
	if id, err := agent.ParseID(text); err == nil && id != agent.Manager {
		s.keeper.Arrive(id, first.Number(), first.IsEarly(), datamove.Line(before))
	}
}

// Line implements datamove.Agents.
func (s *dataMoves) Line(id agent.ID) datamove.Line {
	if s.listener == nil { // the node has failed to start
		return datamove.Line{}
	}
	return datamove.Line(s.listener.Stay(id.String()))
}

// Send implements datamove.Agents.
func (s *dataMoves) Send(id agent.ID, command string) {
	_ = s.listener.Send(id.String(), []byte("#!-"+command)) // the data remains stale without a reply
}

// Request implements datamove.Agents.
func (s *dataMoves) Request(ctx context.Context, id agent.ID, text string) ([]byte, error) {
	return s.requests.AskQuietly(ctx, id.String(), []byte(text))
}

// HasEventsOf implements datamove.Analysis.
func (s *dataMoves) HasEventsOf(id agent.ID) bool { return s.analyser.HasEventsOf(id.String()) }

// Memory implements datamove.Analysis.
func (s *dataMoves) Memory(id agent.ID) (datamove.Memory, error) {
	name, _, _ := s.store.Registration(id)
	logs, err := s.analyser.LastLogs(name)
	return datamove.Memory{Logs: logs, Hosts: s.hosts.ScannedBy(id.String())}, err
}

// SetMemory implements datamove.Analysis.
func (s *dataMoves) SetMemory(id agent.ID, m datamove.Memory) error {
	name, _, _ := s.store.Registration(id)
	return errors.Join(s.analyser.SetLastLogs(name, m.Logs), s.hosts.Adopt(id.String(), m.Hosts))
}

// staleParts implements inventoryindex.Config.StaleParts. s may be nil.
func (s *dataMoves) staleParts(id agent.ID) agenttable.Parts {
	if s == nil {
		return 0
	}
	return s.keeper.StaleParts(id)
}
