package member

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"os"
	"strings"
	"time"

	"testudo/internal/cluster/transport/session"
	"testudo/internal/cluster/transport/wire"
	"testudo/internal/installation/config"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/identity"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/logging"
)

// Identities is the master's certificate authority and its register of nodes.
type Identities interface {
	// ServerTLS returns the settings for one new connection, or nil if the cluster has no
	// authority. They must demand a certificate and offer identity.WorkerProtocol and
	// identity.JoinProtocol.
	ServerTLS() *tls.Config
	// ServeJoin serves a connection of identity.JoinProtocol after its handshake. The caller
	// has set a deadline, and closes the connection.
	ServeJoin(ctx context.Context, conn *tls.Conn)
	// Admit decides whether a node may connect, and corrects peer.Role. peer is nil for a
	// node that uses the shared key. Admit is called more than once for a connection. The
	// node gets the error's text, which should have the form "cause; remedy".
	Admit(name string, peer *identity.Peer) error
}

// ErrKeyRefused is the refusal of a node with the shared key, if the master accepts only
// identities.
var ErrKeyRefused = plainRefusal(errors.New("the master accepts only nodes with an identity, not the shared key; " +
	"stop the refused node and run 'testudo join --again --token-file -' there, or set " + config.RefuseKeySetting + " to false in the master's " + layout.Settings))

// NoKeyRemedy says how a master without a shared key gets one.
const NoKeyRemedy = "put that node's <key> into a file, and run 'testudo ctl rotate key --key-file FILE' on the master"

// errServed means that a connection wasn't a worker's, and has been dealt with.
var errServed = errors.New("not a worker's connection")

// plainRefusal returns err with the error number of a plain text, which every release can show.
func plainRefusal(err error) error { return errcode.New(errcode.RemoteText, err.Error()) }

// SplitRefusal returns the two parts of a refusal that has the form "cause; remedy", safe to
// print. The remedy is a sentence. ok is false for all other errors.
func SplitRefusal(f *errcode.Error) (cause, remedy string, ok bool) {
	text, _ := f.Extra.(string)
	cause, remedy, _ = strings.Cut(text, "; ")
	if f.Code != errcode.RemoteText || remedy == "" {
		return "", "", false
	}
	return logging.Quote(cause), sentence(logging.Quote(remedy)), true
}

// greet reads the first bytes of a connection and, if they begin TLS, completes the handshake.
// It returns the session that must read the hello.
func (m *Master) greet(ctx context.Context, conn net.Conn) (*session.Session, error) {
	cfg := m.cfg.Session
	cfg.Opened = time.Now()
	_ = conn.SetDeadline(cfg.Opened.Add(helloTimeout(cfg))) // the session sets its own deadlines
	peeked := peek(conn)
	if !IsTLS(peeked.Head) {
		keys := m.keys()
		if len(keys) == 0 { // a session without a key would accept plaintext
			unknown, _ := wire.NewKey((rand.Text() + rand.Text())[:wire.KeySize])
			keys = append(keys, unknown)
		}
		cfg.Key, cfg.OtherKeys = keys[0], keys[1:]
		return session.New(peeked, cfg), nil
	}
	var settings *tls.Config
	if m.cfg.Identities != nil {
		settings = m.cfg.Identities.ServerTLS()
	}
	below := &batchConn{Conn: peeked}
	if settings == nil {
		// Without a certificate, package tls sends an alert that tells the worker the cause.
		_ = tls.Server(below, &tls.Config{MinVersion: tls.VersionTLS13}).HandshakeContext(ctx)
		return nil, errors.New("the peer uses an identity, but this master has no certificate authority")
	}
	secure := tls.Server(below, settings)
	switch err := secure.HandshakeContext(ctx); {
	case errors.Is(err, os.ErrDeadlineExceeded):
		return nil, session.ErrNoHello
	case alertOf(err) == alertBadCertificate:
		return nil, errors.New("the peer doesn't trust this master's certificate, so it probably belongs to another cluster")
	case err != nil:
		return nil, err
	}
	state := secure.ConnectionState()
	switch {
	case state.NegotiatedProtocol == identity.JoinProtocol:
		m.cfg.Identities.ServeJoin(ctx, secure)
		return nil, errServed
	case state.NegotiatedProtocol != identity.WorkerProtocol || len(state.PeerCertificates) == 0:
		return nil, errors.New("the peer speaks TLS, but isn't a worker")
	}
	cfg.Key, cfg.Identity = nil, new(identity.PeerOf(state.PeerCertificates[0]))
	return session.New(newTLSConn(secure, below), cfg), nil
}

func helloTimeout(cfg session.Config) time.Duration {
	return orDefault(cfg.Limits.HelloTimeout, session.DefaultLimits().HelloTimeout)
}

// keys returns the shared keys that the master can decrypt.
func (m *Master) keys() []*wire.Key {
	switch {
	case m.cfg.Keys != nil:
		return m.cfg.Keys()
	case m.cfg.Session.Key != nil:
		return []*wire.Key{m.cfg.Session.Key}
	}
	return nil
}

// authorise checks that the peer of s may use the name in its hello. It returns the peer's
// identity as the register has it, or nil if the peer uses the shared key.
func (m *Master) authorise(name string, s *session.Session) (*identity.Peer, error) {
	var peer *identity.Peer
	if p, ok := s.Identity(); ok {
		peer = &p
	}
	switch {
	case peer == nil && m.cfg.RefusesKey != nil && m.cfg.RefusesKey():
		return nil, ErrKeyRefused
	case peer != nil && s.Key() == nil && peer.Name != name:
		return nil, plainRefusal(fmt.Errorf("the node calls itself %.64q, but its certificate is for %.64q; set <node_name> in its %s to the certificate's name",
			name, peer.Name, config.ConfPath))
	case m.cfg.Identities != nil:
		if err := m.cfg.Identities.Admit(name, peer); err != nil {
			return nil, plainRefusal(err)
		}
	}
	return peer, nil
}

// Disconnect ends the session of the named worker, if it has one, and waits until the name is
// free or ctx ends. The worker connects again unless Identities.Admit refuses it by then.
func (m *Master) Disconnect(ctx context.Context, name, reason string) {
	for _, w := range m.members.all() {
		if w.name == name {
			w.session.Close(Dismissal(reason))
			m.members.removeWait(ctx, w)
		}
	}
}

// Dismissal is the cause with which the master ends a session on purpose. Its text is the
// reason, for operators.
type Dismissal string

func (d Dismissal) Error() string { return "the master ended it, because " + string(d) }
