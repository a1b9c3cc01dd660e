package httpinput

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"testudo/internal/platform/status"
)

// This file reports the senders that keep trying with an ended token.

// tokenRemoved means that a sender keeps trying with a token that was removed; shippers drop the
// refused logs (docs/reference/http-input.md#ended-tokens).
var tokenRemoved = status.Declaration{
	Name:     "sender-token-removed",
	Severity: status.Warning,
	Title:    "A sender's logs are refused, because its token was removed",
}

// tokenUnknown means that a sender keeps trying with a token of which the cluster has no record, as
// after a restore; shippers drop the refused logs (docs/reference/http-input.md#ended-tokens).
var tokenUnknown = status.Declaration{
	Name:     "sender-token-unknown",
	Severity: status.Warning,
	Title:    "A sender's logs are refused, because its token is unknown",
}

const (
	// A sender keeps trying once it has sent the same token minTries times, over at least minTrying.
	minTries  = 3
	minTrying = 3 * time.Second
	// It has stopped after twice its longest pause, within these limits.
	minQuiet, maxQuiet = 5 * time.Minute, 2 * time.Hour
	// forgetTime lets a daily job reach minTries.
	forgetTime = 25 * time.Hour

	maxTriers = 1024
	maxNamed  = 5
)

// EndedToken is an ErrToken for a token that has the form of a real one.
type EndedToken struct {
	Hash    string
	Name    string    // of its sender, or ""; only the token itself says so unless it was removed
	Removed time.Time // zero if the cluster has no record of the token
	// HasSuccessor is set if a sender of that name has a valid token.
	HasSuccessor bool
}

func (*EndedToken) Error() string { return ErrToken.Error() }
func (*EndedToken) Unwrap() error { return ErrToken }

func (t *EndedToken) isUnknown() bool { return t.Removed.IsZero() }

type trierKey struct {
	hash    string
	address netip.Addr
}

// trier is an address that has tried an ended token.
type trier struct {
	token        EndedToken
	address      netip.Addr
	tries        int
	first, last  time.Time
	longestPause time.Duration

	isReported   bool
	hasSucceeded bool // the address has used a valid token of this sender
	isShared     bool // it has tried again after that, so several shippers have this address
}

// triers follows the tries with ended tokens. It is safe for concurrent use.
type triers struct {
	health *status.Board

	mu  sync.Mutex
	all map[trierKey]*trier
}

// noteTry counts a request with an ended token.
func (ts *triers) noteTry(token *EndedToken, from netip.Addr) {
	now := time.Now()
	ts.mu.Lock()
	defer ts.mu.Unlock()
	key := trierKey{token.Hash, from}
	t := ts.all[key]
	if t == nil {
		ts.makeRoom()
		t = &trier{address: from, first: now, last: now}
		ts.all[key] = t
	}
	hasChanged := t.token != *token
	t.token = *token
	t.tries++
	t.longestPause = max(t.longestPause, now.Sub(t.last))
	t.last = now
	t.isShared = t.hasSucceeded
	keepsTrying := t.tries >= minTries && now.Sub(t.first) >= minTrying
	if keepsTrying && (hasChanged || !t.isReported) {
		t.isReported = true
		ts.report()
	}
}

// makeRoom forgets a trier if there are too many. It prefers one that may be a stranger's guess, and
// chooses at random, so that guesses can't always displace the same sender.
func (ts *triers) makeRoom() {
	if len(ts.all) < maxTriers {
		return
	}
	var least trierKey
	for key, t := range ts.all {
		if other := ts.all[least]; other == nil || t.weight() < other.weight() {
			least = key
		}
	}
	delete(ts.all, least)
}

func (t *trier) weight() int {
	switch {
	case !t.token.isUnknown():
		return 2
	case t.isReported:
		return 1
	}
	return 0
}

// noteSuccess ends the reports about an address that has got a valid token.
func (ts *triers) noteSuccess(sender string, from netip.Addr) {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	hasChanged := false
	for _, t := range ts.all {
		isSame := t.address == from && (t.token.Name == sender || t.token.Name == "")
		if isSame && !t.isShared {
			hasChanged = hasChanged || t.isReported
			t.hasSucceeded = true
			t.isReported = false
		}
	}
	if hasChanged {
		ts.report()
	}
}

// expire ends the reports about the addresses that have stopped trying.
func (ts *triers) expire() {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	for key, t := range ts.all {
		quiet := time.Since(t.last)
		if quiet > min(max(2*t.longestPause, minQuiet), maxQuiet) {
			t.isReported = false
		}
		if quiet > forgetTime {
			delete(ts.all, key)
		}
	}
	ts.report()
}

// report raises or clears both conditions. They are separate, because anybody can make up an
// unknown token. The caller holds ts.mu.
func (ts *triers) report() {
	var removed, unknown []*trier
	for _, t := range ts.all {
		switch {
		case !t.isReported:
		case t.token.isUnknown():
			unknown = append(unknown, t)
		default:
			removed = append(removed, t)
		}
	}
	ts.raise(tokenRemoved, removed, "")
	ts.raise(tokenUnknown, unknown, " The token is newer than a backup that was restored, belongs to another cluster, or is mistyped.")
}

func (ts *triers) raise(condition status.Declaration, reported []*trier, cause string) {
	if len(reported) == 0 {
		ts.health.Clear(condition)
		return
	}
	slices.SortFunc(reported, func(a, b *trier) int {
		return cmp.Or(a.first.Compare(b.first), a.address.Compare(b.address), cmp.Compare(a.token.Hash, b.token.Hash))
	})
	var facts []string
	for _, t := range reported[:min(len(reported), maxNamed)] {
		facts = append(facts, t.describe())
	}
	if others := len(reported) - len(facts); others > 0 {
		facts = append(facts, fmt.Sprintf("So do %d more.", others))
	}
	ts.health.Raise(condition, strings.Join(facts, " ")+cause+" Shippers drop the refused logs.", reported[0].remedy())
}

func (t *trier) describe() string {
	who := "A sender"
	if t.token.Name != "" {
		who = "Sender " + t.token.Name
	}
	reason := "that this cluster doesn't know"
	if !t.token.isUnknown() {
		reason = "that was removed on " + t.token.Removed.UTC().Format(time.DateOnly)
	}
	return fmt.Sprintf("%s at %s keeps sending logs with a token %s.", who, t.address, reason)
}

func (t *trier) remedy() string {
	command := "testudo senders add " + cmp.Or(t.token.Name, "NAME")
	if t.token.HasSuccessor {
		command += " --renew"
	}
	return "If the shipper is yours, give it a valid token, and send the refused logs again; '" + command +
		"' on the master makes one. If it should no longer send, stop it, or block its address."
}
