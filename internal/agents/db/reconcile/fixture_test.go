package reconcile

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"go.uber.org/goleak"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/status"
	"testudo/internal/testkit/long"
)

func TestMain(m *testing.M) {
	long.UseMemory()
	goleak.VerifyTestMain(m)
}

var errDown = errors.New("database is away")

// fakeDatabase is an in-memory database of agents and groups.
type fakeDatabase struct {
	mu        sync.Mutex
	names     map[agent.ID]string
	keys      map[agent.ID]agent.Key
	added     map[agent.ID]int64
	groups    []string
	self      map[string]string
	fullReads int // calls of EachAgent
	down      bool
	refuse    map[agent.ID]bool
}

func newFakeDatabase() *fakeDatabase {
	return &fakeDatabase{
		names: map[agent.ID]string{0: "localhost"}, keys: map[agent.ID]agent.Key{}, added: map[agent.ID]int64{},
		groups: []string{"default"}, refuse: map[agent.ID]bool{},
	}
}

func (s *fakeDatabase) do(f func() error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.down {
		return errDown
	}
	return f()
}

func (s *fakeDatabase) EachAgent(_ context.Context, f func(agent.ID, string, agentdb.KeyHash)) error {
	return s.do(func() error {
		s.fullReads++
		for id, name := range s.names {
			f(id, name, agentdb.HashKey(s.keys[id].Secret.Reveal()))
		}
		return nil
	})
}

func (s *fakeDatabase) Registration(id agent.ID) (string, agentdb.KeyHash, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	name, ok := s.names[id]
	return name, agentdb.HashKey(s.keys[id].Secret.Reveal()), ok
}

func (s *fakeDatabase) Size() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.names)
}

func (s *fakeDatabase) FollowAgents(_ context.Context, agents []agentdb.NewAgent) error {
	return s.do(func() error {
		for _, a := range agents {
			if s.refuse[a.ID] {
				return fmt.Errorf("constraint of %v", a.ID)
			}
			s.names[a.ID], s.added[a.ID] = a.Name, a.DateAdd
			s.keys[a.ID] = agent.Key{ID: a.ID, Text: a.ID.String(), Name: a.Name, Address: *a.RegisterIP, Secret: agent.NewSecret(*a.InternalKey)}
		}
		return nil
	})
}

func (s *fakeDatabase) RenameAgent(_ context.Context, id agent.ID, name string) error {
	return s.do(func() error {
		s.names[id] = name
		return nil
	})
}

func (s *fakeDatabase) SetKey(_ context.Context, key agent.Key) error {
	return s.do(func() error {
		s.keys[key.ID] = key
		return nil
	})
}

func (s *fakeDatabase) DeleteAgent(_ context.Context, id agent.ID) error {
	return s.do(func() error {
		delete(s.names, id)
		return nil
	})
}

func (s *fakeDatabase) GroupNames(context.Context) (names []string, err error) {
	err = s.do(func() error {
		names = slices.Clone(s.groups)
		return nil
	})
	return names, err
}

func (s *fakeDatabase) HasGroup(_ context.Context, name string) (found bool, err error) {
	err = s.do(func() error {
		found = slices.Contains(s.groups, name)
		return nil
	})
	return found, err
}

func (s *fakeDatabase) InsertGroup(_ context.Context, name string) error {
	return s.do(func() error {
		s.groups = append(s.groups, name)
		return nil
	})
}

func (s *fakeDatabase) DeleteGroup(_ context.Context, name string) error {
	return s.do(func() error {
		s.groups = slices.DeleteFunc(s.groups, func(have string) bool { return have == name })
		return nil
	})
}

func (s *fakeDatabase) UpdateSelf(_ context.Context, columns map[string]string) error {
	return s.do(func() error {
		s.self = maps.Clone(columns)
		return nil
	})
}

// agents returns all agents but agent 0 as "ID=NAME ID=NAME".
func (s *fakeDatabase) agents() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	var words []string
	for _, id := range slices.Sorted(maps.Keys(s.names)) {
		if id != 0 {
			words = append(words, id.String()+"="+s.names[id])
		}
	}
	return strings.Join(words, " ")
}

// fixture is a temporary installation directory with a fake database and a Reconciler.
type fixture struct {
	t      testing.TB
	dir    string
	db     *fakeDatabase
	health *status.Board
	gone   []agent.ID
	mu     sync.Mutex
	*Reconciler
}

func newFixture(t testing.TB, master bool) *fixture {
	t.Helper()
	w := &fixture{t: t, dir: t.TempDir(), db: newFakeDatabase(), health: status.NewBoard()}
	for _, dir := range []string{"etc/shared/default", "queue/rids", "queue/diff"} {
		if err := os.MkdirAll(filepath.Join(w.dir, dir), 0o770); err != nil {
			t.Fatal(err)
		}
	}
	root, err := os.OpenRoot(w.dir)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { root.Close() })
	w.Reconciler = New(Config{
		Home: root, IsMaster: func() bool { return master }, NodeName: "n1", Agents: w.db, Groups: w.db, Self: w.db, Health: w.health,
		Removed: func(_ context.Context, id agent.ID) error {
			w.mu.Lock()
			defer w.mu.Unlock()
			w.gone = append(w.gone, id)
			return nil
		},
	})
	return w
}

func (w *fixture) put(name, text string) {
	w.t.Helper()
	name = filepath.Join(w.dir, name)
	if err := os.MkdirAll(filepath.Dir(name), 0o770); err != nil {
		w.t.Fatal(err)
	}
	// Replace the file by a rename, as real writers do.
	if err := os.WriteFile(name+".new", []byte(text), 0o640); err != nil {
		w.t.Fatal(err)
	}
	if err := os.Rename(name+".new", name); err != nil {
		w.t.Fatal(err)
	}
}

func (w *fixture) exists(name string) bool {
	_, err := os.Lstat(filepath.Join(w.dir, name))
	return err == nil
}

func (w *fixture) round() Result {
	w.t.Helper()
	result, err := w.Round(context.Background())
	if err != nil {
		w.t.Fatal(err)
	}
	return result
}

// wantAgents checks the agents in the database against a list "ID=NAME ID=NAME".
func (w *fixture) wantAgents(when, agents string) {
	w.t.Helper()
	if got := w.db.agents(); got != agents {
		w.t.Errorf("%s: agents are %s, want %s", when, got, agents)
	}
}

func (w *fixture) conditions() (names []string) {
	for _, c := range w.health.All() {
		names = append(names, c.Name)
	}
	return names
}

// keyLines returns n lines of client.keys, starting at id first.
func keyLines(first, n int) string {
	var b strings.Builder
	for i := first; i < first+n; i++ {
		fmt.Fprintf(&b, "%03d agent-%d any %064x\n", i, i, i)
	}
	return b.String()
}

func (s *fakeDatabase) DeleteFormerHolder(ctx context.Context, key agent.Key) error {
	return s.DeleteAgent(ctx, key.ID)
}
