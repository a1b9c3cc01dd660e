package userdb

import (
	"fmt"
	"slices"
	"time"

	"testudo/internal/platform/sqlitedb"
	"testudo/internal/platform/timeorder"
)

// subject names the tokens that a revocation applies to.
type subject struct {
	scope string // one of the following constants
	id    int    // user or role id; 0 for run_as tokens
}

const (
	scopeUser  = "user"
	scopeRole  = "role"
	scopeRunAs = "run_as"
)

// exactTimes creates our table of revocation times in microseconds.
// With Wazuh's whole seconds alone, a token issued just after a logout in the
// same second would be rejected.
const exactTimes = `CREATE TABLE IF NOT EXISTS testudo_revocations (
	scope TEXT NOT NULL, id INTEGER NOT NULL, microseconds INTEGER NOT NULL, PRIMARY KEY (scope, id))`

// RevokedUntil returns the latest revocation that applies to a token of u with the given
// roles, or the zero time. The token is valid only if it was issued after that time,
// which has a precision of one microsecond.
//
// Each revocation gets a later time than all before it, even if the clock was set back.
func (s *Snapshot) RevokedUntil(u *User, roles []int, runAs bool) time.Time {
	until := s.revoked[subject{scopeUser, u.ID}]
	for _, id := range slices.Concat(roles, u.Roles) {
		until = timeorder.Later(until, s.revoked[subject{scopeRole, id}])
	}
	if runAs {
		until = timeorder.Later(until, s.revoked[subject{scopeRunAs, 0}])
	}
	return until
}

// loadRevocations reads the token revocations from Wazuh's tables, which store whole
// seconds. It uses the exact time from testudo_revocations where one is recorded. Any other
// revocation covers its whole second.
func (s *Snapshot) loadRevocations(c *sqlitedb.Conn) error {
	exact := map[subject]time.Time{}
	err := selectOptional(c, "testudo_revocations", "scope, id, microseconds", func(row *sqlitedb.Stmt) error {
		exact[subject{row.ColumnText(0), row.ColumnInt(1)}] = time.UnixMicro(row.ColumnInt64(2))
		return nil
	})
	if err != nil {
		return err
	}
	const query = `SELECT 'user', user_id, nbf_invalid_until FROM users_token_blacklist
		UNION ALL SELECT 'role', role_id, nbf_invalid_until FROM roles_token_blacklist
		UNION ALL SELECT 'run_as', 0, nbf_invalid_until FROM runas_token_blacklist`
	return sqlitedb.Select(c, query, func(row *sqlitedb.Stmt) error {
		who, second := subject{row.ColumnText(0), row.ColumnInt(1)}, row.ColumnInt64(2)
		at := exact[who]
		if at.Unix() != second {
			at = time.Unix(second+1, 0).Add(-time.Microsecond)
		}
		s.revoked[who] = timeorder.Later(s.revoked[who], at)
		return nil
	})
}

// RevokeUser revokes the user's current tokens.
func (tx *Tx) RevokeUser(id int) error { return tx.revoke(scopeUser, id) }

// revoke revokes the current tokens of the given users or roles.
func (tx *Tx) revoke(scope string, ids ...int) error {
	for _, id := range ids {
		if err := tx.revokeUntil(subject{scope, id}, tx.now); err != nil {
			return err
		}
	}
	return nil
}

// revokeUntil records a revocation in Wazuh's table and in ours.
func (tx *Tx) revokeUntil(who subject, at time.Time) error {
	if err := tx.prepareRevocations(); err != nil {
		return err
	}
	second, expires := at.Unix(), at.Unix()+int64(tx.Before.Settings.TokenSeconds)
	var err error
	if who.scope != scopeRunAs {
		insert := fmt.Sprintf("REPLACE INTO %[1]ss_token_blacklist (%[1]s_id, nbf_invalid_until, is_valid_until) VALUES (?, ?, ?)", who.scope)
		err = sqlitedb.Exec(tx.c, insert, who.id, second, expires)
	} else if err = sqlitedb.Exec(tx.c, "DELETE FROM runas_token_blacklist"); err == nil {
		err = sqlitedb.Exec(tx.c, "INSERT INTO runas_token_blacklist (nbf_invalid_until, is_valid_until) VALUES (?, ?)", second, expires)
	}
	if err != nil {
		return err
	}
	return sqlitedb.Exec(tx.c, "REPLACE INTO testudo_revocations VALUES (?, ?, ?)", who.scope, who.id, at.UnixMicro())
}

// prepareRevocations creates the table testudo_revocations, and deletes the expired
// revocations of deleted users and roles. It runs once per transaction. Existing users and
// roles keep their revocation; each has at most one.
func (tx *Tx) prepareRevocations() error {
	if tx.prepared {
		return nil
	}
	tx.prepared = true
	if err := sqlitedb.Exec(tx.c, exactTimes); err != nil {
		return err
	}
	for _, scope := range []string{scopeUser, scopeRole} {
		expired := fmt.Sprintf("DELETE FROM %[1]ss_token_blacklist WHERE is_valid_until < ? AND %[1]s_id NOT IN (SELECT id FROM %[1]ss)", scope)
		if err := sqlitedb.Exec(tx.c, expired, tx.now.Unix()); err != nil {
			return err
		}
		unused := fmt.Sprintf("DELETE FROM testudo_revocations WHERE scope = ? AND id NOT IN (SELECT %[1]s_id FROM %[1]ss_token_blacklist)", scope)
		if err := sqlitedb.Exec(tx.c, unused, scope); err != nil {
			return err
		}
	}
	return nil
}

// inheritRevocations gives a new user the latest revocation of any deleted user. A token
// names its user but has no id, so the token of a deleted user would otherwise be valid
// for a new user with the same name.
func (tx *Tx) inheritRevocations(id int) error {
	var latest time.Time
	for who, at := range tx.Before.revoked {
		if who.scope == scopeUser && tx.Before.Users[who.id] == nil {
			latest = timeorder.Later(latest, at)
		}
	}
	if latest.IsZero() {
		return nil
	}
	return tx.revokeUntil(subject{scopeUser, id}, latest)
}

// revocationTime returns the time for the revocations of a new transaction. It is after
// every revocation so far, even if the clock was set back meanwhile.
func (s *Snapshot) revocationTime() time.Time {
	at := time.Now().Truncate(time.Microsecond)
	for _, earlier := range s.revoked {
		at = timeorder.Later(at, earlier.Add(time.Microsecond))
	}
	return at
}
