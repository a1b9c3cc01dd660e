package agentgroups

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net"
	"os"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"testudo/internal/cluster/exchange/agentinfo"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/cluster/transport/wire"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/agentreport"
	"testudo/internal/testkit/faultnet"
	"testudo/internal/testkit/long"
	"testudo/internal/testkit/memnet"
	"testudo/internal/testkit/pairtest"
)

// keepAlive is the last keep-alive of an agent.
type keepAlive struct {
	ID    agent.ID `json:"id"`
	Node  string   `json:"node_name"`
	Alive int64    `json:"last_keepalive"` // in nanoseconds, so that all values differ
}

// masterKeepAlives is the master's table of keep-alives.
type masterKeepAlives struct {
	mu    sync.Mutex
	lives map[agent.ID]keepAlive
}

func (*masterKeepAlives) Missing(context.Context, []agent.ID) ([]agent.ID, error) { return nil, nil }

func (*masterKeepAlives) SetUpdates(context.Context, []agentreport.Update) error {
	return errors.ErrUnsupported // not needed: the model's workers send lists, not updates
}

func (h *masterKeepAlives) SetSyncInfo(_ context.Context, list []byte) error {
	var rows []keepAlive
	if err := json.Unmarshal(list, &rows); err != nil {
		return err
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, l := range rows {
		if old, known := h.lives[l.ID]; known && old.Alive < l.Alive {
			h.lives[l.ID] = l
		}
	}
	return nil
}

// workerKeepAlives is a worker's table of keep-alives.
type workerKeepAlives struct {
	master *masterKeepAlives
	lost   []string // changes that were confirmed but are missing on the master

	mu      sync.Mutex
	lives   map[agent.ID]keepAlive
	pending pairtest.Pending[agent.ID]
}

func (*workerKeepAlives) ReportAgain(context.Context, []agent.ID) error {
	return errors.ErrUnsupported // the model's master has every agent
}

func (h *workerKeepAlives) set(l keepAlive) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.lives[l.ID] = l
	h.pending.Change(l.ID)
}

func (h *workerKeepAlives) remove(id agent.ID) {
	h.mu.Lock()
	defer h.mu.Unlock()
	delete(h.lives, id)
	h.pending.Remove(id)
}

func (h *workerKeepAlives) ReportAll(context.Context, string) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	for id := range h.lives {
		h.pending.Change(id)
	}
	return nil
}

func (h *workerKeepAlives) PendingInfo(_ context.Context, most int) ([][]byte, bool, func(context.Context) error, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	ids := h.pending.Keys()
	more := len(ids) > most
	ids = ids[:min(len(ids), most)]
	arrived := h.pending.Take(ids)
	var list [][]byte
	for some := range slices.Chunk(ids, 2) {
		var rows []keepAlive
		for _, id := range some {
			rows = append(rows, h.lives[id])
		}
		chunk, err := json.Marshal(rows)
		if err != nil {
			return nil, false, nil, err
		}
		list = append(list, chunk)
	}
	return list, more, func(context.Context) error { h.confirm(arrived); return nil }, nil
}

func (h *workerKeepAlives) confirm(arrived func() []agent.ID) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.master.mu.Lock()
	defer h.master.mu.Unlock()
	for _, id := range arrived() {
		if has, known := h.master.lives[id]; known && has.Alive < h.lives[id].Alive {
			h.lost = append(h.lost, fmt.Sprintf("agent %s: %+v was confirmed, the master has %+v", id, h.lives[id], has))
		}
	}
}

// process is a node that can be stopped and started. Its databases survive.
type process struct {
	start  func(ctx context.Context, run func(func(context.Context) error))
	cancel context.CancelFunc
	tasks  sync.WaitGroup
}

func (p *process) up() {
	if p.cancel != nil {
		return
	}
	ctx, cancel := context.WithCancel(context.Background())
	p.cancel = cancel
	p.start(ctx, func(task func(context.Context) error) {
		p.tasks.Go(func() { _ = task(ctx) })
	})
}

func (p *process) down() {
	if p.cancel == nil {
		return
	}
	p.cancel()
	p.tasks.Wait()
	p.cancel = nil
}

// modelWorker is a worker of the model.
type modelWorker struct {
	process
	name   string
	plain  bool // uses only the Wazuh 4.7.5 protocol
	groups *sink
	lives  *workerKeepAlives
	faults *faultnet.Control
	lags   []func() // additions and removals of agents not yet applied to this worker
}

// model is a master and three workers with databases in memory.
type model struct {
	*rand.Rand
	t       *testing.T
	key     *wire.Key
	network *memnet.Network
	groups  *source
	lives   *masterKeepAlives
	master  process

	restarted bool // the master has been restarted
	workers   []*modelWorker
	agents    []agent.ID
	last      agent.ID
}

func newModel(t *testing.T, seed uint64) *model {
	key, err := wire.NewKey("0123456789abcdef0123456789ABCDEF")
	if err != nil {
		t.Fatal(err)
	}
	m := &model{
		Rand: rand.New(rand.NewPCG(seed, 0)), t: t, key: key, network: memnet.New(),
		groups: newSource(), lives: &masterKeepAlives{lives: map[agent.ID]keepAlive{}},
	}
	early := time.Duration(m.IntN(2)) * time.Second
	m.master.start = func(_ context.Context, run func(func(context.Context) error)) {
		groups := NewMaster(MasterConfig{StartDelay: 5 * time.Second, Early: early}, m.groups)
		info := agentinfo.NewMaster(agentinfo.MasterConfig{}, m.lives)
		node := member.NewMaster(member.MasterConfig{
			NodeName: "boss", Cluster: "wazuh", Session: session.Config{Key: m.key},
			Limits: member.AdmissionLimits{Connections: 100, PerAddress: 100, StrangersPerAddress: 50},
			Log:    slog.New(slog.DiscardHandler),
		}, groups, info)
		listener, err := m.network.Listen("10.0.0.1:1516")
		if err != nil {
			t.Error(err)
			return
		}
		run(groups.Run)
		run(func(ctx context.Context) error { return node.Serve(ctx, listener) })
	}
	for i := range 3 {
		m.workers = append(m.workers, m.worker(fmt.Sprintf("w%d", i+1), m.IntN(2) == 0, early))
	}
	return m
}

func (m *model) worker(name string, plain bool, early time.Duration) *modelWorker {
	w := &modelWorker{
		name: name, plain: plain, groups: newSink(), faults: faultnet.New(),
		lives: &workerKeepAlives{master: m.lives, lives: map[agent.ID]keepAlive{}},
	}
	dial := w.faults.Dialer(m.network.Host("10.0.1." + name).DialContext)
	w.start = func(_ context.Context, run func(func(context.Context) error)) {
		node := member.NewWorker(member.WorkerConfig{
			Hello:  session.Hello{Name: name, Cluster: "wazuh", Type: "worker", Version: "4.7.5"},
			Master: "10.0.0.1", Port: 1516, Session: session.Config{Key: m.key}, MaxFailed: 2, Plain: plain,
			Dial: func(ctx context.Context, address string) (net.Conn, error) { return dial(ctx, "tcp", address) },
			Log:  slog.New(slog.DiscardHandler),
		}, NewWorker(WorkerConfig{Mismatches: 3}, w.groups),
			agentinfo.NewWorker(agentinfo.WorkerConfig{Node: name, Agents: 5, Bytes: 200, Early: early}, w.lives))
		run(node.Run)
	}
	return w
}

func (m *model) anyWorker() *modelWorker { return m.workers[m.IntN(len(m.workers))] }

func (m *model) anyGroups() []string {
	all := []string{"default", "web", "db", "linux", "dmz"}
	m.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return all[:m.IntN(4)]
}

// step makes one random change or fault.
func (m *model) step() {
	if len(m.agents) == 0 {
		m.enrol()
		return
	}
	id, w := m.agents[m.IntN(len(m.agents))], m.anyWorker()
	switch n := m.IntN(100); {
	case n < 20:
		m.enrol()
	case n < 45: // an agent sends a keep-alive to a random worker
		w.groups.mu.Lock()
		_, known := w.groups.groups[id]
		w.groups.mu.Unlock()
		if known {
			w.lives.set(keepAlive{id, w.name, time.Now().UnixNano() + m.Int64N(1000)})
		}
	case n < 70:
		m.groups.set(id, m.anyGroups()...)
	case n < 74:
		m.remove(id)
	case n < 77: // a local change that the master doesn't know
		w.groups.mu.Lock()
		if _, known := w.groups.groups[id]; known {
			// Use a group that the master never assigns. The checksum does not cover
			// agent ids, so it would miss two agents with swapped groups.
			w.groups.groups[id] = []string{"odd"}
		}
		w.groups.mu.Unlock()
	case n < 85:
		w.faults.Inject(faultnet.Cut(faultnet.Direction(m.IntN(2)), m.Int64N(3000)))
	case n < 86:
		w.faults.Inject(faultnet.HalfOpen(faultnet.Write, m.Int64N(3000)))
	case n < 91:
		w.down()
	case n < 94:
		m.master.down()
		m.restarted = true
	default:
		m.heal()
	}
}

// enrol adds an agent to the master at once, and to the workers later.
func (m *model) enrol() {
	m.last++
	id := m.last
	m.agents = append(m.agents, id)
	m.lives.mu.Lock()
	m.lives.lives[id] = keepAlive{ID: id}
	m.lives.mu.Unlock()
	m.groups.set(id, "default")
	for _, w := range m.workers {
		w.lags = append(w.lags, func() { w.groups.set(id) })
	}
}

func (m *model) remove(id agent.ID) {
	m.agents = slices.DeleteFunc(m.agents, func(other agent.ID) bool { return other == id })
	m.groups.remove(id)
	m.lives.mu.Lock()
	delete(m.lives.lives, id)
	m.lives.mu.Unlock()
	for _, w := range m.workers {
		w.lags = append(w.lags, func() { w.groups.remove(id); w.lives.remove(id) })
	}
}

// catchUp applies up to n of the worker's pending agent additions and removals.
func (w *modelWorker) catchUp(n int) {
	for ; n > 0 && len(w.lags) > 0; n-- {
		w.lags[0]()
		w.lags = w.lags[1:]
	}
}

func (m *model) heal() {
	m.master.up()
	for _, w := range m.workers {
		w.up()
	}
}

// differences lists where the databases disagree.
func (m *model) differences() (what []string) {
	for _, w := range m.workers {
		differs := w.groups.differs(m.groups)
		if m.restarted && w.plain && w.groups.checksum() == m.groups.checksum() {
			differs = nil // tolerated: with equal checksums, the worker can't detect changes that it missed
		}
		for _, d := range differs {
			what = append(what, w.name+": "+d)
		}
		w.lives.mu.Lock()
		m.lives.mu.Lock()
		for id, l := range w.lives.lives {
			if has := m.lives.lives[id]; has.Alive < l.Alive {
				what = append(what, fmt.Sprintf("the master has %+v, %s %+v", has, w.name, l))
			}
		}
		if n := w.lives.pending.Len(); n > 0 {
			what = append(what, fmt.Sprintf("%s has %d agents to send", w.name, n))
		}
		m.lives.mu.Unlock()
		w.lives.mu.Unlock()
	}
	if n := m.groups.left(); n > 0 {
		what = append(what, fmt.Sprintf("the master has groups of %d agents to send", n))
	}
	return what
}

func (m *model) end() {
	for _, w := range m.workers {
		w.down()
		w.faults.Close()
		for _, lost := range w.lives.lost {
			m.t.Error(lost)
		}
	}
	m.master.down()
}

// After any sequence of faults, all databases converge and no confirmed change is lost.
// TESTUDO_SEEDS sets the number of random histories.
func TestModel_AllDatabasesAgree(t *testing.T) {
	seeds := long.Pick(15, 1000)
	if n, err := strconv.Atoi(os.Getenv("TESTUDO_SEEDS")); err == nil {
		seeds = n
	} else if testing.Short() {
		seeds = 50
	}
	for seed := range seeds {
		t.Run(strconv.Itoa(seed), func(t *testing.T) {
			inBubble(t, func(t *testing.T) { history(t, uint64(seed)) })
		})
	}
}

func history(t *testing.T, seed uint64) {
	m := newModel(t, seed)
	defer m.end()
	m.heal()
	for range 60 {
		time.Sleep(time.Duration(m.IntN(4000)) * time.Millisecond)
		m.step()
		m.anyWorker().catchUp(m.IntN(3))
	}
	m.heal()
	for _, w := range m.workers {
		w.catchUp(len(w.lags))
	}
	for range 15 * 60 {
		time.Sleep(time.Second)
		if len(m.differences()) == 0 {
			return
		}
	}
	t.Errorf("after 15 minutes: %v", m.differences())
}
