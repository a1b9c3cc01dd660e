package masterport

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"sync"

	"testudo/internal/installation/identity"
	"testudo/internal/platform/logging"
)

// Listen returns a listener for the connections that other masters open with Dial and the
// same protocol. It closes an earlier listener for that protocol.
func (p *Port) Listen(protocol string) net.Listener {
	l := newListener(p.cfg.Listener.Addr())
	p.mu.Lock()
	defer p.mu.Unlock()
	if old := p.protocols[protocol]; old != nil {
		old.shut()
	}
	p.protocols[protocol] = l
	if p.stopped {
		l.shut()
	}
	return l
}

// Dial connects to the master-eligible node or witness at address, and verifies that it
// may vote; with the masters' key, the error otherwise wraps ErrWrongKey. If that node doesn't listen for
// the protocol, it closes the connection. ctx bounds only the dial and the handshake.
func (p *Port) Dial(ctx context.Context, address, protocol string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, handshakeTime)
	defer cancel()
	raw, err := p.cfg.Dial(ctx, address)
	if err != nil {
		return nil, err
	}
	secure := p.newSecureConn(raw)
	conn := tls.Client(raw, p.credentials.settings([]string{protocol}, false))
	if err := conn.HandshakeContext(ctx); err != nil {
		_ = raw.Close()
		if isRefusal(err) || ctx.Err() != nil {
			return nil, fmt.Errorf("connect to %s: %w", address, err)
		}
		return nil, fmt.Errorf("connect to %s, which may not be a master-eligible node: %w", address, err)
	}
	secure.Conn = conn
	return secure, nil
}

// PeerName returns the name in the certificate of the node to which Dial has connected.
func (*Port) PeerName(conn net.Conn) string {
	secure, ok := conn.(*secureConn)
	if !ok {
		return ""
	}
	return secure.ConnectionState().PeerCertificates[0].Subject.CommonName
}

// serveMaster authenticates another master, and passes its connection to the listener of
// its protocol.
func (p *Port) serveMaster(v *visitor, raw net.Conn) {
	conn, protocol, err := p.handshake(v.ctx, raw)
	if err != nil {
		p.refuseHandshake(v, err)
		return
	}
	if protocol == relayProtocol {
		p.serveRelayed(v, conn)
		return
	}
	p.strangers.remove(v)
	if !p.masters.TryAcquire(1) {
		p.refuse(v, "masters", slog.LevelWarn, "Connection refused: other masters have too many connections to this node")
		return
	}
	conn.release = sync.OnceFunc(func() { p.masters.Release(1) })
	p.mu.Lock()
	l := p.protocols[protocol]
	p.mu.Unlock()
	ctx, cancel := context.WithTimeout(v.ctx, holdTime)
	defer cancel()
	if l == nil || !l.deliver(ctx, v, conn) {
		conn.release()
		p.refuse(v, "protocol", slog.LevelDebug, "Closed a connection of another master: this node doesn't serve its protocol",
			slog.String("protocol", logging.Cut(protocol)))
	}
}

// handshake runs the server's end of TLS. It agrees to any protocol, so that an
// unauthenticated peer doesn't learn which ones this node serves.
func (p *Port) handshake(ctx context.Context, raw net.Conn) (_ *secureConn, protocol string, _ error) {
	ctx, cancel := context.WithTimeout(ctx, handshakeTime)
	defer cancel()
	secure := p.newSecureConn(raw)
	conn := tls.Server(raw, &tls.Config{
		MinVersion: tls.VersionTLS13,
		GetConfigForClient: func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
			return p.credentials.settings(hello.SupportedProtos, hello.ServerName != hasIdentity), nil
		},
	})
	if err := conn.HandshakeContext(ctx); err != nil {
		return nil, "", err
	}
	secure.Conn = conn
	return secure, conn.ConnectionState().NegotiatedProtocol, nil
}

func (p *Port) refuseHandshake(v *visitor, err error) {
	// The client verifies certificates first, so a wrong key usually shows up here as a TLS
	// alert from the client ("remote error").
	alert, isNetwork := errors.AsType[*net.OpError](err)
	switch {
	case v.ctx.Err() != nil:
	case p.cfg.Identity.Has() && (isRefusal(err) || isNetwork && alert.Op == "remote error"):
		p.refuse(v, "key", slog.LevelWarn, "Refused a node that connects as a master: one of the two doesn't accept the other's certificate",
			slog.String("error", logging.Cut(err.Error())), slog.String("hint", "'testudo ctl identities' on the master lists the nodes that may vote"))
	case errors.Is(err, ErrWrongKey), isNetwork && alert.Op == "remote error":
		p.refuse(v, "key", slog.LevelWarn, "Refused a node that connects as a master: "+ErrWrongKey.Error(),
			slog.String("hint", "if it belongs to this cluster, copy etc/masters.key to it and restart it"))
	default:
		p.refuse(v, "handshake", slog.LevelDebug, "A TLS handshake on the cluster port failed", slog.String("error", logging.Cut(err.Error())))
	}
}

func isRefusal(err error) bool {
	return errors.Is(err, ErrWrongKey) || errors.Is(err, identity.ErrForeign) || errors.Is(err, identity.ErrNotVoter)
}

// secureConn is an authenticated connection between two masters.
type secureConn struct {
	*tls.Conn
	raw     net.Conn // the underlying connection
	release func()   // if set, frees the connection's place in the quota

	credentials *credentials
	changed     <-chan struct{} // closed when the peer must be verified again; only Read uses it
}

// newSecureConn must be called before the handshake, so that no change of trust is missed.
func (p *Port) newSecureConn(raw net.Conn) *secureConn {
	return &secureConn{raw: raw, credentials: p.credentials, changed: p.cfg.Identity.Changed()}
}

// Read implements net.Conn. It fails once the peer has been revoked.
func (c *secureConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	select {
	case <-c.changed:
		next := c.credentials.own.Changed()
		if err := c.credentials.verify(c.ConnectionState().PeerCertificates); err != nil {
			return 0, err
		}
		c.changed = next
	default:
	}
	return n, err
}

// Close implements net.Conn. It sends no TLS alert, because that blocks for seconds if the
// peer has stopped reading. All protocols between masters notice a truncated message.
func (c *secureConn) Close() error {
	if c.release != nil {
		c.release()
	}
	return c.raw.Close()
}
