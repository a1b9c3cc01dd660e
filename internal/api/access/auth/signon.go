package auth

import (
	"context"
	"net/netip"
	"strings"
	"sync"
	"sync/atomic"

	"golang.org/x/time/rate"

	"testudo/internal/api/access/audit"
	"testudo/internal/api/call/dapi"
	"testudo/internal/installation/errcode"
)

// This file holds every node's part of single sign-on: it limits the callers, and passes their
// steps to the master.

// featureSignOn means that the master has the functions for single sign-on.
const featureSignOn = "sso"

// Departure is the beginning of a sign-on.
type Departure struct {
	URL    string `json:"url"`    // the browser goes there
	Ticket string `json:"ticket"` // a secret that the browser keeps for its Return
}

// Return holds the values that a browser brings back from the provider.
type Return struct {
	Ticket      string `json:"ticket"`
	State       string `json:"state"`
	Code        string `json:"code"`
	Error       string `json:"error,omitempty"`
	Description string `json:"error_description,omitempty"`
}

// Arguments and answers of the master's functions (docs/internals/extensions.md#single-sign-on).
type (
	signOnArgs struct {
		Client   netip.Addr `json:"client"`
		AskAgain bool       `json:"ask_again,omitempty"`
		Return   *Return    `json:"return,omitempty"` // nil for the first step
	}
	signOnAnswer struct {
		Departure Departure `json:"departure,omitzero"`
		Token     string    `json:"token,omitempty"`
		User      string    `json:"user,omitempty"` // also with a refusal, if the provider has confirmed the person
		IsNew     bool      `json:"new,omitempty"`
		Roles     []string  `json:"roles,omitempty"`
		Refusal   *Refusal  `json:"refusal,omitempty"`

		// Only the master has these.
		gained    []string   // the roles that the last login lacked
		grantKind audit.Kind // the kind of their record
	}
	pageAnswer struct {
		URL string `json:"page_url,omitempty"`
	}
)

// Limits on the steps of sign-ons. They are separate from the limits for passwords, so that neither
// kind of login can block the other.
const (
	stepsPerSecond = 1
	stepsPerBurst  = 100
	workerFactor   = 10 // a restricted worker may pass on this many times as much as one address
	maxSenders     = 1 << 14
)

// signOns holds a node's state of single sign-on.
type signOns struct {
	gate      *gate
	masterHas atomic.Bool            // the latest master has offered featureSignOn
	pageURL   atomic.Pointer[string] // the master's latest answer

	mu    sync.Mutex
	rates table[dapi.Via, *rate.Limiter] // a key without a node is a client of this node
}

func newSignOns() *signOns {
	s := &signOns{gate: newGate(), rates: newTable[dapi.Via, *rate.Limiter](maxSenders)}
	s.pageURL.Store(new(""))
	return s
}

// allow counts one step, and reports whether the sender is within its rate.
func (s *signOns) allow(sender dapi.Via) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	limiter, ok := s.rates.get(sender)
	if !ok {
		factor := 1
		if sender.Node != "" {
			factor = workerFactor
		}
		limiter = rate.NewLimiter(rate.Limit(factor*stepsPerSecond), factor*stepsPerBurst)
		s.rates.put(sender, limiter)
	}
	return limiter.Allow()
}

// SignOnPage returns the master's sso.page_url, or "" without single sign-on. If the master
// doesn't answer, it returns the latest answer.
func (s *Service) SignOnPage(ctx context.Context) string {
	if m := s.master(); m != nil {
		return m.signOnPage()
	}
	if !s.signOns.masterHas.Load() {
		return ""
	}
	if a, err := call[pageAnswer](ctx, s.cfg.Calls, moduleOwn, "get_sign_on", noArgs{}); err == nil {
		s.signOns.pageURL.Store(&a.URL)
	}
	return *s.signOns.pageURL.Load()
}

// BeginSignOn begins a sign-on, which any node can finish. With askAgain, the provider asks for
// the person's credentials even if it has a session. The error is a *Refusal, or an *errcode.Error
// such as 6000 for an address that sends too much.
func (s *Service) BeginSignOn(ctx context.Context, askAgain bool, from netip.Addr) (Departure, error) {
	a, err := s.stepWithinLimits(ctx, dapi.Via{Address: ClientOf(from)}, signOnArgs{Client: from, AskAgain: askAgain})
	return a.Departure, a.failure(err)
}

// FinishSignOn returns the token of a person who has come back from the provider, and audits the
// attempt. It fails like BeginSignOn.
func (s *Service) FinishSignOn(ctx context.Context, back Return, from netip.Addr) (string, error) {
	ctx = context.WithoutCancel(ctx) // hanging up mustn't avoid the record
	a, err := s.stepWithinLimits(ctx, dapi.Via{Address: ClientOf(from)}, signOnArgs{Client: from, Return: &back})
	if !a.mustRepeat() {
		s.cfg.Metrics.Inc(signOnsTotal, resultOf(a.failure(err)))
	}
	if entry, ok := a.entry(from, err); ok {
		s.cfg.Audit.Record(entry)
	}
	return a.Token, a.failure(err)
}

// stepWithinLimits has the master take one step of a sign-on, when it is the sender's turn.
func (s *Service) stepWithinLimits(ctx context.Context, sender dapi.Via, args signOnArgs) (signOnAnswer, error) {
	if !s.signOns.allow(sender) {
		return signOnAnswer{}, errcode.New(errcode.LoginsBlocked, nil)
	}
	ctx, cancel := withAnswerTime(ctx)
	defer cancel()
	leave, err := s.signOns.gate.enter(ctx, sender.Address)
	if err != nil {
		return signOnAnswer{}, err
	}
	defer leave()
	if m := s.master(); m != nil {
		return s.stepOnMaster(ctx, m, sender, args)
	}
	if _, err := s.currentAuthority(); err != nil {
		return signOnAnswer{}, err
	}
	if !s.signOns.masterHas.Load() {
		return signOnAnswer{Refusal: errNoSignOn}, nil
	}
	return call[signOnAnswer](ctx, s.cfg.Calls, moduleOwn, "sign_on", args)
}

// stepOnMaster takes one step of a sign-on, and records the roles that the person gains.
func (s *Service) stepOnMaster(ctx context.Context, m *master, via dapi.Via, args signOnArgs) (signOnAnswer, error) {
	a, err := m.signOn(ctx, args)
	if len(a.gained) > 0 {
		title := "Add roles by single sign-on"
		if a.IsNew {
			title = "Add user by single sign-on"
		}
		var pairs audit.Pairs
		pairs.Add("user", a.User)
		pairs.Add("role", a.gained...)
		s.cfg.Audit.Record(audit.Entry{
			Address: args.Client,
			Via:     via.Node,
			Action:  "single sign-on",
			Object:  pairs.String(),
			Change:  a.grantKind.Titled(title),
			Outcome: audit.Success,
		})
	}
	return a, err
}

// failure returns the answer's refusal, or else the public form of err.
func (a signOnAnswer) failure(err error) error {
	if a.Refusal != nil {
		return a.Refusal
	}
	return publicError(err)
}

// mustRepeat reports whether the sign-on goes on with a new first step, and so has no outcome yet.
func (a signOnAnswer) mustRepeat() bool { return a.Refusal != nil && a.Refusal.Repeat }

// entry returns the audit entry of a Return, or false if it has no outcome.
func (a signOnAnswer) entry(from netip.Addr, err error) (audit.Entry, bool) {
	if a.mustRepeat() {
		return audit.Entry{}, false
	}
	entry, ok := loginEntry(a.User, from, publicError(err))
	entry.Object = "method=sso"
	entry.IsSignOn = true
	if a.IsNew {
		entry.Object += " new_user=true"
	}
	if a.Refusal != nil {
		entry.Status = a.Refusal.Status()
		entry.Object += " reason=" + string(a.Refusal.Reason)
		if a.Refusal.Reason == ReasonNoRole || a.Refusal.Reason == ReasonStale {
			entry.Kind = audit.Access // nobody has guessed at credentials
		}
	} else if err == nil {
		entry.Object += " roles=" + strings.Join(a.Roles, ",")
	}
	return entry, ok
}

// renewSignOn is Renew for a person's token.
func (s *Service) renewSignOn(ctx context.Context, token string, client netip.Addr) (string, error) {
	ctx, cancel := withAnswerTime(ctx)
	defer cancel()
	if m := s.master(); m != nil {
		return m.renewSignOn(ctx, token, client)
	}
	a, err := call[newTokenAnswer](ctx, s.cfg.Calls, moduleOwn, "renew_sign_on", tokenArgs{token, client})
	if err == nil && a.Token == "" {
		err = ErrToken
	}
	return a.Token, err
}

// serveSignOn takes both steps. As one function they get at most half of the master's slots, so a
// slow provider can't delay the checks of tokens and passwords.
func (s *Service) serveSignOn(ctx context.Context, m *master, c *dapi.Call, args signOnArgs) (signOnAnswer, error) {
	if c.Via.Node == "" {
		return s.stepOnMaster(ctx, m, c.Via, args)
	}
	a, err := s.stepWithinLimits(ctx, c.Via, args)
	if entry, ok := a.entry(args.Client, err); ok && args.Return != nil {
		s.AuditRelayed(c.Via, entry)
	}
	return a, err
}

func serveSignOnPage(_ context.Context, m *master, _ *dapi.Call, _ noArgs) (pageAnswer, error) {
	return pageAnswer{m.signOnPage()}, nil
}

func serveRenewal(ctx context.Context, m *master, _ *dapi.Call, args tokenArgs) (newTokenAnswer, error) {
	token, err := m.renewSignOn(ctx, args.Token, args.Client)
	return newTokenAnswer{token}, ignore(ErrToken, err)
}
