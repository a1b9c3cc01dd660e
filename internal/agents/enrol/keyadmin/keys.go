package keyadmin

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"testudo/internal/agents/enrol/enrolment"
	"testudo/internal/agents/enrol/keystore"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/config"
)

var (
	// ErrNoService is returned when no process serves the enrolment socket.
	ErrNoService = errors.New("no enrolment service is running")
	// ErrWorker is returned by Open for a worker's installation directory.
	ErrWorker = errors.New("agents get their keys from the master")
	// ErrGroups is returned when groups are requested while no enrolment service is
	// running. Groups are stored in the node's database, not in client.keys.
	ErrGroups = errors.New("groups can only be assigned while the node is running")
)

// Origin tells how a Keys value makes its changes: through the enrolment socket or in
// the file.
type Origin string

// The ways to change keys.
const (
	ViaSocket Origin = "service" // through the socket of a Testudo node or wazuh-authd
	File      Origin = "file"    // directly in client.keys
)

// Addition describes an agent to register.
type Addition struct {
	ID      string // "" for the next free id
	Name    string
	Address string       // "" for "any"
	Key     agent.Secret // the agent's secret; leave empty to have one generated
	Groups  []string
	Replace bool // remove agents with the same id, name or address
}

// backend implements Keys for one Origin.
type backend interface {
	add(ctx context.Context, a Addition) (agent.Key, error)
	remove(ctx context.Context, id string, purge bool) error
	close() error
}

// Keys adds and removes the agent keys of one installation. It is safe for concurrent
// use.
type Keys struct {
	home    string
	origin  Origin
	backend backend
}

// Open prepares to change the keys in a master's installation directory. It uses the
// enrolment socket if a process serves it, and edits client.keys otherwise. For a
// worker's directory it returns ErrWorker. It takes the role from ossec.conf, so use
// OpenSocket if the master is elected.
func Open(ctx context.Context, dir string) (*Keys, error) {
	cfg, problems := config.Load(config.LoadOptions{Home: dir})
	switch {
	case config.HasErrors(problems):
		return nil, fmt.Errorf("can't tell whether %s is a master's home, because its configuration has errors; 'testudo node -t' shows them", dir)
	case !cfg.Cluster.Disabled && cfg.Cluster.Role != config.Master:
		return nil, ErrWorker
	}
	if keys, err := OpenSocket(ctx, dir); !errors.Is(err, ErrNoService) {
		return keys, err
	}
	f, err := openFile(ctx, dir, cfg)
	if err != nil {
		return nil, err
	}
	return &Keys{dir, File, f}, nil
}

// OpenSocket is like Open, but never edits client.keys: it returns ErrNoService instead.
// It doesn't check the node's role.
func OpenSocket(ctx context.Context, dir string) (*Keys, error) {
	s := socketKeys{dir}
	if err := s.ping(ctx); err != nil {
		return nil, err
	}
	return &Keys{dir, ViaSocket, s}, nil
}

// Home returns the directory that was passed to Open.
func (k *Keys) Home() string { return k.home }

// Origin returns how k changes keys: through the socket, or directly in client.keys.
func (k *Keys) Origin() Origin { return k.origin }

// Close releases the key store and the lock on the installation directory, if k holds
// them.
func (k *Keys) Close() error { return k.backend.close() }

// Add registers an agent and returns its key.
func (k *Keys) Add(ctx context.Context, a Addition) (agent.Key, error) {
	if a.Address == "" {
		a.Address = enrolment.AnyAddress
	}
	if err := enrolment.CheckName(a.Name); err != nil {
		return agent.Key{}, describeRefusal(err)
	}
	if _, err := enrolment.ParseAddress(a.Address); err != nil {
		return agent.Key{}, err
	}
	return k.backend.add(ctx, a)
}

// Remove removes an agent's key. The id must be spelled as in client.keys. With purge,
// the agent's line is deleted rather than marked as removed.
func (k *Keys) Remove(ctx context.Context, id string, purge bool) error {
	return k.backend.remove(ctx, id, purge)
}

// parallel is the number of concurrent changes. The key store commits concurrent
// changes with one write.
const parallel = 64

// RemoveAll deletes the agents' lines from client.keys and returns how many agents it
// removed. It skips unknown ids. progress, if not nil, is called after each removal,
// never concurrently.
func (k *Keys) RemoveAll(ctx context.Context, ids []string, progress func(done, total int)) (int, error) {
	var mu sync.Mutex
	removed := 0
	err := k.each(ctx, len(ids), func(ctx context.Context, i int) error {
		err := k.Remove(ctx, ids[i], true)
		if errors.Is(err, ErrUnknown) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("remove agent %s: %w", ids[i], err)
		}
		mu.Lock()
		defer mu.Unlock()
		removed++
		if progress != nil {
			progress(removed, len(ids))
		}
		return nil
	})
	return removed, err
}

// each calls the function do concurrently for every index from 0 to count-1, and stops
// at the first error.
func (k *Keys) each(ctx context.Context, count int, do func(ctx context.Context, i int) error) error {
	g, ctx := errgroup.WithContext(ctx)
	var next atomic.Int64
	for range min(parallel, count) {
		g.Go(func() error {
			for ctx.Err() == nil {
				i := int(next.Add(1)) - 1
				if i >= count {
					return nil
				}
				if err := do(ctx, i); err != nil {
					return err
				}
			}
			return context.Cause(ctx)
		})
	}
	return g.Wait()
}

// Outcome is the result of importing one key.
type Outcome int

// The outcomes of an import.
const (
	Added  Outcome = iota
	Kept           // the agent already has this key
	Failed         // the agent wasn't added; Import reports the reason as an error
)

// Import registers agents with their existing ids and keys. Afterwards it calls report
// for each of them, in the order of list. It returns an error only if ctx ends or
// client.keys can't be read.
func (k *Keys) Import(ctx context.Context, list []agent.Key, replace bool, report func(agent.Key, Outcome, error)) error {
	known := keyIndex{byText: map[string]agent.Key{}, byID: map[agent.ID]agent.Key{}}
	if _, err := Each(k.home, known.add); err != nil {
		return err
	}
	var mu sync.Mutex
	failed := known.spellingConflicts(list)
	outcomes := make([]Outcome, len(list))
	err := k.each(ctx, len(list), func(ctx context.Context, i int) error {
		want := list[i]
		mu.Lock()
		_, refused := failed[i]
		mu.Unlock()
		if refused {
			outcomes[i] = Failed
			return nil
		}
		if p, ok := known.byText[want.Text]; ok && p.Name == want.Name && p.Secret.Equal(want.Secret) {
			outcomes[i] = Kept
			return nil
		}
		_, err := k.Add(ctx, Addition{ID: want.Text, Name: want.Name, Address: want.Address, Key: want.Secret, Replace: replace})
		if err != nil {
			outcomes[i] = Failed
			mu.Lock()
			defer mu.Unlock()
			failed[i] = err
		}
		return ctx.Err()
	})
	if err != nil {
		return err
	}
	for i, want := range list {
		report(want, outcomes[i], failed[i])
	}
	return nil
}

// keyIndex finds agents' keys by id, either as it is written ("007") or as a number
// (7).
type keyIndex struct {
	byText map[string]agent.Key
	byID   map[agent.ID]agent.Key
}

func (h keyIndex) add(k agent.Key) {
	if k.Removed {
		return
	}
	h.byText[k.Text] = k
	if _, taken := h.byID[k.ID]; !taken {
		h.byID[k.ID] = k
	}
}

// spellingConflicts finds the keys in list whose id is already in use with another
// spelling, such as "7" and "007", which the database treats as one agent. It returns
// an error for each, keyed by its index in list.
func (h keyIndex) spellingConflicts(list []agent.Key) map[int]error {
	failed := map[int]error{}
	for i, want := range list {
		if holder, taken := h.byID[want.ID]; taken && holder.Text != want.Text {
			present := keystore.Entry{ID: holder.Text, Name: holder.Name}
			failed[i] = fmt.Errorf("%w; %s and %s are the same", &keystore.ConflictError{Err: keystore.ErrDuplicateID, Present: present}, want.Text, holder.Text)
			continue
		}
		if _, taken := h.byID[want.ID]; !taken {
			h.byID[want.ID] = want
		}
	}
	return failed
}
