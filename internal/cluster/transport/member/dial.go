package member

import (
	"context"
	"crypto/tls"
	"errors"
	"log/slog"
	"net"
	"os"
	"time"

	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/config"
	"testudo/internal/installation/identity"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/wakeup"
)

// The texts of the TLS alerts that a master sends. Package tls exports no type for an alert
// from the peer.
const (
	alertBadCertificate = "tls: bad certificate"
	alertNoCertificate  = "tls: unrecognized name" //nolint:misspell // the text of package tls
	alertNoProtocol     = "tls: no application protocol"
)

// alertOf returns the text of the peer's TLS alert in err, or "".
func alertOf(err error) string {
	if op, ok := errors.AsType[*net.OpError](err); ok && op.Op == "remote error" {
		return op.Err.Error()
	}
	return ""
}

var (
	errNoCredentials = errors.New("this node has neither an identity nor a shared key")
	errReconnect     = errors.New("the node's credentials have changed")
)

// open begins a session on conn: with TLS if the node has an identity, and otherwise with the
// shared key. A node with an identity never falls back to the key, or a false master could
// make it do so.
func (w *Worker) open(ctx context.Context, conn net.Conn) (*session.Session, error) {
	cfg := w.cfg.Session
	settings := w.cfg.Identity.TLS(identity.WorkerProtocol)
	if settings == nil {
		if w.cfg.Key != nil {
			cfg.Key = w.cfg.Key()
		}
		if cfg.Key == nil {
			return nil, errNoCredentials
		}
		return session.New(conn, cfg), nil
	}
	below := &batchConn{Conn: conn}
	secure := tls.Client(below, settings)
	_ = conn.SetDeadline(time.Now().Add(helloTimeout(cfg)))
	if err := secure.HandshakeContext(ctx); err != nil {
		return nil, err
	}
	_ = conn.SetDeadline(time.Time{})
	cfg.Key, cfg.Identity = nil, new(identity.PeerOf(secure.ConnectionState().PeerCertificates[0]))
	return session.New(newTLSConn(secure, below), cfg), nil
}

// awaitIdentity ends a session with the shared key once the node has an identity.
func (w *Worker) awaitIdentity(ctx context.Context, s *session.Session) {
	for s.Key() != nil && ctx.Err() == nil {
		changed := w.cfg.Identity.Changed()
		if w.cfg.Identity.Has() {
			Reconnect(ctx, s)
			return
		}
		wakeup.Wait(ctx, changed)
	}
}

// reconnectDelay lets the worker answer the request that has brought its new credentials.
const reconnectDelay = 200 * time.Millisecond

// Reconnect ends a worker's session after a moment, and makes the worker connect again without
// a pause, with its new key or identity. Call it from a task of the session.
func Reconnect(ctx context.Context, s *session.Session) {
	if lifecycle.Sleep(ctx, reconnectDelay) {
		s.Close(errReconnect)
	}
}

// failHandshake logs and records why a connection ended before the master answered the hello.
// Except for errNoCredentials, the connection used TLS. took is its lifetime.
func (w *Worker) failHandshake(err error, took time.Duration) {
	const checkNode = "check that <node> in " + config.ConfPath + " names this cluster's master"
	text, remedy := "the TLS handshake fails: "+connectionText(err), "see the master's log"
	switch alert := alertOf(err); {
	case errors.Is(err, errNoCredentials):
		text, remedy = err.Error(), "give it an identity with 'testudo join --again --token-file -', or set the master's <key> in "+config.ConfPath+" and restart it"
	case errors.Is(err, identity.ErrForeign):
		text, remedy = "the master's certificate is from another cluster's authority", checkNode+"; to join that cluster, "+identity.ComeBack
	case errors.Is(err, identity.ErrNotVoter):
		text, remedy = "the node at this address isn't permitted to be the master", checkNode
		if w.cfg.Finder != nil {
			w.cfg.Finder.Reject(w.Route())
		}
	case alert == alertBadCertificate:
		text, remedy = "the master doesn't accept this node's certificate", identity.ComeBack
	case alert == alertNoCertificate:
		text, remedy = "the master has no certificate authority, so it can't verify this node's identity", checkNode+"; if the master was set up anew, "+identity.ComeBack
	case alert == alertNoProtocol:
		text, remedy = outdatedMasterText, outdatedMasterRemedy+", or "+checkNode
	case errors.Is(err, os.ErrDeadlineExceeded):
		text, remedy = "the master doesn't answer TLS: it is overloaded, or it is a Wazuh node, which doesn't know identities", checkNode
	case isClosed(err) && took >= heldTime:
		text, remedy = "it waits and closes the connection without a reply, probably because no master is elected", "'testudo ctl masters' on a master-eligible node shows their state"
	case isClosed(err) && w.Route().Term != 0:
		text = "the master closes the connection without a reply: it is changing, or its limit of connections is reached"
	case isClosed(err):
		text = "the master closes the connection without answering TLS: it runs Wazuh or a Testudo before 0.3, which don't know identities, " +
			"or its limit of connections is reached"
		remedy = "see the master's log, and " + checkNode
	}
	w.fail(text, sentence(remedy), nil)
	level := slog.LevelError
	if isClosed(err) && (w.Route().Term != 0 || took >= heldTime) { // normal during an election
		level = slog.LevelWarn
	}
	w.trouble.Fail(w.cfg.Log, level, "Could not connect to master: "+text+".", slog.String("hint", remedy))
}
