package masterport

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math"
	"net"
	"sync"
	"time"
)

// relayProtocol is the ALPN name of a connection that carries one worker's connection.
const relayProtocol = "testudo-relay/1"

// relayAccepted is the byte that the master sends to accept a relayed connection.
const relayAccepted = 1

// relay connects a worker to the master of r, and copies in both directions until either
// end closes or r is replaced. If it returns an error, it has read nothing from the worker.
// ctx bounds only the time until the master takes the connection.
func (p *Port) relay(ctx context.Context, r *route, v *visitor, worker net.Conn) error {
	if !p.relayed.TryAcquire(1) {
		p.relayShare.Refused(v.host)
		return fmt.Errorf("it relays %d connections already", p.relayShare.Limit()/2)
	}
	defer p.relayed.Release(1)
	master, err := p.dialRelay(ctx, r.address, worker.RemoteAddr().String())
	if err != nil {
		return err
	}
	p.strangers.remove(v) // from here on, the master's admission limits apply
	p.cfg.Metrics.Adjust(relayedNow, 1)
	defer p.cfg.Metrics.Adjust(relayedNow, -1)

	ctx, cancel := r.bind(v.ctx)
	defer cancel()
	var copies sync.WaitGroup
	defer copies.Wait()
	for _, ends := range [][2]net.Conn{{master, worker}, {worker, master}} {
		copies.Go(func() {
			_, _ = io.Copy(ends[0], ends[1]) // worker and master log the errors themselves
			cancel()
		})
	}
	<-ctx.Done()
	_, _ = master.Close(), worker.Close()
	return nil
}

// dialRelay opens a relayed connection for the worker at origin, and waits until the master
// accepts it.
func (p *Port) dialRelay(ctx context.Context, address, origin string) (net.Conn, error) {
	conn, err := p.Dial(ctx, address, relayProtocol)
	if err != nil {
		return nil, err
	}
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	origin = origin[:min(len(origin), math.MaxUint8)]
	var answer [1]byte
	if _, err = conn.Write(append([]byte{byte(len(origin))}, origin...)); err == nil {
		_, err = io.ReadFull(conn, answer[:])
	}
	if !stop() || err != nil || answer[0] != relayAccepted {
		_ = conn.Close()
		return nil, fmt.Errorf("%s doesn't accept workers", address)
	}
	return conn, nil
}

// serveRelayed passes a relayed connection to this node's master, or waits for this node to
// become the master. It never relays a second time, so that connections can't go in circles.
func (p *Port) serveRelayed(v *visitor, conn net.Conn) {
	_ = conn.SetDeadline(time.Now().Add(handshakeTime))
	origin, err := readOrigin(conn)
	if err != nil {
		p.refuse(v, "handshake", slog.LevelDebug, "A relay didn't name its worker", slog.Any("error", err))
		return
	}
	ctx, cancel := context.WithTimeout(v.ctx, holdTime)
	defer cancel()
	r := p.route()
	for ; r.local == nil; r = p.route() {
		select {
		case <-r.ctx.Done():
		case <-ctx.Done():
			return // the relaying node logs the failure
		}
	}
	if _, err := conn.Write([]byte{relayAccepted}); err == nil {
		_ = conn.SetDeadline(time.Time{})
		r.local.deliver(ctx, v, relayedConn{conn, origin})
	}
}

// readOrigin reads the worker's address: a length byte and HOST:PORT.
func readOrigin(r io.Reader) (origin, error) {
	var length [1]byte
	if _, err := io.ReadFull(r, length[:]); err != nil {
		return "", err
	}
	text := make([]byte, length[0])
	if _, err := io.ReadFull(r, text); err != nil {
		return "", err
	}
	if _, _, err := net.SplitHostPort(string(text)); err != nil {
		return "", errors.New("the address isn't HOST:PORT")
	}
	return origin(text), nil
}

// origin is the address from which a relayed worker connects.
type origin string

// Network implements net.Addr.
func (origin) Network() string { return "tcp" }

// String implements net.Addr.
func (o origin) String() string { return string(o) }

// relayedConn is the master's end of a relayed connection.
type relayedConn struct {
	net.Conn
	origin origin
}

// RemoteAddr implements net.Conn. It returns the worker's address.
func (c relayedConn) RemoteAddr() net.Addr { return c.origin }
