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

// This file reports the senders that keep trying with an ended token, which is a removed or an
// unknown token.
//
// A guess is sent once, so it raises nothing. A stranger who repeats one well-formed token raises only tokenUnknown.
// A stranger with maxNamed addresses can take all named places, and one who keeps repeating maxRefusedClients tokens
// can keep a new unknown sender out.

// tokenRemoved means that a sender keeps trying with a token that was removed; shippers drop the
// refused logs (docs/reference/inputs.md#ended-tokens).
var tokenRemoved = status.Declaration{
	Name:     "sender-token-removed",
	Severity: status.Warning,
	Title:    "A sender's logs are refused, because its token was removed",
}

// tokenUnknown means that a sender keeps trying with a token of which the cluster has no record, as
// after a restore; shippers drop the refused logs (docs/reference/inputs.md#ended-tokens).
var tokenUnknown = status.Declaration{
	Name:     "sender-token-unknown",
	Severity: status.Warning,
	Title:    "A sender's logs are refused, because its token is unknown",
}

const (
	// A sender keeps trying once it has sent the same token minTries times, over at least minTrying.
	minTries  = 3
	minTrying = 3 * time.Second
	// A sender has stopped once it has been quiet for twice its longest pause, within these limits.
	minQuiet, maxQuiet = 5 * time.Minute, 2 * time.Hour
	// forgetTime is how long a quiet client is remembered. It lets a daily job reach minTries.
	forgetTime = 25 * time.Hour

	maxRefusedClients = 1024
	maxNamed          = 5 // how many clients a condition describes
)

// EndedToken is an ErrToken for a token that has the form of a real one.
type EndedToken struct {
	Hash string
	// Name is the sender's name, or "". For an unknown token it comes from the token, and may be forged.
	Name    string
	Removed time.Time // zero if the cluster has no record of the token
	// HasSuccessor is set if a sender of that name has a valid token.
	HasSuccessor bool
}

func (*EndedToken) Error() string { return ErrToken.Error() }
func (*EndedToken) Unwrap() error { return ErrToken }

func (t *EndedToken) isUnknown() bool { return t.Removed.IsZero() }

type clientKey struct {
	hash    string
	address netip.Addr
}

// refusedClient is an address that has sent an ended token.
type refusedClient struct {
	token        EndedToken
	address      netip.Addr
	tries        int
	first, last  time.Time
	longestPause time.Duration

	isReported   bool
	hasSucceeded bool // the address has used a valid token of this sender
	isShared     bool // it has sent the ended token again since, so several shippers share the address
}

// refusedClients tracks the requests with ended tokens. It is safe for concurrent use.
type refusedClients struct {
	health *status.Board

	mu        sync.Mutex
	all       map[clientKey]*refusedClient
	byAddress map[netip.Addr][]*refusedClient // the same clients, so that a valid request scans only its own
}

func newRefusedClients(health *status.Board) refusedClients {
	return refusedClients{
		health:    health,
		all:       map[clientKey]*refusedClient{},
		byAddress: map[netip.Addr][]*refusedClient{},
	}
}

// noteTry counts a request with an ended token.
func (cs *refusedClients) noteTry(token *EndedToken, from netip.Addr) {
	now := time.Now()
	cs.mu.Lock()
	defer cs.mu.Unlock()
	key := clientKey{token.Hash, from}
	c := cs.all[key]
	if c == nil {
		cs.makeRoom()
		c = &refusedClient{address: from, first: now, last: now}
		cs.all[key] = c
		cs.byAddress[from] = append(cs.byAddress[from], c)
	}
	hasChanged := c.token != *token
	c.token = *token
	c.tries++
	c.longestPause = max(c.longestPause, now.Sub(c.last))
	c.last = now
	c.isShared = c.hasSucceeded
	keepsTrying := c.tries >= minTries && now.Sub(c.first) >= minTrying
	if keepsTrying && (hasChanged || !c.isReported) {
		c.isReported = true
		cs.report()
	}
}

// makeRoom evicts a client of the lowest weight if there are too many. It chooses among them at random,
// so that a stranger's guesses can't always displace the same sender.
func (cs *refusedClients) makeRoom() {
	if len(cs.all) < maxRefusedClients {
		return
	}
	var least clientKey
	for key, c := range cs.all {
		if other := cs.all[least]; other == nil || c.weight() < other.weight() {
			least = key
		}
	}
	cs.forget(least)
}

// forget removes a client. The caller holds cs.mu.
func (cs *refusedClients) forget(key clientKey) {
	gone := cs.all[key]
	delete(cs.all, key)
	rest := slices.DeleteFunc(cs.byAddress[key.address], func(c *refusedClient) bool { return c == gone })
	if len(rest) == 0 {
		delete(cs.byAddress, key.address)
		return
	}
	cs.byAddress[key.address] = rest
}

// weight is lower for a client that is more likely to be a stranger.
func (c *refusedClient) weight() int {
	switch {
	case !c.token.isUnknown():
		return 2
	case c.isReported:
		return 1
	}
	return 0
}

// noteSuccess ends the reports about an address that has sent a valid token.
func (cs *refusedClients) noteSuccess(sender string, from netip.Addr) {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	hasChanged := false
	for _, c := range cs.byAddress[from] {
		isSame := c.token.Name == sender || c.token.Name == ""
		if isSame && !c.isShared {
			hasChanged = hasChanged || c.isReported
			c.hasSucceeded = true
			c.isReported = false
		}
	}
	if hasChanged {
		cs.report()
	}
}

// expire ends the reports about the addresses that have stopped trying.
func (cs *refusedClients) expire() {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	for key, c := range cs.all {
		quiet := time.Since(c.last)
		if quiet > min(max(2*c.longestPause, minQuiet), maxQuiet) {
			c.isReported = false
		}
		if quiet > forgetTime {
			cs.forget(key)
		}
	}
	cs.report()
}

// report raises or clears both conditions. They are separate, because anybody can make up an
// unknown token. The caller holds cs.mu.
func (cs *refusedClients) report() {
	var removed, unknown []*refusedClient
	for _, c := range cs.all {
		switch {
		case !c.isReported:
		case c.token.isUnknown():
			unknown = append(unknown, c)
		default:
			removed = append(removed, c)
		}
	}
	cs.raise(tokenRemoved, removed, "")
	cs.raise(tokenUnknown, unknown,
		" The token is newer than a backup that was restored, belongs to another cluster, or is mistyped.")
}

func (cs *refusedClients) raise(condition status.Declaration, reported []*refusedClient, cause string) {
	if len(reported) == 0 {
		cs.health.Clear(condition)
		return
	}
	sortByTurn(reported)
	var facts []string
	for _, c := range reported[:min(len(reported), maxNamed)] {
		facts = append(facts, c.describe())
	}
	if others := len(reported) - len(facts); others > 0 {
		facts = append(facts, fmt.Sprintf("So do %d more.", others))
	}
	cs.health.Raise(condition, strings.Join(facts, " ")+cause+" Shippers drop the refused logs.", remedyFor(reported))
}

// sortByTurn puts the oldest client of each address first, then the second oldest, and so on. So one
// address can't take all named places.
func sortByTurn(clients []*refusedClient) {
	slices.SortFunc(clients, func(a, b *refusedClient) int {
		return cmp.Or(a.first.Compare(b.first), a.address.Compare(b.address), cmp.Compare(a.token.Hash, b.token.Hash))
	})
	taken := map[netip.Addr]int{}
	turns := map[*refusedClient]int{}
	for _, c := range clients {
		turns[c] = taken[c.address]
		taken[c.address]++
	}
	slices.SortStableFunc(clients, func(a, b *refusedClient) int { return cmp.Compare(turns[a], turns[b]) })
}

func (c *refusedClient) describe() string {
	who := "A sender"
	if c.token.Name != "" {
		who = "Sender " + c.token.Name
	}
	reason := "that this cluster doesn't know"
	if !c.token.isUnknown() {
		reason = "that was removed on " + c.token.Removed.UTC().Format(time.DateOnly)
	}
	return fmt.Sprintf("%s at %s keeps sending logs with a token %s.", who, c.address, reason)
}

// remedyFor returns the remedy for the first client. It names no sender if unknown tokens have several
// names, because a stranger may have chosen the first.
func remedyFor(reported []*refusedClient) string {
	token := reported[0].token
	hasOtherName := func(c *refusedClient) bool { return c.token.Name != token.Name }
	if token.isUnknown() && slices.ContainsFunc(reported, hasOtherName) {
		token = EndedToken{}
	}
	command := "testudo senders add " + cmp.Or(token.Name, "NAME")
	if token.HasSuccessor {
		command += " --renew"
	}
	return "If the shipper is yours, give it a valid token, and send the refused logs again; '" + command +
		"' on the master makes one. If it should no longer send, stop it, or block its address."
}
