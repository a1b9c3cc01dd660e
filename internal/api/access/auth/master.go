package auth

import (
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"testudo/api/client"
	"testudo/internal/api/access/password"
	"testudo/internal/api/access/userdb"
	"testudo/internal/api/call/rbac"
	"testudo/internal/installation/config"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/logging"
)

// A correct password is cached for a short time, because scripts and dashboards log in
// repeatedly, and hashing is slow on purpose.
const (
	rememberTime  = time.Minute
	maxRemembered = 1 << 12
)

// master implements authority on the master node, where it checks passwords and tokens
// itself.
type master struct {
	users   *userdb.Store
	hasher  *password.Hasher
	keys    *keyFiles
	log     *slog.Logger
	badHash logging.Recurring
	secret  []byte // key of the digests in remembered; exists only in memory
	started uint64 // added to the database's version, which resets to 0 when the node restarts

	sso           func() config.SSO
	discovery     discovery
	apiTokens     atomic.Pointer[APITokens]
	groupsRefused atomic.Pointer[application] // see skipsGroups

	mu          sync.Mutex
	remembered  table[digest, time.Time]       // cache of correct passwords, with each entry's expiry time
	permissions table[digest, json.RawMessage] // cache, keyed by database version and roles
	tickets     table[digest, struct{}]        // the sign-ons that have come back
}

func newMaster(users *userdb.Store, hasher *password.Hasher, keys *keyFiles, sso func() config.SSO, log *slog.Logger) *master {
	return &master{
		users:       users,
		hasher:      hasher,
		keys:        keys,
		log:         log,
		sso:         sso,
		discovery:   discovery{lock: make(chan struct{}, 1)},
		tickets:     newTable[digest, struct{}](maxTickets),
		secret:      []byte(rand.Text()),
		started:     uint64(time.Now().UnixNano()),
		remembered:  newTable[digest, time.Time](maxRemembered),
		permissions: newTable[digest, json.RawMessage](maxPermissions),
	}
}

// checkPassword verifies a user's password. On success it returns a receipt, which is a
// digest of the user's password hash.
func (m *master) checkPassword(ctx context.Context, name, given string, _ netip.Addr) (string, error) {
	db, err := m.users.Read(ctx)
	if err != nil {
		return "", err
	}
	u := userWithPassword(db, name)
	if u != nil && m.remembers(u.Hash, given) {
		return receiptOf(u.Hash), nil
	}
	hash := m.decoy(db, name)
	if u != nil {
		hash = u.Hash
	}
	if err := m.verify(ctx, hash, given); err != nil {
		return "", err
	} else if u == nil {
		return "", ErrCredentials
	}
	if m.hasher.Outdated(hash) {
		if hash, err = m.upgrade(ctx, u, given); err != nil {
			return "", err
		}
	}
	m.remember(hash, given)
	return receiptOf(hash), nil
}

// userWithPassword returns the named user, or nil if there is none, it is locked, or it logs in by single sign-on.
func userWithPassword(db *userdb.Snapshot, name string) *userdb.User {
	u := db.User(name)
	if u == nil || u.IsLocked() || userdb.IsPerson(name) || IsAPITokenUser(name) {
		return nil
	}
	return u
}

func receiptOf(hash string) string {
	d := digestOf(hash)
	return hex.EncodeToString(d[:])
}

// decoy returns the hash to verify for an unknown user name. It picks a real user's hash,
// always the same one for a given name. The refusal then takes as long as for a wrong
// password, whichever kinds of hashes the database holds.
func (m *master) decoy(db *userdb.Snapshot, name string) string {
	ids := slices.DeleteFunc(db.IDs(userdb.Users), func(id int) bool { return userWithPassword(db, db.Users[id].Name) == nil })
	if len(ids) == 0 {
		return ""
	}
	d := m.keyedDigest("", name)
	return db.Users[ids[binary.BigEndian.Uint64(d[:])%uint64(len(ids))]].Hash
}

// verify returns ErrCredentials unless the password matches the hash.
func (m *master) verify(ctx context.Context, hash, given string) error {
	ok, err := m.hasher.Verify(ctx, hash, given)
	switch {
	case ok:
		return nil
	case errors.Is(err, password.ErrBusy): // report a timeout, because that counts as a failed login and errcode.Busy doesn't
		return errcode.Wrap(errcode.APITimeout, err.Error(), err)
	case errors.Is(err, password.ErrFormat):
		m.badHash.Fail(m.log, slog.LevelError, "A password hash in "+userdb.File+" is unusable, so its user can't log in; set a new password.")
	case err != nil:
		return err
	}
	return ErrCredentials
}

// upgrade rehashes a verified password whose hash is outdated, and returns the user's
// current hash. If rehashing fails, the login still succeeds and a later login tries again.
func (m *master) upgrade(ctx context.Context, u *userdb.User, given string) (string, error) {
	var db *userdb.Snapshot
	hash, err := m.hasher.Hash(ctx, given)
	if err == nil {
		db, _ = m.users.Update(ctx, func(tx *userdb.Tx) error { return tx.UpgradeHash(u.ID, u.Hash, hash) }) // ignore the error: the store logs it
	}
	if db == nil {
		return u.Hash, nil
	}
	switch current := db.User(u.Name); {
	case current == nil:
		return "", ErrCredentials
	case current.Hash != hash: // another login was faster, or the password has changed
		return current.Hash, m.verify(ctx, current.Hash, given)
	}
	return hash, nil
}

func (m *master) keyedDigest(hash, text string) digest {
	mac := hmac.New(sha256.New, m.secret)
	mac.Write(fmt.Appendf(nil, "%d:%s%s", len(hash), hash, text))
	return digest(mac.Sum(nil))
}

func (m *master) remembers(hash, given string) bool {
	d := m.keyedDigest(hash, given)
	m.mu.Lock()
	defer m.mu.Unlock()
	until, _ := m.remembered.get(d)
	return time.Now().Before(until)
}

func (m *master) remember(hash, given string) {
	d := m.keyedDigest(hash, given)
	m.mu.Lock()
	defer m.mu.Unlock()
	m.remembered.put(d, time.Now().Add(rememberTime))
}

func (m *master) newToken(ctx context.Context, args newTokenArgs) (string, error) {
	db, err := m.users.Read(ctx)
	if err != nil {
		return "", err
	}
	u := userWithPassword(db, args.User)
	if u == nil || args.Receipt != receiptOf(u.Hash) || len(args.Session) > maxSessionBytes {
		return "", ErrCredentials
	}
	roles, err := rolesFor(db, u, args.Context)
	if err != nil {
		return "", err
	}
	c := newClaims(args.User, roles, args.Context, settingsOf(db), time.Now().Unix())
	c.Session = args.Session
	return m.issue(ctx, db, u, c)
}

// issue signs a token for u, which any revocation after db ends.
func (m *master) issue(ctx context.Context, db *userdb.Snapshot, u *userdb.User, c claims) (string, error) {
	c.LastRevocation = new(max(db.RevokedUntil(u, c.Roles, c.RunAs).UnixMicro(), 0))
	key, err := m.keys.current()
	if err != nil {
		return "", err
	}
	if err := m.users.Sync(ctx); err != nil { // replicate the signing key first: it may be new, and the next master needs it
		return "", err
	}
	return key.sign(c)
}

// rolesFor returns the roles that a login gets. It fails with error 6004 if the user may
// not use the authorization context.
func rolesFor(db *userdb.Snapshot, u *userdb.User, authContext json.RawMessage) ([]int, error) {
	if authContext == nil {
		return db.RolesFor(u, nil), nil
	}
	parsed, err := rbac.ParseContext(authContext)
	if err != nil {
		return nil, err
	}
	if !parsed.Empty() && !u.RunAs {
		return nil, errcode.New(errcode.NoRunAs, nil)
	}
	return db.RolesFor(u, parsed), nil
}

func settingsOf(db *userdb.Snapshot) settings {
	return settings{Lifetime: int64(db.Settings.TokenSeconds), Mode: db.Settings.Mode}
}

func (m *master) checkToken(ctx context.Context, token string, from netip.Addr) (verdict, error) {
	if client.IsAPIToken(token) {
		return m.checkAPIToken(ctx, token)
	}
	key, err := m.keys.current()
	if err != nil {
		return verdict{}, err
	}
	c, err := key.verify(token, from)
	if err != nil {
		return verdict{}, err
	}
	db, err := m.users.Read(ctx)
	if err != nil {
		return verdict{}, err
	}
	// Accept a token issued up to one lifetime in the future, because an earlier master's
	// clock may have been ahead. Do so only for tokens with LastRevocation, whose
	// revocation doesn't depend on clocks.
	var clockLead int64
	if m.users.IsReplicated() && c.LastRevocation != nil {
		clockLead = int64(db.Settings.TokenSeconds)
	}
	if !c.isCurrent(settingsOf(db), clockLead) || isRevoked(db, c) {
		return verdict{}, ErrToken
	}
	permissions, err := m.permissionsOf(db, c.Roles)
	if err != nil {
		return verdict{}, err
	}
	v := newVerdict(c, permissions)
	v.Revision = m.started + db.Version
	if c.SignedOn != 0 {
		v.Remaining = min(v.Remaining, m.sessionLeft(db.User(c.User), c))
	}
	if v.Remaining <= 0 {
		return verdict{}, ErrToken
	}
	return v, nil
}

func areSameRoles(a, b []int) bool {
	return slices.Equal(slices.Sorted(slices.Values(a)), slices.Sorted(slices.Values(b)))
}

// isRevoked reports whether the database has revoked a token with the given claims.
func isRevoked(db *userdb.Snapshot, c claims) bool {
	u := db.User(c.User)
	switch {
	case u == nil, db.HasEnded(c.Session), c.isEndedBy(db.RevokedUntil(u, c.Roles, c.RunAs)):
		return true
	case userdb.IsPerson(u.Name) != (c.SignedOn != 0):
		return true
	case c.SignedOn == 0 && !u.RunAs && !areSameRoles(u.Roles, c.Roles):
		return true
	}
	// A token that is older than its user belongs to an earlier user of the same name,
	// perhaps in a database that has been replaced. A creation time in the future means
	// only that the clock was set back.
	created := u.Created()
	return c.NotBefore < created.Unix() && !created.After(time.Now())
}

// permissionsOf returns the permissions of the roles as JSON: their merged policies and the
// RBAC mode.
func (m *master) permissionsOf(db *userdb.Snapshot, roles []int) (json.RawMessage, error) {
	id := digestOf(fmt.Sprint(db.Version, roles))
	m.mu.Lock()
	text, ok := m.permissions.get(id)
	m.mu.Unlock()
	if ok {
		return text, nil
	}
	p, err := db.Permissions(roles)
	if err != nil {
		return nil, err
	}
	text = p.JSON()
	m.mu.Lock()
	defer m.mu.Unlock()
	m.permissions.put(id, text)
	return text, nil
}

// logOut revokes all login tokens of a user.
func (m *master) logOut(ctx context.Context, name string) error {
	if IsAPITokenUser(name) {
		return errcode.New(errcode.InvalidAPIToken, "an API token can't log out; 'testudo tokens remove NAME' ends it")
	}
	_, err := m.users.Update(ctx, func(tx *userdb.Tx) error {
		u := tx.Before.User(name)
		if u == nil {
			return errNoUser()
		}
		return tx.RevokeUser(u.ID)
	})
	return err
}

// logOutAll revokes the tokens of all users. Unlike a new key, this also reaches the tokens
// of a 4.7.5 worker that is disconnected at the moment.
func (m *master) logOutAll(ctx context.Context) error {
	_, err := m.users.Update(ctx, func(tx *userdb.Tx) error {
		for id := range tx.Before.Users {
			if err := tx.RevokeUser(id); err != nil {
				return err
			}
		}
		return nil
	})
	return err
}

func errNoUser() error { return errcode.New(errcode.Unspecified, "the user doesn't exist") }
