package agentdb

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/maphash"
	"slices"
	"strings"

	"testudo/internal/installation/agent"
	"testudo/internal/platform/sqlitedb"
)

var (
	// ErrDefaultGroup is returned by DeleteGroup for the default group, which agents
	// without any other group belong to.
	ErrDefaultGroup = errors.New("the group \"" + agent.DefaultGroup + "\" cannot be deleted")

	// ErrSetGroups is returned when part of a group change failed. The other parts were
	// applied.
	ErrSetGroups = errors.New("not all groups could be set")
)

// insertMissingGroup inserts a group unless it exists.
const insertMissingGroup = "INSERT INTO `group` (name) SELECT ?1 WHERE NOT EXISTS (SELECT 1 FROM `group` WHERE name = ?1)"

// Groups returns a page with all groups in order of creation, in the form [{"name":…},…].
func (s *Store) Groups(ctx context.Context) (Page, error) {
	return s.rows(ctx, "SELECT name FROM `group` ORDER BY id")
}

// GroupNames returns the names of all groups in order of creation. Unlike Groups, it
// has no size limit.
func (s *Store) GroupNames(ctx context.Context) (names []string, err error) {
	err = s.read(ctx, func(c *sqlitedb.Conn) error {
		return sqlitedb.Select(c, "SELECT name FROM `group` ORDER BY id", func(st *sqlitedb.Stmt) error {
			names = append(names, st.ColumnText(0))
			return nil
		})
	})
	return names, err
}

// FindGroup looks up a group's id by name. The page's JSON is [{"id":…}], or [] if the
// group doesn't exist.
func (s *Store) FindGroup(ctx context.Context, name string) (Page, error) {
	return s.rows(ctx, "SELECT id FROM `group` WHERE name = ?1", name)
}

// InsertGroup adds a group. It returns agent.ErrGroupName for an invalid name, and a
// QueryError if the group exists.
func (s *Store) InsertGroup(ctx context.Context, name string) error {
	if err := agent.CheckGroupName(name); err != nil {
		return fmt.Errorf("insert group: %w", err)
	}
	if err := s.announceIfNew(ctx, name); err != nil {
		return err
	}
	return s.writeGroups(ctx, func(t *tx) error {
		if err := t.exec("INSERT INTO `group` (name) VALUES (?1)", name); err != nil {
			return err
		}
		t.noteGroup(name, true)
		t.lists = nil // the cached lists may treat the new group as missing
		s.groupsAdded.Add(1)
		s.groupAddedSignal.notify()
		return nil
	})
}

// GroupsOfAgent returns a page with the names of an agent's groups, ordered by
// priority.
func (s *Store) GroupsOfAgent(ctx context.Context, id agent.ID) (Page, error) {
	return s.flat(ctx, "SELECT g.name FROM belongs b JOIN `group` g ON g.id = b.id_group"+
		" WHERE b.id_agent = ?1 ORDER BY b.priority", int64(id))
}

// largeGroup is the group size at which AgentsOfGroup stops using the index on id_group
// and scans all memberships in agent order instead. That index isn't ordered by agent,
// so SQLite would sort the whole group for every page, which is ten times as slow in
// BenchmarkAgentsOfGroup.
const largeGroup = 20_000

// AgentsOfGroup returns a page with the ids of a group's members in ascending order,
// limited to id > after (docs/internals/agentdb.md#groups).
func (s *Store) AgentsOfGroup(ctx context.Context, name string, after agent.ID) (Page, error) {
	const isGroup = "id_group = (SELECT id FROM `group` WHERE name = ?1)"
	condition := isGroup
	err := s.read(ctx, func(c *sqlitedb.Conn) error {
		return sqlitedb.Select(c, "SELECT 1 FROM belongs WHERE "+isGroup+" LIMIT 1 OFFSET ?2", func(*sqlitedb.Stmt) error {
			condition = "+" + isGroup // the unary plus keeps SQLite from using the index on id_group
			return nil
		}, name, largeGroup-1)
	})
	if err != nil {
		return Page{}, err
	}
	return s.flat(ctx, "SELECT id_agent FROM belongs WHERE "+condition+" AND id_agent > ?2 ORDER BY id_agent", name, int64(after))
}

// findGroupID returns the id of a group.
func findGroupID(c *sqlitedb.Conn, name string) (number int64, ok bool, err error) {
	err = sqlitedb.Select(c, "SELECT id FROM `group` WHERE name = ?1", func(st *sqlitedb.Stmt) error {
		number, ok = st.ColumnInt64(0), true
		return nil
	}, name)
	return number, ok, err
}

// DistinctGroups returns a page of the distinct group lists that agents have, in the form
// [{"group":…,"group_hash":…},…]. The page is ordered by hash and starts after afterHash.
// It answers from memory.
func (s *Store) DistinctGroups(ctx context.Context, afterHash string) (Page, error) {
	return s.groupLists(afterHash, ""), context.Cause(ctx)
}

// Multigroups is like DistinctGroups for the lists of two or more groups.
func (s *Store) Multigroups(ctx context.Context, afterHash string) (Page, error) {
	return s.groupLists(afterHash, ","), context.Cause(ctx)
}

// MultigroupsVersion returns a checksum of the lists that Multigroups returns.
func (s *Store) MultigroupsVersion() (sum uint64) {
	s.roster.mu.RLock()
	defer s.roster.mu.RUnlock()
	for text := range s.roster.groupLists() {
		if strings.Contains(text, ",") {
			sum += maphash.String(multigroupsSeed, text)
		}
	}
	return sum
}

var multigroupsSeed = maphash.MakeSeed()

func (s *Store) groupLists(afterHash, containing string) Page {
	type list struct{ text, hash string }
	var lists []list
	s.roster.mu.RLock()
	for text := range s.roster.groupLists() {
		if strings.Contains(text, containing) {
			lists = append(lists, list{text, agent.GroupHash(text)})
		}
	}
	s.roster.mu.RUnlock()
	lists = slices.DeleteFunc(lists, func(l list) bool { return l.hash <= afterHash })
	slices.SortFunc(lists, func(a, b list) int { return cmp.Or(strings.Compare(a.hash, b.hash), strings.Compare(a.text, b.text)) })
	p := newPager()
	for _, l := range lists {
		if !p.add(func(dst []byte) []byte {
			dst = appendText(append(dst, `{"group":`...), l.text)
			return append(appendText(append(dst, `,"group_hash":`...), l.hash), '}')
		}) {
			break
		}
	}
	return p.page()
}

// GroupsOf returns each agent's group names, ordered by priority. Unknown agents are
// left out.
func (s *Store) GroupsOf(ctx context.Context, ids []agent.ID) (map[agent.ID][]string, error) {
	sorted := slices.Clone(ids)
	slices.Sort(sorted)
	sorted = slices.Compact(sorted)
	sorted = slices.DeleteFunc(sorted, func(id agent.ID) bool { return !s.Has(id) })
	groups := make(map[agent.ID][]string, len(sorted))
	err := s.read(ctx, func(c *sqlitedb.Conn) error {
		all, err := readGroupNames(c)
		if err != nil {
			return err
		}
		return eachRelations(c, sorted, func(id agent.ID, of []relation) error {
			names := make([]string, len(of))
			for i, r := range of {
				names[i] = all[r.group]
			}
			groups[id] = names
			return nil
		})
	})
	if err != nil {
		return nil, err
	}
	return groups, nil
}

// readGroupNames returns the names of all groups by id.
func readGroupNames(c *sqlitedb.Conn) (map[int64]string, error) {
	names := map[int64]string{}
	err := sqlitedb.Select(c, "SELECT id, name FROM `group`", func(st *sqlitedb.Stmt) error {
		names[st.ColumnInt64(0)] = st.ColumnText(1)
		return nil
	})
	return names, err
}
