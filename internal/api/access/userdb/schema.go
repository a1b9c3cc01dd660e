package userdb

import (
	"encoding/json"
	"fmt"

	"testudo/internal/platform/sqlitedb"
)

// schemaVersion is the user_version of a database of Wazuh 4.7.5 to 4.14. Early releases left it 0.
const schemaVersion = 1

// timeLayout is the form of the created_at columns, in UTC.
const timeLayout = "2006-01-02 15:04:05.000000"

// Kind is a kind of object. Its value is the name of its table.
type Kind string

// The kinds of objects.
const (
	Users    Kind = "users"
	Roles    Kind = "roles"
	Policies Kind = "policies"
	Rules    Kind = "rules"
)

// Singular returns the name of one object of this kind, such as "policy".
func (k Kind) Singular() string {
	if k == Policies {
		return "policy"
	}
	return string(k[:len(k)-1])
}

// Relation links objects of one kind, the owners, to their members.
type Relation struct {
	Owner, Member Kind

	table   string
	ordered bool // the table has a column "level"
}

// The relations.
var (
	UserRoles    = Relation{Users, Roles, "user_roles", true}
	RolePolicies = Relation{Roles, Policies, "roles_policies", true}
	RoleRules    = Relation{Roles, Rules, "roles_rules", false}

	relations = []Relation{UserRoles, RolePolicies, RoleRules}
)

// sql fills in the relation's table for %[1]s, its owner column for %[2]s and its member
// column for %[3]s.
func (r Relation) sql(format string) string {
	return fmt.Sprintf(format, r.table, r.Owner.Singular()+"_id", r.Member.Singular()+"_id")
}

// order returns the ORDER BY columns for listing an owner's members.
func (r Relation) order() string {
	if r.ordered {
		return "level, id"
	}
	return r.Member.Singular() + "_id"
}

// schema returns the statements that create Wazuh's tables.
func schema() []string {
	const (
		id      = "id INTEGER NOT NULL PRIMARY KEY, "
		name    = "name VARCHAR(20) NOT NULL UNIQUE, "
		created = "created_at DATETIME"
		times   = "nbf_invalid_until INTEGER NOT NULL, is_valid_until INTEGER NOT NULL"
	)
	statements := []string{ //nolint:prealloc // runs once for a database
		"CREATE TABLE users (" + id + "username VARCHAR(32) NOT NULL UNIQUE, password VARCHAR(256) NOT NULL, allow_run_as BOOLEAN NOT NULL, " + created + ")",
		"CREATE TABLE roles (" + id + name + created + ", CHECK (length(name) <= 64))",
		"CREATE TABLE rules (" + id + name + "rule TEXT NOT NULL UNIQUE, " + created + ")",
		"CREATE TABLE policies (" + id + name + "policy TEXT NOT NULL UNIQUE, " + created + ")",
		"CREATE TABLE users_token_blacklist (user_id INTEGER NOT NULL PRIMARY KEY, " + times + ")",
		"CREATE TABLE roles_token_blacklist (role_id INTEGER NOT NULL PRIMARY KEY, " + times + ")",
		"CREATE TABLE runas_token_blacklist (" + times + ", PRIMARY KEY (nbf_invalid_until))",
		fmt.Sprintf("PRAGMA user_version = %d", schemaVersion),
	}
	for _, r := range relations {
		columns := "%[2]s INTEGER REFERENCES " + string(r.Owner) + " (id) ON DELETE CASCADE, " +
			"%[3]s INTEGER REFERENCES " + string(r.Member) + " (id) ON DELETE CASCADE, "
		if r.ordered {
			columns += "level INTEGER, "
		}
		statements = append(statements, r.sql("CREATE TABLE %[1]s ("+id+columns+created+", UNIQUE (%[2]s, %[3]s))"))
	}
	return statements
}

// load reads the whole database.
func load(c *sqlitedb.Conn) (*Snapshot, error) {
	s, err := loadObjects(c)
	if err == nil {
		err = s.loadRevocations(c)
	}
	if err == nil {
		err = s.loadRemoved(c)
	}
	if err == nil {
		err = s.loadEnded(c)
	}
	if err == nil {
		err = s.loadConfirmed(c)
	}
	if sqlitedb.IsStatementError(err) { // a table or a column is missing
		err = fmt.Errorf("%w: %s", sqlitedb.ErrDamaged, sqlitedb.Text(err))
	}
	return s, err
}

// selectOptional reads one of the tables that Wazuh lacks, if it exists.
func selectOptional(c *sqlitedb.Conn, table, columns string, each func(*sqlitedb.Stmt) error) error {
	existing, err := sqlitedb.Columns(c, table)
	if err != nil || existing == nil {
		return err
	}
	return sqlitedb.Select(c, "SELECT "+columns+" FROM "+table, each)
}

// loadObjects reads the users, roles, policies and rules, and their links.
func loadObjects(c *sqlitedb.Conn) (*Snapshot, error) {
	s := newSnapshot()
	const query = `SELECT 'users', id, username, password, allow_run_as, created_at FROM users
		UNION ALL SELECT 'roles', id, name, '', 0, created_at FROM roles
		UNION ALL SELECT 'policies', id, name, policy, 0, created_at FROM policies
		UNION ALL SELECT 'rules', id, name, rule, 0, created_at FROM rules`
	err := sqlitedb.Select(c, query, func(row *sqlitedb.Stmt) error {
		id, name, text, created := row.ColumnInt(1), row.ColumnText(2), row.ColumnText(3), row.ColumnText(5)
		switch k := Kind(row.ColumnText(0)); k {
		case Users:
			s.Users[id] = &User{ID: id, Name: name, Hash: text, RunAs: row.ColumnBool(4), created: created}
			s.byName[name] = s.Users[id]
		case Roles:
			s.Roles[id] = &Role{ID: id, Name: name, created: created}
		default:
			if !json.Valid([]byte(text)) {
				return fmt.Errorf("%w: %s %d isn't JSON", sqlitedb.ErrDamaged, k.Singular(), id)
			}
			s.definitions(k)[id] = &Definition{ID: id, Name: name, JSON: []byte(text), created: created}
		}
		return nil
	})
	for i := 0; i < len(relations) && err == nil; i++ {
		err = s.loadLinks(c, relations[i])
	}
	return s, err
}

// loadLinks reads one relation. It skips links to objects that don't exist.
func (s *Snapshot) loadLinks(c *sqlitedb.Conn, r Relation) error {
	return sqlitedb.Select(c, r.sql("SELECT %[2]s, %[3]s FROM %[1]s ORDER BY %[2]s, "+r.order()), func(row *sqlitedb.Stmt) error {
		owner, member := row.ColumnInt(0), row.ColumnInt(1)
		if !s.Has(r.Owner, owner) || !s.Has(r.Member, member) {
			return nil
		}
		members := s.members(r, owner)
		*members = append(*members, member)
		if r == UserRoles {
			s.Roles[member].Users = append(s.Roles[member].Users, owner)
		} else {
			d := s.definitions(r.Member)[member]
			d.Roles = append(d.Roles, owner)
		}
		return nil
	})
}

// members returns the field that lists the members of an existing owner.
func (s *Snapshot) members(r Relation, owner int) *[]int {
	switch r {
	case UserRoles:
		return &s.Users[owner].Roles
	case RolePolicies:
		return &s.Roles[owner].Policies
	default:
		return &s.Roles[owner].Rules
	}
}

// definitions returns the policies or the rules.
func (s *Snapshot) definitions(k Kind) map[int]*Definition {
	if k == Policies {
		return s.Policies
	}
	return s.Rules
}

// save writes the schema, the objects, their links and the revocations to an empty database.
func (s *Snapshot) save(tx *Tx) error {
	if err := sqlitedb.ExecAll(tx.c, schema()...); err != nil {
		return err
	}
	for _, u := range s.Users {
		if err := tx.insertUser(u); err != nil {
			return err
		}
	}
	for _, r := range s.Roles {
		if err := tx.insertRole(r); err != nil {
			return err
		}
	}
	for _, k := range []Kind{Policies, Rules} {
		for _, d := range s.definitions(k) {
			if err := tx.insertDefinition(k, d); err != nil {
				return err
			}
		}
	}
	for _, r := range relations {
		for _, owner := range s.IDs(r.Owner) {
			for level, member := range *s.members(r, owner) {
				if err := tx.insertLink(r, owner, member, level); err != nil {
					return err
				}
			}
		}
	}
	return s.saveAdditions(tx)
}

// saveAdditions writes what Wazuh's tables have no place for, and the revocations.
func (s *Snapshot) saveAdditions(tx *Tx) error {
	for id, rule := range s.Rules {
		if rule.confirmed == "" {
			continue
		}
		if err := tx.insertConfirmed(id, rule.confirmed); err != nil {
			return err
		}
	}
	for session, e := range s.ended {
		if err := tx.insertEnded(session, e); err != nil {
			return err
		}
	}
	for name, p := range s.removed {
		if err := tx.insertRemoved(name, p); err != nil {
			return err
		}
	}
	for who, at := range s.revoked {
		if err := tx.revokeUntil(who, at); err != nil {
			return err
		}
	}
	return nil
}
