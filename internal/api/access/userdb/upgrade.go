package userdb

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"slices"

	"testudo/internal/platform/sqlitedb"
)

// firstKeptID is the lowest id that survives an upgrade. Lower ids belong to the defaults,
// which differ between Wazuh's releases.
const firstKeptID = 89

// upgrade replaces a database of schema version 0 with one that has the current defaults
// and the installation's own objects. It keeps the old file as oldFile.
func (s *Store) upgrade(ctx context.Context) error {
	unlock, err := s.lockDir(ctx)
	if err != nil {
		return err
	}
	defer unlock()
	if version, err := s.openDB(ctx); err != nil || version != 0 { // another process may have upgraded it already
		return err
	}
	var old *Snapshot
	err = s.db.Read(ctx, func(c *sqlitedb.Conn) (err error) {
		if old, err = loadObjects(c); sqlitedb.IsStatementError(err) {
			return fmt.Errorf("%w: %s", sqlitedb.ErrDamaged, sqlitedb.Text(err))
		}
		return err
	})
	s.closeDB()
	if err != nil {
		return fmt.Errorf("%s: %w", File, err)
	}
	content, err := s.upgraded(ctx, old)
	if err != nil {
		return err
	}
	if err := s.copyFile(File, oldFile, fileMode); err != nil {
		return err
	}
	if err := s.writeDatabase(content); err != nil {
		return err
	}
	s.cfg.Log.Info("Upgraded the API's users from an earlier Wazuh release.", slog.String("backup", s.path(oldFile)))
	return nil
}

// upgraded returns the current defaults, combined with the passwords and the custom objects
// of an old database.
func (s *Store) upgraded(ctx context.Context, old *Snapshot) (*Snapshot, error) {
	next := defaults(s.cfg.Release.Get(), [2]string{})
	for id, u := range next.Users {
		if kept := old.Users[id]; kept != nil {
			u.Hash, u.RunAs, u.created = kept.Hash, kept.RunAs, kept.created
			continue
		}
		var err error // the new password is discarded; an operator can set another one
		if _, u.Hash, err = s.cfg.NewPassword(ctx, u.Name); err != nil {
			return nil, err
		}
	}
	newIDs := map[Kind]map[int]int{}
	for _, k := range []Kind{Users, Roles, Policies, Rules} {
		newIDs[k] = next.adopt(old, k)
	}
	for _, r := range relations {
		for _, owner := range old.IDs(r.Owner) {
			for _, member := range *old.members(r, owner) {
				newOwner, newMember := newIDs[r.Owner][owner], newIDs[r.Member][member]
				if owner < firstKeptID && member < firstKeptID {
					continue // the new defaults have their own links
				}
				if newOwner == 0 || newMember == 0 {
					s.cfg.Log.Warn("Dropped a link to a default that Wazuh "+s.cfg.Release.Get().String()+" doesn't have.",
						slog.String(r.Owner.Singular(), old.name(r.Owner, owner)), slog.String(r.Member.Singular(), old.name(r.Member, member)))
					continue
				}
				// Remove a duplicate link before appending. If two old policies became one,
				// the later position wins.
				members := next.members(r, newOwner)
				*members = append(slices.DeleteFunc(slices.Clone(*members), func(id int) bool { return id == newMember }), newMember)
			}
		}
	}
	return next, nil
}

// adopt copies an old database's custom objects of one kind, without their links, to a
// Snapshot that has only the defaults. It returns the new id for each old id, or 0 for a
// default that no longer exists.
func (s *Snapshot) adopt(old *Snapshot, k Kind) map[int]int {
	defaultIDs, taken := map[string]int{}, map[string]bool{}
	for _, id := range s.IDs(k) {
		defaultIDs[s.name(k, id)], taken[s.name(k, id)] = id, true
	}
	for _, id := range old.IDs(k) {
		taken[old.name(k, id)] = true
	}
	newIDs := map[int]int{}
	for _, id := range old.IDs(k) {
		name := old.name(k, id)
		if id < firstKeptID {
			newIDs[id] = defaultIDs[name]
			continue
		}
		for clash := defaultIDs[name] != 0; clash; clash = taken[name] {
			// A custom object can't keep the name of a default.
			name += "_user"
		}
		newIDs[id] = id
		switch k {
		case Users:
			u := old.Users[id]
			s.Users[id] = &User{ID: id, Name: name, Hash: u.Hash, RunAs: u.RunAs, created: u.created}
		case Roles:
			s.Roles[id] = &Role{ID: id, Name: name, created: old.Roles[id].created}
		default:
			newIDs[id] = s.adoptDefinition(k, name, old.definitions(k)[id])
		}
	}
	return newIDs
}

// adoptDefinition copies a policy or a rule and returns its id. If a default policy or rule
// has the same definition, it returns the default's id instead, because definitions are
// unique.
func (s *Snapshot) adoptDefinition(k Kind, name string, d *Definition) int {
	all := s.definitions(k)
	for id := 1; id < firstKeptID && all[id] != nil; id++ {
		if bytes.Equal(all[id].JSON, d.JSON) {
			return id
		}
	}
	all[d.ID] = &Definition{ID: d.ID, Name: name, JSON: d.JSON, created: d.created}
	return d.ID
}

// name returns the name of an existing object.
func (s *Snapshot) name(k Kind, id int) string {
	switch k {
	case Users:
		return s.Users[id].Name
	case Roles:
		return s.Roles[id].Name
	default:
		return s.definitions(k)[id].Name
	}
}
