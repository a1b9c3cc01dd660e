package auth

import (
	"context"
	"crypto/hmac"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"testudo/internal/api/access/audit"
	"testudo/internal/api/access/userdb"
	"testudo/internal/installation/config"
	"testudo/internal/platform/lazyregexp"
	"testudo/internal/platform/logging"
)

// This file holds the master's part of single sign-on; the package comment has its steps.

const (
	ticketTime   = 15 * time.Minute // how long a person may take at the provider
	maxTickets   = 1 << 14          // used tickets that the master remembers
	maxCodeBytes = 16 << 10
)

// flow holds the values that tie the steps of one sign-on together.
type flow struct{ state, nonce, verifier string }

// flowOf derives the values from a ticket and the signing key. So every later master knows them,
// and no worker knows the verifier. The state also serves as the ticket's signature.
func (m *master) flowOf(ticket string) (flow, error) {
	key, err := m.keys.current()
	if err != nil {
		return flow{}, err
	}
	state, stateErr := key.derive("testudo sso state " + ticket)
	nonce, nonceErr := key.derive("testudo sso nonce " + ticket)
	verifier, verifierErr := key.derive("testudo sso verifier " + ticket)
	return flow{state, nonce, verifier}, errors.Join(stateErr, nonceErr, verifierErr)
}

func newTicket() string { return fmt.Sprintf("%d-%s", time.Now().Add(ticketTime).Unix(), rand.Text()) }

// useTicket reports whether a genuine ticket is unexpired, and is used for the first time.
func (m *master) useTicket(ticket string) bool {
	second, _, _ := strings.Cut(ticket, "-")
	expires, err := strconv.ParseInt(second, 10, 64)
	if err != nil || time.Now().Unix() >= expires {
		return false
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	_, isUsed := m.tickets.get(digestOf(ticket))
	m.tickets.put(digestOf(ticket), struct{}{})
	return !isUsed
}

func (m *master) signOnPage() string {
	if settings := m.sso(); settings.IsUsed() {
		return settings.PageURL
	}
	return ""
}

// signOn takes one step of a sign-on. A refusal is part of the answer, not an error.
func (m *master) signOn(ctx context.Context, args signOnArgs) (a signOnAnswer, err error) {
	switch settings := m.sso(); {
	case args.Return != nil:
		a, err = m.finish(ctx, settings, *args.Return)
	case settings.IsUsed():
		a.Departure, err = m.begin(ctx, settings, args.AskAgain)
	default:
		err = errNoSignOn
	}
	refusal, ok := errors.AsType[*Refusal](err)
	if !ok {
		return a, err
	}
	if refusal.cause != "" {
		m.log.Warn("A login by single sign-on has failed.",
			slog.String("user", a.User), slog.String("cause", logging.Shorten(refusal.cause, maxProviderText)))
	}
	a.Refusal = refusal
	return a, nil
}

func (m *master) begin(ctx context.Context, settings config.SSO, askAgain bool) (Departure, error) {
	ticket := newTicket()
	skipsGroups := m.skipsGroups(settings)
	if skipsGroups {
		ticket += withoutGroupsMark
	}
	f, err := m.flowOf(ticket)
	if err != nil {
		return Departure{}, err
	}
	ctx, cancel := context.WithTimeout(ctx, providerTime)
	defer cancel()
	p, err := m.discovery.get(ctx, settings)
	if err != nil {
		return Departure{}, err
	}
	if skipsGroups {
		p = p.withoutGroups()
	}
	return Departure{URL: p.loginURL(f, askAgain), Ticket: ticket}, nil
}

func (m *master) finish(ctx context.Context, settings config.SSO, back Return) (signOnAnswer, error) {
	f, err := m.flowOf(back.Ticket)
	switch {
	case err != nil:
		return signOnAnswer{}, err
	case !hmac.Equal([]byte(back.State), []byte(f.state)), !m.useTicket(back.Ticket):
		return signOnAnswer{}, errStale
	case !settings.IsUsed():
		return signOnAnswer{}, errNoSignOn
	case m.learnRefusedGroups(ctx, settings, back):
		return signOnAnswer{}, errRepeat
	case back.Error != "", back.Code == "", len(back.Code) > maxCodeBytes:
		return signOnAnswer{}, denied(back)
	}
	asking, cancel := context.WithTimeout(ctx, providerTime)
	defer cancel()
	p, err := m.discovery.get(asking, settings)
	if err != nil {
		return signOnAnswer{}, err
	}
	who, err := p.redeem(asking, f, back.Code)
	if err != nil {
		return signOnAnswer{}, err
	}
	m.noteMissingGroups(&who, back.Ticket)
	return m.admit(ctx, who)
}

var errorCode = lazyregexp.New(`^[a-z_]{1,64}$`)

// denied returns the refusal for a browser that has come back without a code.
func denied(back Return) *Refusal {
	r := &Refusal{
		Reason: ReasonDenied,
		Text:   "The provider didn’t let you in.",
		cause:  "the browser came back without a code: " + back.Error + " " + back.Description,
	}
	if errorCode.MatchString(back.Error) {
		r.Text += " Its answer is “" + back.Error + "”."
	}
	if back.Error == invalidScope {
		r.Text += " An administrator must give this application the scopes at the provider, or name those that it has in sso.scopes."
	}
	return r
}

// admit returns a token for a person who has a role, and adds the person at the first login. If
// the roles have changed since the last login, the earlier sessions end.
func (m *master) admit(ctx context.Context, p person) (signOnAnswer, error) {
	db, err := m.users.Read(ctx)
	if err != nil {
		return signOnAnswer{}, err
	}
	before := db
	roles, refusal := p.roles(before)
	if !slices.Equal(roles, before.LastRoles(p.account)) {
		db, err = m.users.Update(ctx, func(tx *userdb.Tx) error {
			before = tx.Before
			roles, refusal = p.roles(before) // a rule may have changed meanwhile
			return tx.SavePerson(p.account, p.name, roles)
		})
		if err != nil {
			return signOnAnswer{}, err
		}
	}

	a := signOnAnswer{User: db.NameFor(p.account, p.name)}
	if refusal != nil {
		return a, refusal
	}
	a.IsNew = before.Person(p.account) == nil
	a.grantKind = audit.Access
	last := before.LastRoles(p.account)
	for _, id := range roles {
		role := db.Roles[id]
		a.Roles = append(a.Roles, role.Name)
		if slices.Contains(last, id) {
			continue
		}
		a.gained = append(a.gained, role.Name)
		if ManagesUsers(db, role) {
			a.grantKind = audit.Administrator
		}
	}

	c := newClaims(a.User, roles, nil, settingsOf(db), time.Now().Unix())
	c.RunAs = true
	c.SignedOn = c.NotBefore
	c.Session = rand.Text()
	a.Token, err = m.issue(ctx, db, db.User(a.User), c)
	return a, err
}

// ManagesUsers reports whether a role lets its holders give out permissions.
func ManagesUsers(db *userdb.Snapshot, role *userdb.Role) bool {
	return slices.ContainsFunc(role.Policies, func(id int) bool {
		return audit.DefinitionManagesUsers(db.Policies[id].JSON)
	})
}

// sessionLeft returns how long a person's session may still last. It is 0 if the settings no
// longer name the person's provider.
func (m *master) sessionLeft(u *userdb.User, c claims) time.Duration {
	settings := m.sso()
	if !u.IsFrom(settings.Issuer) {
		return 0
	}
	return time.Until(time.Unix(c.SignedOn, 0).Add(settings.SessionTime))
}

// renewSignOn returns a person's valid token with new times, or ErrToken. The other claims stay, so
// a revocation or the session's end applies to both tokens.
func (m *master) renewSignOn(ctx context.Context, token string, client netip.Addr) (string, error) {
	key, err := m.keys.current()
	if err != nil {
		return "", err
	}
	if _, err := m.checkToken(ctx, token, client); err != nil {
		return "", err
	}
	old, isLogin := parseToken(token)
	if !isLogin || old.SignedOn == 0 {
		return "", ErrToken
	}
	c := old.claims
	c.NotBefore = max(time.Now().Unix(), old.NotBefore)
	c.Expires += c.NotBefore - old.NotBefore
	return key.sign(c)
}
