package userdb

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"testudo/internal/installation/errcode"
	"testudo/internal/platform/sqlitedb"
)

// Limits on what the API may add. A larger database that Wazuh has written stays usable.
const (
	maxObjects   = 10000    // maximum number of objects of each kind
	maxMembers   = 1000     // maximum roles per user, and policies or rules per role
	maxFileBytes = 32 << 20 // maximum file size; the whole file is held in memory
)

// Errors returned by the methods of Tx. They leave the transaction unchanged and usable.
var (
	ErrNotFound = errors.New("no such object")
	ErrExists   = errors.New("the name, definition or link exists already")
	ErrReserved = errors.New("the object is reserved")
	ErrNoLink   = errors.New("the objects aren't linked")
)

// Tx is the transaction of one [Store.Update]. Each method revokes the tokens that its
// change affects. Methods that add something fail with errcode.SecurityLimit if a limit is
// reached.
type Tx struct {
	// Before is the content at the start of the transaction.
	Before *Snapshot

	c           *sqlitedb.Conn
	now         time.Time
	prepared    bool // prepareRevocations has run
	lastRemoved int  // the id that reserveName has used last, or 0
}

// Content returns the content with the transaction's changes so far.
func (tx *Tx) Content() (*Snapshot, error) {
	s, err := load(tx.c)
	if err != nil {
		return nil, err
	}
	s.Settings = tx.Before.Settings
	return s, nil
}

// AddUser adds a user without roles and returns its id.
func (tx *Tx) AddUser(name, hash string) (int, error) {
	id, err := tx.add(Users, func(id int) error { return tx.insertUser(&User{ID: id, Name: name, Hash: hash}) })
	if err != nil {
		return 0, err
	}
	return id, tx.inheritRevocations(id)
}

// AddRole adds a role without policies and returns its id.
func (tx *Tx) AddRole(name string) (int, error) {
	return tx.add(Roles, func(id int) error { return tx.insertRole(&Role{ID: id, Name: name}) })
}

// AddDefinition adds a policy or a rule, given as validated JSON, and returns its id.
func (tx *Tx) AddDefinition(k Kind, name string, definition []byte) (int, error) {
	id, err := tx.add(k, func(id int) error { return tx.insertDefinition(k, &Definition{ID: id, Name: name, JSON: definition}) })
	if err != nil {
		return 0, err
	}
	return id, tx.confirm(k, id, definition)
}

// add checks the limits, and calls insert with the next id.
func (tx *Tx) add(k Kind, insert func(id int) error) (int, error) {
	var count, highest int
	err := sqlitedb.Select(tx.c, "SELECT count(*), max(id) FROM "+string(k), func(row *sqlitedb.Stmt) error {
		count, highest = row.ColumnInt(0), row.ColumnInt(1)
		return nil
	})
	if err != nil {
		return 0, err
	}
	if count >= maxObjects {
		return 0, errcode.New(errcode.SecurityLimit, fmt.Sprintf("%d %s", maxObjects, k))
	}
	if err := tx.checkSize(); err != nil {
		return 0, err
	}
	id := max(highest+1, FirstID)
	if err := tx.deleteLinks(k, id); err != nil { // remove stale links: ids are reused, and Wazuh enforces no foreign keys
		return 0, err
	}
	return id, insert(id)
}

func (tx *Tx) checkSize() error {
	const query = "SELECT (page_count - freelist_count) * page_size FROM pragma_page_count, pragma_freelist_count, pragma_page_size"
	return sqlitedb.Select(tx.c, query, func(row *sqlitedb.Stmt) error {
		if row.ColumnInt64(0) >= maxFileBytes {
			return errcode.New(errcode.SecurityLimit, fmt.Sprintf("%d MiB", maxFileBytes>>20))
		}
		return nil
	})
}

// SetPassword stores the hash of a user's new password.
func (tx *Tx) SetPassword(id int, hash string) error {
	if err := tx.refusePerson(id); err != nil {
		return err
	}
	if err := tx.change("UPDATE users SET password = ? WHERE id = ?", hash, id); err != nil {
		return err
	}
	return tx.RevokeUser(id)
}

// UpgradeHash replaces a user's hash with another hash of the same password, and keeps the
// user's tokens valid. It does nothing unless the stored hash still equals "old".
func (tx *Tx) UpgradeHash(id int, old, hash string) error {
	return sqlitedb.Exec(tx.c, "UPDATE users SET password = ? WHERE id = ? AND password = ?", hash, id, old)
}

// SetRunAs sets whether a user may log in with an authorization context.
func (tx *Tx) SetRunAs(id int, allow bool) error {
	if err := tx.refusePerson(id); err != nil {
		return err
	}
	if err := tx.change("UPDATE users SET allow_run_as = ? WHERE id = ?", allow, id); err != nil {
		return err
	}
	return tx.RevokeUser(id)
}

// RenameRole changes the name of a role.
func (tx *Tx) RenameRole(id int, name string) error {
	if id < FirstID && tx.Before.Has(Roles, id) {
		return ErrReserved
	}
	if err := tx.change("UPDATE roles SET name = ? WHERE id = ?", name, id); err != nil {
		return err
	}
	return tx.revoke(scopeRole, id)
}

// Redefine changes the name and the JSON of a policy or a rule. An empty name or a nil
// definition keeps the old one.
func (tx *Tx) Redefine(k Kind, id int, name string, definition []byte) error {
	old := tx.Before.definitions(k)[id]
	switch {
	case old == nil:
		return ErrNotFound
	case id < FirstID:
		return ErrReserved
	case len(definition) > len(old.JSON):
		if err := tx.checkSize(); err != nil {
			return err
		}
	}
	update := fmt.Sprintf("UPDATE %s SET name = ?, %s = ? WHERE id = ?", k, k.Singular())
	if err := tx.change(update, cmp.Or(name, old.Name), cmp.Or(string(definition), string(old.JSON)), id); err != nil {
		return err
	}
	if err := tx.confirm(k, id, definition); err != nil {
		return err
	}
	return tx.revoke(scopeRole, old.Roles...)
}

// Delete deletes an object and its links.
func (tx *Tx) Delete(k Kind, id int) error {
	if id < FirstID {
		return ErrReserved
	}
	if !tx.Before.Has(k, id) {
		return ErrNotFound
	}
	if err := tx.change("DELETE FROM "+string(k)+" WHERE id = ?", id); err != nil {
		return err
	}
	if err := tx.deleteLinks(k, id); err != nil {
		return err
	}
	if u := tx.Before.Users[id]; k == Users && IsPerson(u.Name) {
		if err := tx.reserveName(u); err != nil {
			return err
		}
	}
	if k == Users || k == Roles {
		return tx.revoke(k.Singular(), id)
	}
	return tx.revoke(scopeRole, tx.Before.definitions(k)[id].Roles...)
}

func (tx *Tx) deleteLinks(k Kind, id int) error {
	for _, r := range relations {
		if r.Owner != k && r.Member != k {
			continue
		}
		if err := sqlitedb.Exec(tx.c, "DELETE FROM "+r.table+" WHERE "+k.Singular()+"_id = ?", id); err != nil {
			return err
		}
	}
	return nil
}

// Link links a member to its owner at a position, counted from 0. A negative position,
// or one beyond the end, appends the member. The links of reserved users and roles are
// fixed, except that any role may be linked to a rule that isn't reserved.
func (tx *Tx) Link(r Relation, owner, member, position int) error {
	if r == UserRoles {
		if err := tx.refusePerson(owner); err != nil {
			return err
		}
	}
	members, err := tx.linked(r, owner, member)
	switch {
	case err != nil:
		return err
	case slices.Contains(members, member):
		return ErrExists
	case len(members) >= maxMembers:
		return errcode.New(errcode.SecurityLimit, fmt.Sprintf("%d %s for one %s", maxMembers, r.Member, r.Owner.Singular()))
	}
	if err := tx.checkSize(); err != nil {
		return err
	}
	if position < 0 || position > len(members) {
		position = len(members)
	}
	if err := tx.insertLink(r, owner, member, position); err != nil {
		return err
	}
	return tx.relinked(r, owner, slices.Insert(members, position, member))
}

// Unlink removes a member from its owner.
func (tx *Tx) Unlink(r Relation, owner, member int) error {
	members, err := tx.linked(r, owner, member)
	if err != nil {
		return err
	}
	i := slices.Index(members, member)
	if i < 0 {
		return ErrNoLink
	}
	if err := sqlitedb.Exec(tx.c, r.sql("DELETE FROM %[1]s WHERE %[2]s = ? AND %[3]s = ?"), owner, member); err != nil {
		return err
	}
	return tx.relinked(r, owner, slices.Delete(members, i, i+1))
}

// linked checks that the link between owner and member may be changed, and returns the
// owner's current members in order.
func (tx *Tx) linked(r Relation, owner, member int) (members []int, err error) {
	if r == RoleRules && member < FirstID || r != RoleRules && owner < FirstID {
		return nil, ErrReserved
	}
	found := false
	both := fmt.Sprintf("SELECT 1 FROM %s AS o, %s AS m WHERE o.id = ? AND m.id = ?", r.Owner, r.Member)
	if err := sqlitedb.Select(tx.c, both, func(*sqlitedb.Stmt) error { found = true; return nil }, owner, member); err != nil {
		return nil, err
	}
	if !found {
		return nil, ErrNotFound
	}
	err = sqlitedb.Select(tx.c, r.sql("SELECT %[3]s FROM %[1]s WHERE %[2]s = ? ORDER BY "+r.order()), func(row *sqlitedb.Stmt) error {
		members = append(members, row.ColumnInt(0))
		return nil
	}, owner)
	return members, err
}

// relinked runs after an owner's links have changed. It stores the members' new positions,
// and revokes the affected tokens.
func (tx *Tx) relinked(r Relation, owner int, members []int) error {
	if !r.ordered {
		return tx.revoke(scopeRunAs, 0)
	}
	update := r.sql("UPDATE %[1]s SET level = ?1 WHERE %[2]s = ?2 AND %[3]s = ?3 AND level IS NOT ?1")
	for level, member := range members {
		if err := sqlitedb.Exec(tx.c, update, level, owner, member); err != nil {
			return err
		}
	}
	return tx.revoke(r.Owner.Singular(), owner)
}

func (tx *Tx) insertUser(u *User) error {
	return tx.change("INSERT INTO users (id, username, password, allow_run_as, created_at) VALUES (?, ?, ?, ?, ?)",
		u.ID, u.Name, u.Hash, u.RunAs, tx.createdAt(u.created))
}

func (tx *Tx) insertRole(r *Role) error {
	return tx.change("INSERT INTO roles (id, name, created_at) VALUES (?, ?, ?)", r.ID, r.Name, tx.createdAt(r.created))
}

func (tx *Tx) insertDefinition(k Kind, d *Definition) error {
	insert := fmt.Sprintf("INSERT INTO %s (id, name, %s, created_at) VALUES (?, ?, ?, ?)", k, k.Singular())
	return tx.change(insert, d.ID, d.Name, string(d.JSON), tx.createdAt(d.created))
}

func (tx *Tx) insertLink(r Relation, owner, member, level int) error {
	if !r.ordered {
		return tx.change(r.sql("INSERT INTO %[1]s (%[2]s, %[3]s, created_at) VALUES (?, ?, ?)"), owner, member, tx.createdAt(""))
	}
	return tx.change(r.sql("INSERT INTO %[1]s (%[2]s, %[3]s, level, created_at) VALUES (?, ?, ?, ?)"), owner, member, level, tx.createdAt(""))
}

// createdAt returns known, or the time of the transaction if known is empty.
func (tx *Tx) createdAt(known string) string { return cmp.Or(known, tx.now.UTC().Format(timeLayout)) }

// change runs a statement that must change a row.
func (tx *Tx) change(statement string, args ...any) error {
	switch err := sqlitedb.Exec(tx.c, statement, args...); {
	case sqlitedb.IsConstraint(err):
		return ErrExists
	case err != nil:
		return err
	case tx.c.Changes() == 0:
		return ErrNotFound
	}
	return nil
}
