package authority

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"strconv"
	"sync"
	"sync/atomic"

	"testudo/internal/cluster/transport/member"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/config"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/identity"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
)

// notStored means that this node can't store its own certificate
// (docs/reference/identities.md#certificates).
var notStored = status.Declaration{
	Name:     "identity-not-stored",
	Severity: status.Warning,
	Title:    "A new certificate can't be stored",
}

// WorkerConfig configures a Worker.
type WorkerConfig struct {
	Name string
	Own  *identity.Holder
	Bind string        // the address on which the node would listen as a voter
	Port int           // and its port
	Via  func() string // HOST:PORT of the current connection to the master
	// Differs returns the names of the settings in which this node differs from the master.
	Differs func(context.Context) ([]string, error)
	// Migrate prepares the home for an identity, calls save, and deletes an unneeded <key>.
	// Unless follow is set, the node must keep its own settings.
	Migrate func(role identity.Role, follow bool, save func() error) error

	Log    *slog.Logger
	Health *status.Board
}

// Worker is the worker's end of the exchange.
type Worker struct {
	cfg     WorkerConfig
	master  atomic.Pointer[session.Session]
	joining sync.Mutex
}

// NewWorker returns the worker's end of the exchange.
func NewWorker(cfg WorkerConfig) *Worker { return &Worker{cfg: cfg} }

// Offer implements member.Exchange.
func (w *Worker) Offer(s *session.Session, mux *session.Mux) func(context.Context) {
	mux.Offer(feature)
	mux.Handle(commandRenew, w.renew)
	mux.HandleLate(commandDiffer, w.compare)
	mux.HandleLate(commandInvite, w.accept)
	return func(ctx context.Context) {
		w.master.Store(s)
		defer w.master.CompareAndSwap(s, nil)
		if s.PeerHas(feature) {
			payload, _ := json.Marshal(w.describe()) // can't fail for these types
			if _, err := s.Request(ctx, commandSelf, payload); err != nil {
				s.Close(fmt.Errorf("describe this node to the master: %w", err)) // or the node would never be renewed
			}
		}
		<-ctx.Done()
	}
}

func (w *Worker) describe() description {
	described, host := description{Via: w.cfg.Via()}, w.cfg.Bind
	if ip, err := netip.ParseAddr(host); err == nil && ip.IsUnspecified() {
		host = ""
	}
	described.Address = net.JoinHostPort(host, strconv.Itoa(w.cfg.Port))
	if own, ok := w.cfg.Own.Identity(); ok {
		if address, err := config.MasterAddress(own.Address, w.cfg.Port); err == nil {
			described.Address = address
		}
	}
	return described
}

// renew stores the credentials that the master sends.
func (w *Worker) renew(_ context.Context, s *session.Session, payload []byte) (session.Reply, error) {
	var credentials identity.Credentials
	own, _ := w.cfg.Own.Identity()
	if _, verified := s.Identity(); !verified || json.Unmarshal(payload, &credentials) != nil {
		return session.Reply{}, session.PlainError("unexpected credentials")
	}
	own.Credentials = credentials
	before, _ := w.cfg.Own.Self()
	if err := w.cfg.Own.Save(own); err != nil {
		w.cfg.Health.Raise(notStored, fmt.Sprintf("The node can't store its newest certificate: %v.", err),
			"Let the node's account replace "+identity.Path+", and check the free space.")
		return session.Reply{}, session.PlainError(err.Error())
	}
	w.cfg.Health.Clear(notStored)
	if after, _ := w.cfg.Own.Self(); after.Role != before.Role { // both ends fix a session's permissions at its hello
		s.Go(func(ctx context.Context) { member.Reconnect(ctx, s) })
	}
	return session.OK("Thanks"), nil
}

// compare answers with the result of WorkerConfig.Differs.
func (w *Worker) compare(_ context.Context, s *session.Session, _ []byte, respond func(session.Reply, error)) {
	s.GoRespond(respond, func(ctx context.Context) (session.Reply, error) {
		names, err := w.cfg.Differs(ctx)
		if err != nil {
			err = session.PlainError(err.Error())
		}
		text, _ := json.Marshal(names) // can't fail for strings
		return session.OK(text), err
	})
}

// accept joins with the token of a migration. The reply is empty, or the reason for a failure.
func (w *Worker) accept(_ context.Context, s *session.Session, payload []byte, respond func(session.Reply, error)) {
	var m migration
	err := json.Unmarshal(payload, &m)
	s.GoRespond(respond, func(ctx context.Context) (session.Reply, error) {
		if err != nil || w.cfg.Own.Has() || !w.joining.TryLock() {
			return session.OK("it has an identity already, or is getting one"), nil
		}
		defer w.joining.Unlock()
		if err := w.migrate(ctx, m); err != nil && !w.cfg.Own.Has() {
			w.cfg.Log.Error("Can't get an identity; this node goes on with the shared key.", slog.Any("error", err))
			return session.OK(err.Error()), nil
		}
		return session.OK(""), nil
	})
}

func (w *Worker) migrate(ctx context.Context, m migration) error {
	token, err := identity.ParseToken(m.Token)
	if err != nil {
		return err
	}
	token.Addresses = []string{w.cfg.Via()}
	return identity.Join(ctx, token, identity.JoinRequest{Name: w.cfg.Name}, func(j identity.Joined) error {
		return w.cfg.Migrate(j.Self.Role, m.Follow, func() error { return w.cfg.Own.Save(j.Identity) })
	})
}

// MasterName returns the name in the master's certificate, or "" without a session over TLS.
func (w *Worker) MasterName() string {
	var master identity.Peer
	if s := w.master.Load(); s != nil {
		master, _ = s.Identity()
	}
	return master.Name
}

// Handle passes an operator's command on to the master, which runs it only for a standby with
// an identity.
func (w *Worker) Handle(ctx context.Context, payload []byte) ([]byte, error) {
	switch s := w.master.Load(); {
	case s == nil:
		return nil, errcode.New(errcode.NotConnected, nil)
	case !s.PeerHas(feature):
		return nil, errors.New("the master runs Wazuh, which has no identities; move it to Testudo, and run the command there")
	default:
		report, err := s.Request(ctx, Command.Name, payload)
		if remote, ok := errors.AsType[*session.RemoteError](err); ok {
			err = errors.New(logging.Quote(fmt.Sprint(remote.Numbered.Extra)))
		}
		return report, err
	}
}
