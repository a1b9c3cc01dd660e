package apitoken

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"sync"
	"time"

	"testudo/internal/api/access/auth"
	"testudo/internal/api/access/userdb"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/ledger"
	"testudo/internal/installation/trustedtime"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/secrettoken"
	"testudo/internal/platform/status"
	"testudo/internal/platform/wakeup"
)

// Config configures a Master.
type Config struct {
	Tables *ledger.Tables
	Users  *userdb.Store
	Clock  *trustedtime.Clock // may be nil
	Health *status.Board      // may be nil
	Log    *slog.Logger
}

// Master keeps the tokens during one role. It is safe for concurrent use.
type Master struct {
	cfg   Config
	store *ledger.Store
	judge judge
	due   chan struct{} // makes Run review the tokens

	reviewFailures logging.Recurring

	writing sync.Mutex // held from reading the tokens until their replacement

	mu      sync.Mutex
	tokens  tokens // never modified, only replaced; nil until they are loaded
	changed wakeup.Broadcast
	used    map[string]time.Time // the latest use of tokens during this role, by hash
	refused map[string]time.Time // likewise, the latest refusal
}

// NewMaster returns a Master. It loads the tokens at their first use.
func NewMaster(cfg Config) *Master {
	return &Master{
		cfg:     cfg,
		store:   cfg.Tables.Store(Table),
		due:     make(chan struct{}, 1),
		used:    map[string]time.Time{},
		refused: map[string]time.Time{},
	}
}

// load returns the tokens, which the caller must not modify.
func (m *Master) load(ctx context.Context) (tokens, error) {
	m.mu.Lock()
	all := m.tokens
	m.mu.Unlock()
	if all != nil {
		return all, nil
	}
	records, err := m.store.Load(ctx)
	if errors.Is(err, ledger.ErrUnreadable) {
		return nil, errcode.Wrap(errcode.SecurityStorage, "the master can't read the API tokens; 'testudo doctor' says what to do", err)
	} else if err != nil {
		return nil, err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.tokens == nil {
		m.tokens = decode(records)
	}
	return m.tokens, nil
}

// Roles returns the roles of each token that hasn't ended. It is a securityapi.TokenRoles.
func (m *Master) Roles(ctx context.Context) (roles [][]int, _ error) {
	all, err := m.load(ctx)
	for _, t := range all.listed() {
		if t.Ended == "" {
			roles = append(roles, t.roleIDs())
		}
	}
	return roles, err
}

// change lets edit modify a copy of the tokens, and stores the result.
func (m *Master) change(ctx context.Context, edit func(tokens) error) error {
	m.writing.Lock()
	defer m.writing.Unlock()
	before, err := m.load(ctx)
	if err != nil {
		return err
	}
	next := maps.Clone(before)
	if err := edit(next); err != nil {
		return err
	}
	next = secrettoken.Merge(next, nil) // it drops the oldest removals
	changes := ledger.EncodeJSON(before).ChangesTo(ledger.EncodeJSON(next))
	if len(changes) == 0 {
		return nil
	}
	if err := m.store.Commit(ctx, changes); err != nil {
		return errcode.Wrap(errcode.SecurityStorage, "the master can't store the API tokens; 'testudo doctor' says what to do", err)
	}

	m.mu.Lock()
	defer m.mu.Unlock()
	m.tokens = next
	isGone := func(hash string, _ time.Time) bool {
		t, exists := next[hash]
		return !exists || !t.isListed()
	}
	maps.DeleteFunc(m.used, isGone)
	maps.DeleteFunc(m.refused, isGone)
	m.changed.Notify()
	return nil
}

// Check implements auth.APITokens.
func (m *Master) Check(ctx context.Context, db *userdb.Snapshot, secret string) (auth.Grant, error) {
	all, err := m.load(ctx)
	if err != nil {
		return auth.Grant{}, err
	}
	hash := secrettoken.Hash(secret)
	t, isKnown := all[hash]
	if !isKnown {
		return auth.Grant{}, &auth.TokenRefusal{Reason: "this cluster doesn't know it; check that the token is whole, and the address right"}
	}
	now := time.Now()
	state, reason := m.judge.stateOf(t, db, now)
	if !state.Works() {
		m.noteRefusal(hash, t, now)
		return auth.Grant{}, &auth.TokenRefusal{User: t.user(), Reason: "token " + t.Name + " " + reason}
	}
	if err := m.store.Confirm(ctx); err != nil { // a later master may have removed the token
		return auth.Grant{}, err
	}
	m.noteUse(hash, t, now)
	return auth.Grant{User: t.user(), Roles: t.roleIDs(), Remaining: t.Expires.Sub(now)}, nil
}

func (m *Master) noteUse(hash string, t token, now time.Time) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.used[hash] = now.UTC().Truncate(time.Second)
	if now.Sub(t.LastUsed).Abs() >= useInterval {
		wakeup.Notify(m.due)
	}
}

func (m *Master) noteRefusal(hash string, t token, now time.Time) {
	if !t.isListed() {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if _, isNoted := m.refused[hash]; !isNoted {
		wakeup.Notify(m.due)
	}
	m.refused[hash] = now
}

// lastUse returns when a token was last accepted, or zero.
func (m *Master) lastUse(hash string, t token) time.Time {
	m.mu.Lock()
	defer m.mu.Unlock()
	if at, ok := m.used[hash]; ok {
		return at
	}
	return t.LastUsed
}
