package groups

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"slices"
	"strings"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/layout"
)

// maxMultigroups limits the number of distinct combinations of groups. It is enough for
// a million agents that each have a different combination.
const maxMultigroups = 1_000_000

var (
	errPages              = errors.New("pagination makes no progress")
	errTooManyMultigroups = fmt.Errorf("more than %d combinations of groups", maxMultigroups)
)

// multigroup is a combination of groups that at least one agent belongs to.
type multigroup struct {
	hash  string
	names []string // group names, from lowest to highest priority
}

// combinations fetches all combinations of two or more groups from the source. It skips
// invalid ones, so that their names are never used as paths.
func (b *Builder) combinations(ctx context.Context) (found []multigroup, err error) {
	for after, more := "", true; more; {
		var page []byte
		if page, more, err = b.cfg.Source.DistinctGroups(ctx, after); err != nil {
			return nil, fmt.Errorf("query combinations of groups: %w", err)
		}
		var rows []struct {
			Group string `json:"group"`
			Hash  string `json:"group_hash"`
		}
		if err := json.Unmarshal(page, &rows); err != nil {
			return nil, fmt.Errorf("read combinations of groups: %w", err)
		}
		if more && (len(rows) == 0 || rows[len(rows)-1].Hash <= after) {
			return nil, fmt.Errorf("read combinations of groups: %w", errPages)
		}
		for _, row := range rows {
			if len(found) >= maxMultigroups {
				return nil, errTooManyMultigroups
			}
			if m, ok := parseCombination(row.Group); ok {
				found = append(found, m)
			}
		}
		if len(rows) > 0 {
			after = rows[len(rows)-1].Hash
		}
	}
	return found, nil
}

// parseCombination parses a comma-separated list of groups. ok is false unless it has 2
// to 128 valid names.
func parseCombination(text string) (m multigroup, ok bool) {
	names := strings.Split(text, ",")
	if len(names) < 2 || len(names) > agent.MaxGroups {
		return m, false
	}
	for _, name := range names {
		if agent.CheckGroupName(name) != nil {
			return m, false
		}
	}
	return multigroup{agent.GroupHash(text), names}, true
}

// multigroups updates the directory and merged.mg of each multigroup that is new, was touched or
// has a changed group. It also removes the unused ones.
func (s *scan) multigroups(ctx context.Context) error {
	if err := s.makeMultiDir(); err != nil {
		return err
	}
	needed, err := s.neededMultigroups(ctx)
	if err != nil {
		return err
	}
	for hash, names := range needed {
		if !s.all && !s.hashes[hash] && !slices.ContainsFunc(names, func(group string) bool { return s.changed[group] }) {
			continue
		}
		if err := ctx.Err(); err != nil {
			return err
		}
		delete(s.unneeded, hash)
		if err := s.multigroup(multigroup{hash, names}); err != nil {
			s.unfinished[hash] = true
			s.fail("multigroup "+hash, err)
		}
	}
	s.result.Multigroups = len(needed)
	return s.removeUnneeded(needed)
}

// neededMultigroups returns the groups of each multigroup that is in use, by hash. It adds the
// multigroups that have come or gone to s.hashes.
func (s *scan) neededMultigroups(ctx context.Context) (map[string][]string, error) {
	before, version := *cmp.Or(s.members.Load(), new(map[string][]string)), s.sourceVersion
	if s.cfg.SourceVersion != nil {
		if version = s.cfg.SourceVersion(); version == s.sourceVersion && !s.all {
			return before, nil
		}
	}
	wanted, err := s.combinations(ctx)
	if err != nil {
		if ctx.Err() == nil {
			s.sourceFailures.Fail(s.log, slog.LevelWarn, "Can't read the multigroups from the agent database; their files aren't updated.", slog.Any("error", err))
		}
		return nil, err
	}
	s.sourceFailures.Recovered(s.log, "Multigroups are being updated again.")
	needed := make(map[string][]string, len(wanted))
	for _, m := range wanted {
		needed[m.hash] = m.names
	}
	for _, hashes := range []map[string][]string{before, needed} {
		for hash := range hashes {
			if !slices.Equal(before[hash], needed[hash]) {
				s.hashes[hash] = true
			}
		}
	}
	s.members.Store(&needed)
	s.sourceVersion = version
	return needed, nil
}

// Members returns the groups of the multigroup whose directory is named hash, or nil if
// no agent is known to use it. It doesn't wait for a running Scan.
func (b *Builder) Members(hash string) []string {
	if members := b.members.Load(); members != nil {
		return (*members)[hash]
	}
	return nil
}

func (s *scan) makeMultiDir() error {
	if _, err := s.cfg.Home.Stat(layout.MultigroupsDir); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return makeDir(s.cfg.Home, layout.MultigroupsDir)
}

// multigroup updates the merged.mg of one combination of groups. It leaves an existing
// file unchanged in two cases:
//   - One of the groups has no usable agent.conf (tree.frozen).
//   - One of the groups is missing or being deleted. The agents will then soon move to
//     another combination.
func (s *scan) multigroup(m multigroup) error {
	dir := layout.MultigroupsDir + "/" + m.hash
	name := dir + "/" + layout.MergedName
	key, whole := s.arKey(), true
	for _, group := range m.names {
		t := s.trees[group]
		if t == nil || s.now.Before(t.writeAfter) {
			whole = false
			continue
		}
		whole = whole && !t.frozen
		key = s.seed.digest(key, group, t.digest)
	}
	info, err := s.cfg.Home.Lstat(dir)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		if err := makeDir(s.cfg.Home, dir); err != nil {
			return err
		}
	case err != nil:
		return err
	case !info.IsDir():
		return &fs.PathError{Op: "merge into", Path: dir, Err: errors.New("not a directory")}
	case !whole:
		if _, err := s.cfg.Home.Lstat(name); err == nil {
			return nil
		}
	}
	return s.update(name, key, func() *plan { return multigroupPlan(m.hash, m.names, s.trees, s.ar) })
}

// removeUnneeded removes the directories of multigroups that no agent has used for the
// duration keepUnneeded. It only touches directories that are named like a multigroup
// hash.
func (s *scan) removeUnneeded(needed map[string][]string) error {
	if s.all {
		entries, err := readDir(s.cfg.Home, layout.MultigroupsDir)
		if err != nil {
			return err
		}
		for _, e := range entries {
			s.hashes[e.Name()] = true
		}
	}
	for hash := range s.hashes {
		if needed[hash] != nil || !isHash(hash) {
			continue
		}
		dir, since := layout.MultigroupsDir+"/"+hash, cmp.Or(s.unneeded[hash], s.now)
		delete(s.unneeded, hash)
		delete(s.outputs, dir+"/"+layout.MergedName)
		if info, err := s.cfg.Home.Lstat(dir); err != nil || !info.IsDir() {
			continue
		}
		if s.now.Sub(since) < keepUnneeded {
			s.unneeded[hash], s.unfinished[hash] = since, true
		} else if err := s.cfg.Home.RemoveAll(dir); err != nil {
			s.unfinished[hash] = true
			s.fail("multigroup "+hash, err)
		} else {
			s.result.Removed++
		}
	}
	return nil
}

func isHash(name string) bool {
	return len(name) == 8 && strings.Trim(name, "0123456789abcdef") == ""
}
