package auth

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/netip"
	"time"

	"testudo/internal/api/access/audit"
	"testudo/internal/api/access/userdb"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/logging"
)

// maxCredentialBytes exceeds the length of any valid user name or password.
const maxCredentialBytes = 4096

// CheckPassword verifies a user's password. It returns an identity without permissions, to
// pass to NewToken, or ErrCredentials. It fails with error 6000 if the address or the user
// is blocked. It counts failures, and audits the attempt.
func (s *Service) CheckPassword(ctx context.Context, user, password string, from netip.Addr) (Identity, error) {
	who, err := s.identify(ctx, user, password, from)
	if entry, ok := loginEntry(user, from, err); ok {
		s.cfg.Audit.Record(entry)
	}
	return who, err
}

// CheckRunAs is like CheckPassword, for a run_as login. That can fail despite the right password, so
// after a nil error the caller must audit the outcome.
func (s *Service) CheckRunAs(ctx context.Context, user, password string, from netip.Addr) (Identity, error) {
	who, err := s.identify(ctx, user, password, from)
	if entry, ok := loginEntry(user, from, err); ok && err != nil {
		entry.Object = audit.RunAs
		s.cfg.Audit.Record(entry)
	}
	return who, err
}

func (s *Service) identify(ctx context.Context, user, password string, from netip.Addr) (Identity, error) {
	receipt, err := s.checkWithinLimits(ctx, s.limits, ClientOf(from), user, password, from)
	s.cfg.Metrics.Inc(loginsTotal, resultOf(publicError(err)))
	if err != nil {
		return Identity{}, publicError(err)
	}
	return Identity{User: user, Address: from, Receipt: receipt}, nil
}

// checkWithinLimits verifies a password if the login limits allow another attempt, and
// records the outcome for those limits. The attempts of one sender wait in one queue.
func (s *Service) checkWithinLimits(ctx context.Context, limits *loginLimits, sender netip.Addr, user, password string, from netip.Addr) (string, error) {
	client := ClientOf(from)
	ctx, cancel := withAnswerTime(ctx)
	defer cancel()
	leave, err := s.logins.enter(ctx, sender)
	if err != nil {
		return "", err
	}
	defer leave()
	who := login{digestOf(user), client}
	try, err := limits.begin(ctx, who)
	if err != nil {
		return "", err
	}

	// Count a guess as failed even if the client hangs up or the master times out.
	// Otherwise an attacker could guess without limit by abandoning slow attempts, because
	// a cached correct password is answered faster than a wrong one.
	receipt, err := s.askAboutPassword(context.WithoutCancel(ctx), user, password, from)
	failed := errors.Is(err, ErrCredentials) || errcode.Has(err, errcode.APITimeout)
	addressBlocked, userBlocked := limits.finish(try, failed)
	if addressBlocked {
		s.logBlocked(client)
	}
	if userBlocked {
		s.cfg.Log.Warn("Too many failed logins for one API user; it can log in only from addresses that it has used before, until access.block_time has passed.",
			"user", logging.Cut(s.cfg.Audit.ClaimedName(user)))
	}
	if err == nil {
		limits.trust(who)
	}
	return receipt, err
}

func (s *Service) logBlocked(client netip.Addr) {
	s.cfg.Log.Warn("IP blocked due to exceeded number of logins attempts: " + client.String())
}

func (s *Service) askAboutPassword(ctx context.Context, user, password string, client netip.Addr) (string, error) {
	if len(user) > maxCredentialBytes || len(password) > maxCredentialBytes {
		// Replace oversized credentials instead of rejecting them early. Every failed login must
		// cost a password hash, or an attacker could cheaply evict failure counters (see maxCounters).
		user, password = "", ""
	}
	a, err := s.currentAuthority()
	if err != nil {
		return "", err
	}
	ctx, cancel := withAnswerTime(ctx)
	defer cancel()
	return a.checkPassword(ctx, user, password, client)
}

// loginEntry returns the audit entry of an attempt, or false if the authority gave no answer.
func loginEntry(user string, from netip.Addr, err error) (audit.Entry, bool) {
	entry := audit.Entry{User: user, Address: from, Action: audit.Login}
	switch {
	case err == nil:
		entry.Status = http.StatusOK
	case errors.Is(err, ErrCredentials):
		entry.Status = http.StatusUnauthorized
	case errcode.Has(err, errcode.LoginsBlocked):
		entry.Status, entry.Code = http.StatusForbidden, int(errcode.LoginsBlocked)
	case errcode.Has(err, errcode.NoRunAs):
		entry.Status, entry.Code = http.StatusForbidden, int(errcode.NoRunAs)
	}
	return entry, entry.Status != 0
}

// NewToken returns a token for an identity from CheckPassword. authContext is the JSON
// object of a run_as login, or nil. It fails with error 6004 if the user may not log in
// with that context. It fails with ErrCredentials if the user is gone or has a new
// password, or if the identity isn't from CheckPassword.
func (s *Service) NewToken(ctx context.Context, who Identity, authContext json.RawMessage) (string, error) {
	if who.Receipt == "" {
		return "", ErrCredentials
	}
	if err := checkContext(authContext); err != nil {
		return "", err
	}
	return s.askForToken(ctx, who, authContext)
}

func (s *Service) askForToken(ctx context.Context, who Identity, authContext json.RawMessage) (string, error) {
	a, err := s.currentAuthority()
	if err != nil {
		return "", err
	}
	ctx, cancel := withAnswerTime(ctx)
	defer cancel()
	args := newTokenArgs{User: who.User, Receipt: who.Receipt, Context: authContext}
	if _, isMaster := a.(*master); isMaster || s.masterHasSessions.Load() {
		args.Session = who.Session
	}
	token, err := a.newToken(ctx, args)
	return token, publicError(err)
}

// Renew returns a new token in exchange for a valid one, or ErrToken. It needs the receipt
// of the user's login, so that a stolen token can't outlive its expiry. A 4.7.5 master
// can't check receipts. A token from a run_as login can't be renewed. A token from single
// sign-on needs no receipt, because its session has a fixed end.
func (s *Service) Renew(ctx context.Context, token, receipt string, from netip.Addr) (string, error) {
	who, err := s.CheckToken(ctx, token, from)
	switch {
	case err != nil:
		return "", err
	case userdb.IsPerson(who.User):
		renewed, err := s.renewSignOn(ctx, token, ClientOf(from))
		return renewed, publicError(err)
	case who.RunAs:
		return "", ErrToken
	}
	a, _ := s.currentAuthority() // if there is no master, askForToken fails below
	if _, isWazuh := a.(wazuhMaster); !isWazuh {
		who.Receipt = receipt
	}
	who.Session = sessionOf(token)
	renewed, err := s.askForToken(dapi.WithToken(ctx, token), who, nil)
	if errors.Is(err, ErrCredentials) {
		return "", ErrToken
	} else if err != nil {
		return "", err
	}
	// A revocation between the first verdict and the signing wouldn't affect the new token,
	// so check the old token again.
	if _, _, err := s.askAboutToken(ctx, token, time.Now(), ClientOf(from)); err != nil {
		return "", publicError(err)
	}
	return renewed, nil
}

// checkContext returns an error unless an authorization context is nil, or a JSON object
// that is safe to send to any node.
func checkContext(authContext json.RawMessage) error {
	if authContext == nil {
		return nil
	}
	_, err := rbac.ParseContext(authContext)
	if err == nil && result.HasTypeMarker(authContext) {
		return errcode.New(errcode.BodyNotJSON, "a field has a name that the cluster protocol reserves")
	}
	return err
}

// Blocked reports whether an address has used up its login attempts.
func (s *Service) Blocked(from netip.Addr) bool { return s.limits.isBlocked(ClientOf(from)) }
