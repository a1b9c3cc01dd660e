package agentdb

import (
	"bytes"
	"context"
	"slices"
	"sync"

	"testudo/internal/installation/agent"
	"testudo/internal/platform/sqlitedb"
)

// hashCache holds the global group hash until the groups change.
type hashCache struct {
	mu    sync.Mutex
	valid bool
	epoch uint64 // Store.groupsEpoch when the hash was computed
	hash  string
	ok    bool
}

func (g *hashCache) get(at uint64) (hash string, ok, valid bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.hash, g.ok, g.valid && g.epoch == at
}

func (g *hashCache) put(at uint64, hash string, ok bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if !g.valid || g.epoch <= at {
		g.valid, g.epoch, g.hash, g.ok = true, at, hash, ok
	}
}

// GroupsHash returns the hash over the groups of all agents
// (docs/internals/agentdb.md#global-hash). ok is false if no agent has groups.
func (s *Store) GroupsHash(ctx context.Context) (hash string, ok bool, err error) {
	if hash, ok, valid := s.hashCache.get(s.groupsEpoch.Load()); valid {
		return hash, ok, nil
	}
	err = s.readWithEpoch(ctx, func(c *sqlitedb.Conn, epoch uint64) error {
		hash, ok, err = s.groupsHash(c, epoch)
		return err
	})
	return hash, ok, err
}

// readWithEpoch is like read, but also passes fn the value of groupsEpoch from before the
// snapshot began. A later value could belong to a commit that the snapshot doesn't see, and
// an outdated hash would then stay cached until the next change. An early value is
// harmless: the hash is computed again.
func (s *Store) readWithEpoch(ctx context.Context, fn func(c *sqlitedb.Conn, epoch uint64) error) error {
	epoch := s.groupsEpoch.Load()
	return s.read(ctx, func(c *sqlitedb.Conn) error { return fn(c, epoch) })
}

// groupsHash is like GroupsHash, but reads through c on a cache miss. c must see all
// changes up to epoch.
func (s *Store) groupsHash(c *sqlitedb.Conn, epoch uint64) (hash string, ok bool, err error) {
	if hash, ok, valid := s.hashCache.get(epoch); valid {
		return hash, ok, nil
	}
	hash, ok, err = computeGroupsHash(c)
	if err == nil {
		s.hashCache.put(epoch, hash, ok)
	}
	return hash, ok, err
}

// computeGroupsHash reads the agents' hashes from the group_hash index, which is much
// smaller than the table, and then sorts them by agent id.
func computeGroupsHash(c *sqlitedb.Conn) (hash string, ok bool, err error) {
	type entry struct {
		id   agent.ID
		hash int32 // index into hashes
	}
	var entries []entry
	var hashes []string
	var last, text []byte
	query := "SELECT id, group_hash FROM agent WHERE group_hash IS NOT NULL ORDER BY group_hash"
	err = sqlitedb.Select(c, query, func(st *sqlitedb.Stmt) error {
		id := agent.ID(st.ColumnInt64(0))
		if id <= agent.Manager {
			return nil
		}
		text = sqlitedb.AppendColumn(text[:0], st, 1)
		if len(hashes) == 0 || !bytes.Equal(text, last) {
			hashes = append(hashes, string(text))
			last = append(last[:0], text...)
		}
		entries = append(entries, entry{id, int32(len(hashes) - 1)})
		return nil
	})
	if err != nil {
		return "", false, err
	}
	slices.SortFunc(entries, func(a, b entry) int { return int(a.id) - int(b.id) })
	sum := agent.NewGlobalHash()
	for _, e := range entries {
		sum.Add(hashes[e.hash])
	}
	hash, ok = sum.Sum()
	return hash, ok, nil
}

// The answers of GroupsIntegrity.
const (
	groupsPending  = `["syncreq"]`
	groupsEqual    = `["synced"]`
	groupsMismatch = `["hash_mismatch"]`
)

// GroupsIntegrity compares hash with the result of GroupsHash. It returns the page
// ["synced"] or ["hash_mismatch"], or ["syncreq"] if any groups still wait to be sent
// to the workers.
func (s *Store) GroupsIntegrity(ctx context.Context, hash string) (Page, error) {
	if s.roster.anyGroupsPending() {
		return Page{JSON: []byte(groupsPending)}, nil
	}
	own, ok, err := s.GroupsHash(ctx)
	switch {
	case err != nil:
		return Page{}, err
	case ok && own == hash:
		return Page{JSON: []byte(groupsEqual)}, nil
	default:
		return Page{JSON: []byte(groupsMismatch)}, nil
	}
}

// anyGroupsPending reports whether any agent's groups wait to be sent to the workers.
func (r *roster) anyGroupsPending() bool {
	for range r.having(traitGroupsPending, beforeAll) {
		return true
	}
	return false
}

// recalculateBatch is how many agents RecalculateGroupHashes checks in one operation.
const recalculateBatch = 4096

// RecalculateGroupHashes rebuilds each agent's group and group_hash columns from its
// memberships. It writes only the rows that are wrong, and doesn't change
// group_sync_status.
func (s *Store) RecalculateGroupHashes(ctx context.Context) error {
	for after, more := agent.Manager, true; more; {
		err := s.write(ctx, true, func(t *tx) (err error) {
			after, more, err = t.recalculate(after, recalculateBatch)
			return asQueryError(err)
		})
		if err != nil {
			return err
		}
	}
	s.roster.setConsistent(true)
	return nil
}

// recalculate repairs the group and group_hash columns of at most limit agents with id
// > after. It returns the last id that it checked.
func (t *tx) recalculate(after agent.ID, limit int) (last agent.ID, more bool, err error) {
	type state struct {
		text, hash string
		null       bool
	}
	var ids []agent.ID
	var states []state
	err = sqlitedb.Select(t.c, "SELECT id, `group`, group_hash FROM agent WHERE id > ?1 ORDER BY id LIMIT ?2",
		func(st *sqlitedb.Stmt) error {
			ids = append(ids, agent.ID(st.ColumnInt64(0)))
			states = append(states, state{st.ColumnText(1), st.ColumnText(2), st.ColumnIsNull(1)})
			return nil
		}, int64(after), limit)
	if err != nil || len(ids) == 0 {
		return after, false, err
	}
	names, err := readGroupNames(t.c)
	if err != nil {
		return after, false, err
	}
	type change struct {
		id   agent.ID
		text string
	}
	var changes []change
	i := 0
	err = eachRelations(t.c, ids, func(id agent.ID, of []relation) error {
		text := relationsText(of, names)
		was := states[i]
		i++
		if was.text != text || was.hash != agent.GroupHash(text) || was.null != (text == "") {
			changes = append(changes, change{id, text})
		}
		return nil
	})
	if err != nil {
		return after, false, err
	}
	for _, c := range changes {
		if err := t.writeGroupText(c.id, c.text, ""); err != nil {
			return after, false, err
		}
	}
	return ids[len(ids)-1], len(ids) == limit, nil
}

// relationsText returns the comma-separated names of an agent's groups.
func relationsText(of []relation, names map[int64]string) string {
	if len(of) == 1 {
		return names[of[0].group]
	}
	all := make([]string, len(of))
	for i, r := range of {
		all[i] = names[r.group]
	}
	return agent.GroupsText(all)
}

// writeGroupText writes an agent's comma-separated groups and their hash. It also sets
// group_sync_status, unless sync is "".
func (t *tx) writeGroupText(id agent.ID, text, sync string) error {
	query := "UPDATE agent SET `group` = ?2, group_hash = ?3 WHERE id = ?1"
	if sync != "" {
		query = "UPDATE agent SET `group` = ?2, group_hash = ?3, group_sync_status = ?4 WHERE id = ?1"
	}
	st, err := t.c.Prepare(query)
	if err != nil {
		return err
	}
	st.BindInt64(1, int64(id))
	if text == "" {
		st.BindNull(2)
		st.BindNull(3)
	} else {
		st.BindText(2, text)
		st.BindText(3, agent.GroupHash(text))
	}
	if sync != "" {
		st.BindText(4, sync)
	}
	if _, err := st.Step(); err != nil {
		return err
	}
	if r := t.edit(id); r != nil {
		r.group, r.grouped = text, text != ""
		if sync != "" {
			if r.groupsPending = sync == syncReq; r.groupsPending {
				t.s.groupsSeq++
				r.groupsSeq = t.s.groupsSeq
			}
		}
	}
	t.noteRegrouping(id)
	return nil
}
