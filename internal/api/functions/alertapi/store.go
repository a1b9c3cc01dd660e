package alertapi

import (
	"cmp"
	"context"
	"errors"
	"io"
	"io/fs"
	"maps"
	"slices"
	"time"

	"testudo/internal/api/call/rbac"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/fault"
)

// idleTime is how long a Store keeps its index after the last search.
const idleTime = 2 * time.Minute

// Agents tells whose alerts a user may see. It is implemented by agentapi.API.
type Agents interface {
	// Visible returns a predicate that accepts the agents that the user may read and that
	// are in group. An empty group selects all. The result is nil if every agent passes.
	Visible(ctx context.Context, p rbac.Permissions, group string) (func(agent.ID) bool, error)
	// GroupsOf returns the groups of the given agents. Agents without a group are omitted.
	GroupsOf(ctx context.Context, ids []agent.ID) (map[agent.ID][]string, error)
}

// Limits bounds the work of one search on one node. A search checks them after each block.
type Limits struct {
	BlockBytes int64 // bytes of a file that are indexed at a time; 0 means 8 MiB
	ReadBytes  int64 // bytes read from files; 0 means 64 MiB
	Alerts     int   // alerts examined; 0 means 300,000. The index holds up to 1.5 times as many
}

// StoreConfig configures a Store.
type StoreConfig struct {
	Dir    string      // logs/alerts
	Off    func() bool // reports whether ossec.conf turns alerts.json off; may be nil
	Agents Agents
	Limits Limits
}

// Store searches the alerts of this node. It is safe for concurrent use, and runs one
// search at a time, so that searches never take more than one processor.
type Store struct {
	cfg     StoreConfig
	visible cache[func(agent.ID) bool]

	// decompressed caches, by position, the alerts that users have opened from compressed
	// files. Decompressing up to an alert can take a second, and the browser requests the
	// alert again at every refresh.
	decompressed cache[[]byte]

	// slowTurn keeps slow jobs from starving fast ones. A slow job must take it before
	// Store.turn, so at most one slow job competes for Store.turn. Slow jobs are searches
	// for a text or a field, and decompression.
	slowTurn mutex

	turn     mutex // guards the fields below
	blocks   map[blockID]*block
	searches uint64
	idle     *time.Timer // frees the blocks; nil before the first search
}

// NewStore returns a Store. It reads nothing before the first search.
func NewStore(cfg StoreConfig) *Store {
	l := &cfg.Limits
	l.BlockBytes, l.ReadBytes, l.Alerts = cmp.Or(l.BlockBytes, 8<<20), cmp.Or(l.ReadBytes, 64<<20), cmp.Or(l.Alerts, 300_000)
	return &Store{
		cfg: cfg, turn: make(mutex, 1), slowTurn: make(mutex, 1), blocks: map[blockID]*block{},
		visible:      cache[func(agent.ID) bool]{keep: 10 * time.Second, limit: 32},
		decompressed: cache[[]byte]{keep: idleTime, limit: 32},
	}
}

// mutex is a lock whose wait can be cancelled. Create it with a capacity of one.
type mutex chan struct{}

func (m mutex) lock(ctx context.Context) error {
	select {
	case m <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (m mutex) unlock() { <-m }

// visibleTo caches Agents.Visible, which is slow with many agents.
func (s *Store) visibleTo(ctx context.Context, p rbac.Permissions, group string) (func(agent.ID) bool, error) {
	return s.visible.get(ctx, string(p.JSON())+group, func(ctx context.Context) (func(agent.ID) bool, error) {
		return s.cfg.Agents.Visible(ctx, p, group)
	})
}

// search answers a request with the alerts that p permits.
func (s *Store) search(ctx context.Context, p rbac.Permissions, r *request) (*reply, error) {
	visible, err := s.visibleTo(ctx, p, r.Group)
	if err != nil {
		return nil, err
	}
	search := newSearch(s, r, visible)
	if err := s.inTurn(ctx, search.matcher != nil, search.run); err != nil {
		return nil, err
	}
	return &search.reply, s.addGroups(ctx, search.Rows)
}

// inTurn runs f while it holds s.turn. It fails if ctx ends before f can start.
func (s *Store) inTurn(ctx context.Context, slow bool, f func()) error {
	if slow {
		if err := s.slowTurn.lock(ctx); err != nil {
			return err
		}
		defer s.slowTurn.unlock()
	}
	if err := s.turn.lock(ctx); err != nil {
		return err
	}
	defer s.turn.unlock()
	s.searches++
	defer s.trim()
	f()
	return nil
}

// block returns the up-to-date index of the part of f that begins at start.
func (s *Store) block(f *file, start int64) (*block, error) {
	id := blockID{f.id, start}
	b := s.blocks[id]
	if b == nil || !b.describes(f) {
		b = newBlock(id, s.cfg.Limits.BlockBytes, f)
		s.blocks[id] = b
	}
	b.lastUsed = s.searches
	return b, b.update(f)
}

// weight returns how much a block counts against Limits.Alerts: its number of entries, but
// at least a minimum, because even an empty block costs memory and a system call.
func (b *block) weight() int { return max(len(b.entries), min(int(b.end-b.start)/1024, 256)) }

// trim drops the least recently used blocks above the limit, and restarts the idle timer
// that drops all blocks.
func (s *Store) trim() {
	room := s.cfg.Limits.Alerts * 3 / 2
	for _, b := range slices.SortedFunc(maps.Values(s.blocks), func(a, b *block) int { return cmp.Compare(b.lastUsed, a.lastUsed) }) {
		if room -= b.weight(); room < 0 && b.lastUsed != s.searches {
			delete(s.blocks, b.blockID)
		}
	}
	if s.idle != nil {
		s.idle.Reset(idleTime)
		return
	}
	s.idle = time.AfterFunc(idleTime, func() {
		s.turn <- struct{}{}
		defer s.turn.unlock()
		clear(s.blocks)
		s.visible.clear()
		s.decompressed.clear()
	})
}

func (s *Store) addGroups(ctx context.Context, rows []Row) error {
	if len(rows) == 0 {
		return nil
	}
	ids := make([]agent.ID, len(rows))
	for i := range rows {
		ids[i] = rows[i].Agent
	}
	groups, err := s.cfg.Agents.GroupsOf(ctx, ids)
	for i := range rows {
		rows[i].Groups = groups[rows[i].Agent]
	}
	return err
}

// alert returns the alert at a position. It returns nil if there is none, and also if p
// doesn't permit it, so that a user can't find out where hidden alerts are.
func (s *Store) alert(ctx context.Context, p rbac.Permissions, at Position) (*Alert, error) {
	visible, err := s.visibleTo(ctx, p, "")
	if err != nil {
		return nil, err
	}
	a, err := s.read(ctx, at)
	switch {
	case errors.Is(err, fs.ErrNotExist), errors.Is(err, io.EOF):
		return nil, nil
	case ctx.Err() != nil:
		return nil, ctx.Err()
	case err != nil:
		return nil, fault.New(fault.Unspecified, cantRead(at.file(), err))
	case a == nil || visible != nil && !visible(a.Agent):
		return nil, nil
	}
	rows := []Row{a.Row}
	err = s.addGroups(ctx, rows)
	a.Row = rows[0]
	return a, err
}

// read returns the alert whose line starts at a position, or nil.
func (s *Store) read(ctx context.Context, at Position) (*Alert, error) {
	f, err := openFile(s.cfg.Dir, at.file())
	if err != nil {
		return nil, err
	}
	defer f.close()
	var line []byte
	switch {
	case f.tooLarge():
		err = errTooLarge
	case f.compressed:
		line, err = s.decompressed.get(ctx, at.String(), func(ctx context.Context) (line []byte, err error) {
			if ended := s.inTurn(ctx, true, func() { line, err = f.wholeLineAt(at.Offset) }); ended != nil {
				return nil, ended
			}
			return line, err
		})
	default:
		line, err = f.wholeLineAt(at.Offset)
	}
	if e, ok := readEntry(line); ok {
		return readAlert(line, e, at), nil
	}
	return nil, err
}
