// Package userdb stores the API's users, roles, policies and security settings in the
// master's rbac.db and security.yaml (docs/users.md). It treats password hashes as opaque
// text.
//
// Readers get an immutable [Snapshot] from [Store.Read]. Every write goes through
// [Store.Update], which also revokes the tokens that the change affects. escalation.go says who
// may make which change.
//
// Both files have Wazuh's format, and other processes may write to them at any time.
// The database therefore keeps SQLite's rollback journal, and adds only tables that
// Wazuh ignores: revocation times in microseconds, ended sessions, confirmed rules, and the names of removed people.
// A restore takes these tables back too, and so frees the names that people have taken since the backup.
//
// An elected master also keeps both files and the tokens' key in the ledger: records.go has
// the format, adopt.go begins a term, and commit.go commits the changes.
package userdb
