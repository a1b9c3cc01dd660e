package keyhistory

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"testudo/internal/agents/enrol/enrolment"
	"testudo/internal/agents/enrol/keystore"
	"testudo/internal/agents/enrol/registrar"
	"testudo/internal/installation/agent"
)

// errInjected is the error of every simulated failure.
var errInjected = errors.New("away")

// random is a rand.Rand that is safe for concurrent use.
type random struct {
	mu sync.Mutex
	r  *rand.Rand
}

// chance returns true with the given probability in percent.
func (c *random) chance(percent int) bool { return c.below(100) < percent }

func (c *random) below(n int) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.r.IntN(n)
}

// sleepUpTo sleeps for a random time up to the given limit.
func (c *random) sleepUpTo(most time.Duration) { time.Sleep(time.Duration(c.below(int(most)))) } //nolint:forbidigo // simulated time in a synctest bubble

// flakyDatabase is an in-memory agent database whose writes fail at random.
type flakyDatabase struct {
	*random
	failing atomic.Int32 // probability of a failure, in percent
	mu      sync.Mutex
	agents  map[agent.ID]registrar.NewAgent
}

func (r *flakyDatabase) try(f func()) error {
	if r.chance(int(r.failing.Load())) {
		return errInjected
	}
	r.mu.Lock()
	f()
	r.mu.Unlock()
	if r.chance(int(r.failing.Load())) {
		return errInjected // the write was applied, but its reply is lost
	}
	return nil
}

// State never fails, unlike the other methods. If it did, the master would refuse to
// replace an agent, and the checker would report a false violation.
func (r *flakyDatabase) State(_ context.Context, id agent.ID) (enrolment.Existing, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	a, ok := r.agents[id]
	return enrolment.Existing{Known: ok, Status: agent.NeverConnected, AddedAt: a.Added}, nil
}

func (r *flakyDatabase) Insert(_ context.Context, a registrar.NewAgent) error {
	return r.try(func() { r.agents[a.ID] = a })
}

func (r *flakyDatabase) Delete(_ context.Context, id agent.ID, _ string) error {
	return r.try(func() { delete(r.agents, id) })
}

// entries returns the database's rows in id order.
func (r *flakyDatabase) entries() []Entry {
	all := []Entry{}
	for _, id := range slices.Sorted(maps.Keys(r.agents)) {
		a := r.agents[id]
		all = append(all, Entry{fmt.Sprintf("%03d", id), a.Name, a.RegisterIP, a.Key.Reveal()})
	}
	return all
}

// process is one run of the master, from its start until it stops or is killed.
type process struct {
	*registrar.Master
	store      *keystore.Store
	root       *os.Root
	life       context.Context //nolint:containedctx // ends when the process stops
	end        context.CancelFunc
	endRunning context.CancelFunc
	runs       sync.WaitGroup // the goroutines that run the key store and the master
	calls      sync.WaitGroup // requests in flight
}

// site is a master and its workers in one process, without a network.
type site struct {
	t *testing.T
	*random
	*History
	rows        *flakyDatabase
	settings    enrolment.Settings
	failPercent int // probability that a worker's request fails, in percent
	slow        time.Duration
	dir         string
	lives       int

	traceMu sync.Mutex
	trace   []string // event log, printed if the check finds violations

	mu      sync.RWMutex
	master  *process
	workers []*runningWorker
}

type runningWorker struct {
	*registrar.Worker
	end  context.CancelFunc
	runs sync.WaitGroup
}

func newSite(t *testing.T, seed uint64) *site {
	c := &random{r: rand.New(rand.NewPCG(seed, 7))}
	s := &site{
		t: t, random: c, settings: enrolment.DefaultSettings(), rows: &flakyDatabase{random: c, agents: map[agent.ID]registrar.NewAgent{}},
		dir: filepath.Join(t.TempDir(), "0"), slow: time.Duration(1+c.below(5000)) * time.Millisecond,
	}
	s.settings.Purge = c.chance(50)
	s.History = &History{Master: "m", KeepsRemoved: !s.settings.Purge, Grace: 2 * time.Second}
	if c.chance(50) {
		s.rows.failing.Store(10)
	}
	if c.chance(60) {
		s.failPercent = 10
	}
	for _, d := range []string{"etc/shared/default", "queue/db", "var/run"} {
		if err := os.MkdirAll(filepath.Join(s.dir, d), 0o770); err != nil {
			t.Fatal(err)
		}
	}
	s.master = s.newMaster()
	for range 2 {
		s.workers = append(s.workers, s.newWorker())
	}
	return s
}

func (s *site) newMaster() *process {
	root, err := os.OpenRoot(s.dir)
	if err != nil {
		s.t.Fatal(err)
	}
	p := &process{root: root}
	if p.store, err = keystore.Open(root, keystore.Options{Purge: s.settings.Purge, NoSync: true}); err != nil {
		s.t.Fatal(err)
	}
	p.life, p.end = context.WithCancel(s.t.Context())
	running, endRunning := context.WithCancel(s.t.Context())
	p.endRunning = endRunning
	p.Master = registrar.NewMaster(registrar.MasterConfig{
		Keys: p.store, Agents: s.rows, Home: root, HostName: "manager", Settings: func() enrolment.Settings { return s.settings }, InCluster: true,
	})
	p.runs.Go(func() { s.check(p.Run(running)) })
	p.runs.Go(func() { s.check(p.store.Run(running)) })
	return p
}

// tracef adds a line to the trace.
func (s *site) tracef(format string, args ...any) {
	s.traceMu.Lock()
	defer s.traceMu.Unlock()
	s.trace = append(s.trace, time.Now().UTC().Format("04:05.000 ")+fmt.Sprintf(format, args...))
}

func (s *site) check(err error) {
	if err != nil && !errors.Is(err, context.Canceled) {
		s.t.Error(err)
	}
}

// restart stops the master and starts it again. If killed is true, the new master finds
// the files as a crash in the middle of a write would have left them.
func (s *site) restart(killed bool) {
	defer s.Disturb("m")()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.tracef("master restarts; killed: %t", killed)
	s.stop(killed)
	s.master = s.newMaster()
}

func (s *site) stop(killed bool) {
	p := s.master
	p.end()
	p.calls.Wait()
	if killed {
		before := s.dir
		s.lives++
		s.dir = filepath.Join(filepath.Dir(s.dir), fmt.Sprint(s.lives))
		s.check(os.CopyFS(s.dir, os.DirFS(before)))
		s.tear()
	}
	p.endRunning()
	p.runs.Wait()
	s.check(p.store.Close())
	s.check(p.root.Close())
}

// tear imitates a crash in the middle of a write: it appends a partial line, possibly
// empty, to client.keys. It then sets the file's modification time to the simulated
// clock.
func (s *site) tear() {
	path := filepath.Join(s.dir, "etc/client.keys")
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND, 0)
	if errors.Is(err, os.ErrNotExist) {
		return
	}
	s.check(err)
	mark, _ := os.ReadFile(filepath.Join(s.dir, "queue/db/testudo-keys"))
	if strings.Contains(string(mark), `"open":true`) { // a line can be torn only while the store has marked the file as open
		const half = "9999 torn any 0123456789abcdef"
		_, err = f.WriteString(half[:s.below(len(half))])
	}
	s.check(errors.Join(err, f.Close(), os.Chtimes(path, time.Now(), time.Now())))
}

// withMaster calls f with the current master. lost reports whether that master had
// stopped by the time f returned, or before it could be called.
func (s *site) withMaster(f func(p *process)) (lost bool) {
	s.mu.RLock()
	p := s.master
	if p.life.Err() != nil {
		s.mu.RUnlock()
		return true
	}
	p.calls.Add(1)
	s.mu.RUnlock()
	defer p.calls.Done()
	f(p)
	return p.life.Err() != nil
}

// answer sends a message to the master's socket.
func (s *site) answer(message []byte) (answer []byte, err error) {
	if s.withMaster(func(p *process) { answer = p.Answer(p.life, message) }) {
		s.tracef("master ends during %s", message)
		return nil, errInjected
	}
	parsed, _ := enrolment.ParseAnswer(answer)
	s.tracef("master answers %s: id %q, refusal %v", message, parsed.ID, parsed.Refusal)
	return answer, nil
}

// newWorker starts a worker with an unreliable connection to the master.
func (s *site) newWorker() *runningWorker {
	life, end := context.WithCancel(s.t.Context())
	w := &runningWorker{end: end}
	w.Worker = registrar.NewWorker(registrar.WorkerConfig{Ask: s.ask, MasterHolds: func() bool { return true }})
	w.runs.Go(func() { s.check(w.Run(life)) })
	return w
}

func (s *site) ask(ctx context.Context, _ string, request []byte) ([]byte, error) {
	var envelope struct{ Message json.RawMessage }
	if err := json.Unmarshal(request, &envelope); err != nil {
		s.t.Error(err)
	}
	s.sleepUpTo(100 * time.Millisecond)
	if s.chance(s.failPercent) {
		s.Disturb("m")()
		return nil, errInjected
	}
	over := s.Disturb("way")
	answer, err := s.answer(envelope.Message)
	if s.chance(s.failPercent) {
		s.sleepUpTo(s.slow)
	} else {
		s.sleepUpTo(100 * time.Millisecond)
	}
	over()
	if err == nil && s.chance(s.failPercent) || ctx.Err() != nil {
		s.tracef("worker misses the answer to %s", envelope.Message)
		s.Disturb("m")()
		return nil, errInjected
	}
	return answer, err
}
