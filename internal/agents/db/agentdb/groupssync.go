package agentdb

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"time"

	"testudo/internal/installation/agent"
	"testudo/internal/platform/sqlitedb"
)

// The values of GroupsQuery.Condition.
const (
	GroupsNone    = ""            // no agents
	GroupsPending = "sync_status" // agents whose groups wait to be sent to the workers
	GroupsAll     = "all"
)

// ErrCondition is returned by SyncGroups for an unknown GroupsQuery.Condition.
var ErrCondition = errors.New("unknown condition")

// GroupsQuery asks for the groups of agents
// (docs/internals/agentdb.md#sync-agent-groups-get).
type GroupsQuery struct {
	Condition         string   // GroupsNone, GroupsPending or GroupsAll
	LastID            agent.ID // return only ids above this one, and never agent 0
	SetSynced         bool     // mark the returned agents' groups as synced
	GlobalHash        bool     // add the global group hash to the last page
	Names             bool     // add each agent's name
	RegistrationDelta int64    // skip agents added within this many seconds
}

const (
	// groupsOverhead is subtracted from the size limit of a page of groups, in bytes.
	// Wazuh reserves that much in addition to the page's two brackets.
	groupsOverhead = 7

	// groupsCandidates is how many agents groupsPage fetches from memory at once. The
	// number is larger than one page can hold.
	groupsCandidates = 3200
)

// SyncGroups returns one page [{"data":[{"id":1,"groups":["default"]},…],"hash":…}]. If
// the hash doesn't fit after the last agents, it comes on the next page.
func (s *Store) SyncGroups(ctx context.Context, q GroupsQuery) (Page, error) {
	switch q.Condition {
	case GroupsNone, GroupsPending, GroupsAll:
	default:
		return Page{}, fmt.Errorf("%w %q", ErrCondition, q.Condition)
	}
	var page Page
	if !q.SetSynced || q.Condition == GroupsNone {
		err := s.readWithEpoch(ctx, func(c *sqlitedb.Conn, epoch uint64) (err error) {
			page, _, err = s.groupsPage(c, epoch, q, time.Now().Unix())
			return err
		})
		return page, err
	}
	err := s.writeInNewTx(ctx, true, func(t *tx) error {
		p, ids, err := s.groupsPage(t.c, s.groupsEpoch.Load(), q, t.time)
		if err != nil {
			return asQueryError(err)
		}
		page = p
		for _, id := range ids {
			if err := t.markGroupsSynced(id); err != nil {
				return asQueryError(err)
			}
		}
		return nil
	})
	return page, err
}

// markGroupsSynced sets an agent's group_sync_status to "synced".
func (t *tx) markGroupsSynced(id agent.ID) error {
	if r, ok := t.get(id); !ok || !r.groupsPending {
		return nil
	}
	st, err := t.c.Prepare("UPDATE agent SET group_sync_status = 'synced' WHERE id = ?1")
	if err != nil {
		return err
	}
	st.BindInt64(1, int64(id))
	if _, err := st.Step(); err != nil {
		return err
	}
	if r := t.edit(id); r != nil {
		r.groupsPending = false
	}
	return nil
}

// groupsPage builds one page and returns it with the ids of its agents.
func (s *Store) groupsPage(c *sqlitedb.Conn, epoch uint64, q GroupsQuery, now int64) (page Page, ids []agent.ID, err error) {
	w, err := newGroupPage(c)
	if err != nil {
		return Page{}, nil, err
	}
	if q.Names {
		w.agents = s.roster
	}
	after := max(q.LastID, agent.Manager)
	for q.Condition != GroupsNone && !w.p.full {
		candidates := s.roster.groupCandidates(after, q, now, groupsCandidates)
		if len(candidates) == 0 {
			break
		}
		err := eachRelations(c, candidates, func(id agent.ID, of []relation) error {
			if !w.add(id, of) {
				return errStop
			}
			ids = append(ids, id)
			return nil
		})
		if err := ignoreStop(err); err != nil {
			return Page{}, nil, err
		}
		after = candidates[len(candidates)-1]
	}
	if w.p.full || !q.GlobalHash {
		return w.end(nil), ids, nil
	}
	hash, ok, err := s.groupsHash(c, epoch)
	if err != nil {
		return Page{}, nil, err
	}
	return w.end(hashText(hash, ok)), ids, nil
}

// hashText returns the JSON member "hash" for the last page.
func hashText(hash string, ok bool) []byte {
	if !ok {
		return []byte(`,"hash":null`)
	}
	return appendText([]byte(`,"hash":`), hash)
}

// groupCandidates returns the ids of at most limit agents that match q and have id >
// after. A negative limit means no limit.
func (r *roster) groupCandidates(after agent.ID, q GroupsQuery, now int64, limit int) []agent.ID {
	var ids []agent.ID
	for a := range r.having(traitGroupsPending.when(q.Condition == GroupsPending), after) {
		// Don't treat an agent as recently added if its time is in the future. That only
		// means that the clock was set back.
		recent := a.addedAt >= now-q.RegistrationDelta && a.addedAt <= now
		if recent {
			continue
		}
		if ids = append(ids, a.id); len(ids) == limit {
			break
		}
	}
	return ids
}

// groupPage collects the agents of one page.
type groupPage struct {
	p      *pager
	names  map[int64][]byte // group names as JSON strings, by id
	agents *roster          // where agents' names are looked up; nil to omit the names
}

func newGroupPage(c *sqlitedb.Conn) (*groupPage, error) {
	names, err := readGroupNames(c)
	if err != nil {
		return nil, err
	}
	w := &groupPage{names: make(map[int64][]byte, len(names))}
	for number, name := range names {
		w.names[number] = appendText(nil, name)
	}
	w.start()
	return w, nil
}

const groupPageHead = `[{"data":`

func (w *groupPage) start() {
	w.p = newPagerOf(pageLimit - groupsOverhead)
	w.p.buf = append(make([]byte, 0, 4096), groupPageHead+"["...)
}

// add appends one agent. It returns false if the page is full.
func (w *groupPage) add(id agent.ID, of []relation) bool {
	return w.p.add(func(dst []byte) []byte {
		dst = append(dst, `{"id":`...)
		dst = strconv.AppendInt(dst, int64(id), 10)
		if w.agents != nil {
			r, _ := w.agents.get(id)
			dst = appendText(append(dst, `,"name":`...), r.name)
		}
		dst = append(dst, `,"groups":[`...)
		for i, r := range of {
			if i > 0 {
				dst = append(dst, ',')
			}
			dst = append(dst, w.names[r.group]...)
		}
		return append(dst, ']', '}')
	})
}

// end finishes the page's JSON and appends hash, unless it is empty. If the hash
// doesn't fit, end sets Page.More, so that the client asks for another page.
func (w *groupPage) end(hash []byte) Page {
	page := Page{JSON: append(w.p.buf, ']'), More: w.p.full}
	if len(hash) > 0 && len(page.JSON)+len(hash)+2 < pageLimit {
		page.JSON = append(page.JSON, hash...)
	} else if len(hash) > 0 {
		page.More = true
	}
	page.JSON = append(page.JSON, '}', ']')
	return page
}

// sentGroups identifies an agent whose groups were sent but not yet confirmed.
type sentGroups struct {
	id        agent.ID
	groupsSeq uint32 // record.groupsSeq at the time of sending
}

// PendingGroups returns the groups of all agents whose group_sync_status is "syncreq",
// in chunks that look like the pages of SyncGroups. There is always at least one chunk,
// and the last one has the global hash. Call confirm once the workers have the groups:
// it marks them as synced, except for agents whose groups have changed in the meantime.
func (s *Store) PendingGroups(ctx context.Context) (chunks [][]byte, confirm func(context.Context) error, err error) {
	sent := s.roster.pendingGroups()
	err = s.readWithEpoch(ctx, func(c *sqlitedb.Conn, epoch uint64) error {
		ids := make([]agent.ID, len(sent))
		for i := range sent {
			ids[i] = sent[i].id
		}
		var last *groupPage
		if chunks, last, err = groupChunks(c, ids); err != nil {
			return err
		}
		hash, ok, err := s.groupsHash(c, epoch)
		if err != nil {
			return err
		}
		page := last.end(hashText(hash, ok))
		chunks = append(chunks, page.JSON)
		if page.More {
			last.start()
			chunks = append(chunks, last.end(hashText(hash, ok)).JSON)
		}
		return nil
	})
	if err != nil {
		return nil, nil, err
	}
	return chunks, func(ctx context.Context) error { return s.confirmGroups(ctx, sent) }, nil
}

// MarkGroupsSent marks the groups of all agents as synced, and reports whether any were pending.
// Call it if no connected worker depends on the marks.
func (s *Store) MarkGroupsSent(ctx context.Context) (marked bool, err error) {
	sent := s.roster.pendingGroups()
	return len(sent) > 0, s.confirmGroups(ctx, sent)
}

// pendingGroups returns the agents whose groups wait to be sent to the workers.
func (r *roster) pendingGroups() []sentGroups {
	var due []sentGroups
	for a := range r.having(traitGroupsPending, agent.Manager) {
		due = append(due, sentGroups{a.id, a.groupsSeq})
	}
	return due
}

// groupChunks writes the agents' groups to pages. It returns the full pages and the
// unfinished last one.
func groupChunks(c *sqlitedb.Conn, ids []agent.ID) (full [][]byte, last *groupPage, err error) {
	w, err := newGroupPage(c)
	if err != nil {
		return nil, nil, err
	}
	err = eachRelations(c, ids, func(id agent.ID, of []relation) error {
		if w.add(id, of) {
			return nil
		}
		full = append(full, w.end(nil).JSON)
		w.start()
		w.add(id, of)
		return nil
	})
	return full, w, err
}

// AllGroups calls RecalculateGroupHashes and returns the groups of all agents in
// chunks, without the global hash. It returns no chunk if there are no agents.
func (s *Store) AllGroups(ctx context.Context) (chunks [][]byte, err error) {
	if err := s.RecalculateGroupHashes(ctx); err != nil {
		return nil, err
	}
	q := GroupsQuery{Condition: GroupsAll}
	ids := s.roster.groupCandidates(agent.Manager, q, math.MaxInt64, -1) // MaxInt64 as the current time: don't skip recently added agents
	if len(ids) == 0 {
		return nil, nil
	}
	err = s.read(ctx, func(c *sqlitedb.Conn) error {
		full, last, err := groupChunks(c, ids)
		if err != nil {
			return err
		}
		chunks = full
		chunks = append(chunks, last.end(nil).JSON)
		return nil
	})
	return chunks, err
}

// confirmGroups marks the sent groups as synced unless they have changed since.
func (s *Store) confirmGroups(ctx context.Context, sent []sentGroups) error {
	for part := range slices.Chunk(sent, setBatch) {
		err := s.writeInNewTx(ctx, false, func(t *tx) error {
			if whole, err := t.confirmRange(part); whole || err != nil {
				return asQueryError(err)
			}
			for _, a := range part {
				if r, ok := t.get(a.id); !ok || r.groupsSeq != a.groupsSeq {
					continue
				}
				if err := t.markGroupsSynced(a.id); err != nil {
					return asQueryError(err)
				}
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// confirmRange marks the groups of a whole batch as synced with one UPDATE over the
// batch's id range, for speed (BenchmarkConfirmGroups). It does nothing and returns
// false if the groups of any agent in that range have changed since the batch was sent.
func (t *tx) confirmRange(sent []sentGroups) (whole bool, err error) {
	first, last := sent[0].id, sent[len(sent)-1].id
	if !t.s.roster.pendingGroupsEqual(sent) {
		return false, nil
	}
	err = t.exec("UPDATE agent SET group_sync_status = 'synced' WHERE id BETWEEN ?1 AND ?2"+
		" AND group_sync_status = 'syncreq'", int64(first), int64(last))
	if err != nil {
		return false, err
	}
	for _, a := range sent {
		if r := t.edit(a.id); r != nil {
			r.groupsPending = false
		}
	}
	return true, nil
}

// pendingGroupsEqual reports whether list, an earlier result of pendingGroups, is still
// up to date. Between its first and last id, the same agents must still have groups
// waiting to be sent, and those groups must be unchanged.
func (r *roster) pendingGroupsEqual(list []sentGroups) bool {
	i := 0
	for a := range r.having(traitGroupsPending, list[0].id-1) {
		if a.id > list[len(list)-1].id {
			break
		}
		if i == len(list) || list[i].id != a.id || a.groupsSeq != list[i].groupsSeq {
			return false
		}
		i++
	}
	return i == len(list)
}
