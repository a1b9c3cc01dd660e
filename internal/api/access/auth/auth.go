package auth

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"net/netip"
	"sync/atomic"
	"time"

	"testudo/internal/api/access/audit"
	"testudo/internal/api/access/password"
	"testudo/internal/api/access/userdb"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/rbac"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/config"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/admit"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
)

// Errors for a caller who isn't authenticated. Every other error of a Service is a
// *errcode.Error, or the *Refusal of a sign-on.
var (
	ErrCredentials = errors.New("invalid credentials")
	ErrToken       = errors.New("invalid token")
)

// Identity is an authenticated caller. The zero value has no permissions.
type Identity struct {
	User        string // unique; it begins with "sso:" after single sign-on, and with "token:" for an API token
	Address     netip.Addr
	RunAs       bool   // the token comes from a run_as login or from single sign-on
	ContextHash string // digest of the authorization context of a run_as login
	Roles       []int  // shared between callers: read only
	Permissions rbac.Permissions
	Expires     time.Time // when the token expires, by this node's clock
	Stale       bool      // returned by LastKnown, without confirmation from the master

	// Receipt is a secret from CheckPassword that proves the login to NewToken and Renew.
	// It is empty in an identity from a token.
	Receipt string
	// Session is a random id that the caller of NewToken may set, so that EndSession ends only this
	// login and its renewals.
	Session string
	// Token is the secret that proves an identity from CheckToken; see [dapi.WithToken].
	Token string
}

// Config holds the settings and dependencies of a Service.
type Config struct {
	Home confine.Dir

	Users  *userdb.Store    // set on the master, nil on a worker; see also Service.SetUsers
	Hasher *password.Hasher // used only on the master
	Calls  dapi.Caller      // used by a worker to call the master
	// NeedsPageSecret reports whether the web UI can't rely on a shared key; see Service.PageSecret. It may be nil.
	NeedsPageSecret func() bool
	// SSO returns the settings of single sign-on that are in force. It may be nil.
	SSO func() config.SSO

	MaxAttempts int           // access.max_login_attempts of api.yaml
	BlockTime   time.Duration // access.block_time of api.yaml; 0 turns the login limits off

	Audit   *audit.Log       // optional
	Log     *slog.Logger     // optional
	Metrics *status.Registry // optional
	Health  *status.Board    // optional
}

// authority checks passwords and tokens. It is either the master itself or a client that
// asks the master.
type authority interface {
	// checkPassword returns a receipt for newToken, or ErrCredentials.
	checkPassword(ctx context.Context, user, password string, client netip.Addr) (receipt string, err error)
	// newToken returns a new token. If the password has changed since the receipt was
	// issued, it returns either ErrCredentials or a token that is already revoked.
	newToken(ctx context.Context, args newTokenArgs) (string, error)
	// checkToken returns the verdict about a valid token, or ErrToken.
	checkToken(ctx context.Context, token string, client netip.Addr) (verdict, error)
}

// role holds the state of a Service that depends on whether the node is master or worker.
// SetUsers replaces it.
type role struct {
	master  *master // nil on a worker
	changes uint64  // sum of the final database versions of earlier roles, so that version never decreases
}

// version returns a number that grows with each change of this node's users.
func (r *role) version() uint64 {
	if r.master == nil {
		return r.changes
	}
	return r.changes + r.master.users.Version()
}

// Service authenticates the callers of one node's API. It is safe for concurrent use.
type Service struct {
	cfg    Config
	keys   *keyFiles
	role   atomic.Pointer[role]
	remote atomic.Pointer[authority] // nil unless this node has a session with a master

	masterHasAPITokens atomic.Bool // the latest master has offered featureAPITokens
	masterHasSessions  atomic.Bool // likewise for featureSessions

	limits    *loginLimits
	logins    *gate
	strangers *gate // limits the checks of tokens that have no cached verdict
	verdicts  *verdicts
	relayed   *relayed
	signOns   *signOns
	logouts   pendingLogouts
}

// New returns the Service of a node. Register it as one of the node's member.Exchanges, and
// add its Functions to the node's table.
func New(cfg Config) *Service {
	cfg.Log = logging.Limited(cmp.Or(cfg.Log, slog.New(slog.DiscardHandler)))
	if cfg.SSO == nil {
		cfg.SSO = func() config.SSO { return config.SSO{} }
	}
	s := &Service{
		cfg:       cfg,
		keys:      &keyFiles{home: cfg.Home, log: cfg.Log, health: cfg.Health},
		limits:    newLoginLimits(cfg.MaxAttempts, cfg.BlockTime),
		logins:    newGate(),
		strangers: newGate(),
		verdicts:  newVerdicts(),
		relayed:   newRelayed(),
		signOns:   newSignOns(),
		logouts:   pendingLogouts{tokens: map[string]netip.Addr{}},
	}
	s.role.Store(&role{})
	s.SetUsers(cfg.Users, cfg.Hasher)
	return s
}

// SetUsers switches the Service to the master's role with the given users, or to the
// worker's role if users is nil. Call it before the new role has sessions, and not
// concurrently with itself. Every token is checked again; the counts of failed logins stay.
func (s *Service) SetUsers(users *userdb.Store, hasher *password.Hasher) {
	next := &role{changes: s.role.Load().version()}
	if users != nil {
		next.master = newMaster(users, hasher, s.keys, s.cfg.SSO, s.cfg.Log)
	}
	s.role.Store(next)
	s.verdicts.expire()
	s.cfg.Health.Clear(keyCondition) // the new role may not need the key, or has another one
}

// master returns nil on a worker.
func (s *Service) master() *master { return s.role.Load().master }

// Offer implements member.Exchange. A master announces that it can check tokens. A worker
// uses that announcement to choose the authority for the session: a Testudo master or a
// Wazuh master.
func (s *Service) Offer(peer *session.Session, mux *session.Mux) func(context.Context) {
	if s.master() != nil {
		mux.Offer(session.FeatureTokens)
		mux.Offer(featureSignOn)
		mux.Offer(featureAPITokens)
		mux.Offer(featureSessions)
		return nil
	}
	return func(ctx context.Context) {
		var a authority = testudoMaster{s.cfg.Calls}
		if !peer.PeerHas(session.FeatureTokens) {
			a = wazuhMaster{s.cfg.Calls, s.keys}
		} else if peer.PeerHas(session.FeatureGuarded) {
			a = guardedMaster{testudoMaster{s.cfg.Calls}}
		}
		s.signOns.masterHas.Store(peer.PeerHas(featureSignOn))
		s.masterHasAPITokens.Store(peer.PeerHas(featureAPITokens))
		s.masterHasSessions.Store(peer.PeerHas(featureSessions))
		s.remote.Store(&a)
		s.verdicts.expire() // recheck all tokens, because the master may have changed
		<-ctx.Done()
		s.remote.CompareAndSwap(&a, nil)
	}
}

// currentAuthority returns the local master or, on a worker, the client that asks the
// master. It fails with error 3023 if the worker isn't connected.
func (s *Service) currentAuthority() (authority, error) {
	if m := s.master(); m != nil {
		return m, nil
	}
	if a := s.remote.Load(); a != nil {
		return *a, nil
	}
	return nil, errcode.New(errcode.NotConnected, nil)
}

// answerTime bounds each wait for the authority.
const answerTime = 10 * time.Second

func withAnswerTime(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeoutCause(ctx, answerTime, errcode.New(errcode.APITimeout, nil))
}

// publicError converts err into one of the errors that a Service returns.
func publicError(err error) error {
	var f *errcode.Error
	switch {
	case err == nil, errors.Is(err, ErrCredentials), errors.Is(err, ErrToken):
		return err
	case errors.As(err, &f):
		return f
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, context.Canceled):
		return errcode.Wrap(errcode.APITimeout, nil, err)
	}
	return errcode.Wrap(errcode.Unspecified, nil, err)
}

// The maximum numbers of running and of waiting callers in a gate.
const (
	gateSlots   = 6
	gateWaiting = 4096
)

// gate limits the concurrent calls to the authority, and serves the callers' addresses in
// turn. One address gets at most half of the slots. The second half of the queue is
// reserved for addresses with few callers, so that a few addresses can't fill it.
type gate struct {
	open  admit.Quota[netip.Addr]
	slots *admit.Slots[netip.Addr]
}

func newGate() *gate {
	return &gate{slots: admit.NewSlots[netip.Addr](admit.SlotsConfig{Total: gateSlots, PerClient: gateSlots / 2})}
}

// enter waits for the client's turn. It fails with error 3090 or the context's cause.
func (g *gate) enter(ctx context.Context, client netip.Addr) (leave func(), err error) {
	uncount, err := g.open.Take(client, 0, func(own, total admit.Usage) error {
		if total.Requests >= gateWaiting || total.Requests >= gateWaiting/2 && own.Requests >= gateSlots {
			return errcode.New(errcode.Busy, "too many callers are waiting to be authenticated")
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	release, err := g.slots.Acquire(ctx, client, "")
	if err != nil {
		uncount()
		return nil, err
	}
	return func() { release(); uncount() }, nil
}
