package apitoken

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	"testudo/internal/api/access/userdb"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/status"
	"testudo/internal/platform/wakeup"
)

// This file stores the tokens' uses and endings, and raises their conditions.

const (
	// useInterval is how far the stored last use of a token may lag.
	useInterval = 10 * time.Minute
	// reviewInterval is the longest pause between two reviews, and reviewPause the shortest.
	reviewInterval = time.Minute
	reviewPause    = time.Second
	// lastReviewTime bounds the review at the end of a role.
	lastReviewTime = time.Second
	// refusalTime is how long a refusal keeps its condition up.
	refusalTime = 25 * time.Hour
	// minWarnedLife is the shortest life of a token whose expiry raises a condition.
	minWarnedLife = 7 * 24 * time.Hour
	// maxNamed bounds the tokens that a condition names.
	maxNamed = 5
)

// expiring means that an API token will expire within two weeks (docs/reference/access.md#api-tokens).
var expiring = status.Declaration{
	Name:     "api-token-expiring",
	Severity: status.Warning,
	Title:    "An API token expires soon",
}

// refused means that a script has used an API token that has expired, has ended or is suspended
// (docs/reference/access.md#api-tokens).
var refused = status.Declaration{
	Name:     "api-token-refused",
	Severity: status.Warning,
	Title:    "A script uses an API token that doesn't work",
}

// Run reviews the tokens until ctx ends: after a change of the users, when a use is due to be stored,
// and at intervals.
func (m *Master) Run(ctx context.Context) error {
	if !wakeup.Wait(ctx, m.store.Opened()) {
		return nil
	}
	for ctx.Err() == nil {
		version := m.cfg.Users.Version()
		changed := m.nextChange()
		if m.review(ctx, useInterval) {
			m.awaitReview(ctx, version, changed)
		} else {
			wakeup.Wait(ctx, changed)
		}
	}
	last, cancel := context.WithTimeout(context.WithoutCancel(ctx), lastReviewTime)
	defer cancel()
	m.review(last, time.Second)
	return nil
}

func (m *Master) nextChange() <-chan struct{} {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.changed.Next()
}

// awaitReview returns when the next review is due. version is that of the users at the last one.
func (m *Master) awaitReview(ctx context.Context, version uint64, changed <-chan struct{}) {
	for range reviewInterval / reviewPause {
		if !lifecycle.Sleep(ctx, reviewPause) {
			return
		}
		if len(m.due) > 0 || wakeup.IsClosed(changed) || m.cfg.Users.Version() != version {
			wakeup.Clear(m.due)
			return
		}
	}
}

// review runs storeStates, and logs its failure; the next review tries again. It returns false if
// there is no token to review.
func (m *Master) review(ctx context.Context, maxLag time.Duration) bool {
	all, err := m.load(ctx)
	if err == nil && len(all.listed()) == 0 {
		m.cfg.Health.Clear(expiring)
		m.cfg.Health.Clear(refused)
		return false
	}
	err = m.storeStates(ctx, maxLag)
	switch {
	case err == nil:
		m.reviewFailures.Recovered(m.cfg.Log, "The states of the API tokens are stored again.")
	case ctx.Err() != nil, errors.Is(err, ledger.ErrDeposed): // the next master reviews the tokens
	default:
		const text = "Can't store which API tokens have ended, or when they were last used; retrying within a minute. " +
			"Ended tokens are refused meanwhile. 'testudo doctor' says what to do."
		m.reviewFailures.Fail(m.cfg.Log, slog.LevelWarn, text, slog.Any("error", err))
	}
	return true
}

// storeStates stores the endings, so that no restore or clock undoes them, and the uses that lag by
// maxLag. It also raises and clears the tokens' conditions.
func (m *Master) storeStates(ctx context.Context, maxLag time.Duration) error {
	return m.change(ctx, func(all tokens) error {
		db, err := m.cfg.Users.Read(ctx) // within the change, so that it has the maker of each token
		if err != nil {
			return err
		}
		for hash, t := range all.listed() {
			t.Ended = endingOf(t, db)
			if t.Ended == "" && m.cfg.Clock.HasPassed(t.Expires) {
				t.Ended = hasExpired
			}
			if at := m.lastUse(hash, t); at.Sub(t.LastUsed).Abs() >= maxLag {
				t.LastUsed = at
			}
			all[hash] = t
		}
		m.report(all.listed(), db)
		return nil
	})
}

func (m *Master) report(listed tokens, db *userdb.Snapshot) {
	var soon, failing []string
	now := time.Now()
	for hash, t := range listed {
		state, reason := m.judge.stateOf(t, db, now)
		switch {
		case state == Expiring && t.Expires.Sub(t.Created) >= minWarnedLife:
			soon = append(soon, fmt.Sprintf("Token %s expires at %s.", t.Name, timeText(t.Expires)))
		case !state.Works() && m.wasRefused(hash):
			failing = append(failing, fmt.Sprintf("Token %s %s.", t.Name, reason))
		}
	}
	const remedy = "Give the script a new token with 'testudo tokens add NAME --role ROLE --replace', " +
		"or end it with 'testudo tokens remove NAME'."
	m.setCondition(expiring, soon, remedy)
	m.setCondition(refused, failing, remedy)
}

func (m *Master) wasRefused(hash string) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	if time.Since(m.refused[hash]) > refusalTime {
		delete(m.refused, hash)
		return false
	}
	return true
}

func (m *Master) setCondition(d status.Declaration, sentences []string, remedy string) {
	if len(sentences) == 0 {
		m.cfg.Health.Clear(d)
		return
	}
	slices.Sort(sentences)
	if more := len(sentences) - maxNamed; more > 0 {
		sentences = append(sentences[:maxNamed], fmt.Sprintf("'testudo tokens list' shows %d more.", more))
	}
	m.cfg.Health.Raise(d, strings.Join(sentences, " "), remedy)
}
