package identity

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
	"syscall"
	"time"

	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
)

const (
	maxRequest = 4 << 10
	maxReply   = 64 << 20

	// JoinTime bounds one connection of Join at both ends.
	JoinTime = time.Minute
	// Saved is the byte with which the node confirms that it has stored its identity.
	Saved = 1

	dialTime    = 6 * time.Second        // for TCP and TLS; a standby holds a connection for 3 s if there is no master
	dialStagger = 250 * time.Millisecond // head start of each address over the next
	joinTries   = 4                      // while the master changes
)

// JoinRequest is the node's message on a connection with JoinProtocol. The node's public key
// is in its TLS certificate, which it has signed itself.
type JoinRequest struct {
	Secret Secret `json:"secret"`
	Name   string `json:"name"`
	Via    string `json:"via"`             // the address that the node has dialled
	Again  bool   `json:"again,omitempty"` // the node has a home already, so the master may know its name
	// Holds is the key of the node's present identity. With it, a standing invitation gives the
	// node a new identity only if the master has revoked that one, or it has expired.
	Holds Fingerprint `json:"holds,omitempty"`
}

// ReadJoinRequest reads a request of at most 4 KiB.
func ReadJoinRequest(r io.Reader) (request JoinRequest, err error) {
	if json.NewDecoder(io.LimitReader(r, maxRequest)).Decode(&request) != nil || len(request.Secret) != secretSize {
		return JoinRequest{}, errors.New("the request to join is incomplete or malformed")
	}
	return request, nil
}

// JoinReply is the master's answer to a JoinRequest.
type JoinReply struct {
	Refusal   string `json:"refusal,omitempty"`
	Retry     bool   `json:"retry,omitempty"`      // the master is changing
	NotNeeded bool   `json:"not_needed,omitempty"` // see ErrNotNeeded
	Credentials
	Master   string `json:"master,omitempty"`   // the master's name
	Settings []byte `json:"settings,omitempty"` // the cluster's settings; none for a witness
}

// Joined is the outcome of Join.
type Joined struct {
	Identity Identity // without Address, which the caller may set
	Self     Peer
	Via      string // HOST:PORT of the node that answered
	Master   string // the master's name
	Settings []byte // the cluster's settings; may be empty
}

// ErrNotNeeded is the error of Join for a node that keeps the identity in JoinRequest.Holds.
var ErrNotNeeded = errors.New("the node needs no new identity")

// errRetry marks a failure that a change of the master can cause.
var errRetry = errors.New("the cluster may have no master at the moment")

const checkPort = "check that it runs and that its port is open, or make a token with 'testudo ctl invite --address HOST' on the master"

// errPortClosed marks a refused connection. A master closes its port for a moment when the first
// standby begins the election.
var errPortClosed = errors.New(checkPort)

// errUnreachable begins the error of a join that has reached no master.
var errUnreachable = errors.New("can't reach the master")

// IsTemporary reports whether an error of Join means that no master has answered.
func IsTemporary(err error) bool { return errors.Is(err, errUnreachable) || errors.Is(err, errRetry) }

// Join asks the token's cluster for an identity, and passes it to save. The caller sets only
// q.Name, q.Again and q.Holds. The private key never leaves this process. If save fails, or the process
// ends first, the same token and name can join again. Errors name their cause and the remedy.
func Join(ctx context.Context, t Token, q JoinRequest, save func(Joined) error) error {
	own := New()
	own.Cluster, own.Masters = t.Cluster, t.Addresses
	key, template := ed25519.NewKeyFromSeed(own.Seed), nodeTemplate(q.Name, t.Role, noExpiry)
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return fmt.Errorf("make the node's key: %w", err)
	}
	settings := TLS(tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}, JoinProtocol)
	settings.ServerName, settings.VerifyConnection = t.ServerName, Trust{Authority: t.Authority}.checkConnection
	for try := 1; ; try++ {
		err = joinOnce(ctx, t, q, own, settings, save)
		if !errors.Is(err, errRetry) && !errors.Is(err, errPortClosed) || try == joinTries || !lifecycle.Sleep(ctx, time.Duration(try)*500*time.Millisecond) {
			return err
		}
	}
}

func joinOnce(ctx context.Context, t Token, q JoinRequest, own Identity, settings *tls.Config, save func(Joined) error) error {
	conn, via, err := dialFirst(ctx, t.Addresses, settings)
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close() }()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	_ = conn.SetDeadline(time.Now().Add(JoinTime))
	var reply JoinReply
	q.Secret, q.Via = t.Secret, via
	if err = json.NewEncoder(conn).Encode(q); err == nil { //nolint:gosec // the verified master must get the secret
		err = json.NewDecoder(io.LimitReader(conn, maxReply)).Decode(&reply)
	}
	switch {
	case err != nil:
		return fmt.Errorf("the master at %s didn't answer (%w); %w; repeat the command", via, cmp.Or(ctx.Err(), err), errRetry)
	case reply.NotNeeded:
		return ErrNotNeeded
	case reply.Retry:
		return fmt.Errorf("%w; repeat the command", errRetry)
	case reply.Refusal != "":
		return errors.New("the master refused: " + logging.Quote(reply.Refusal))
	}
	own.Credentials = reply.Credentials
	valid, err := own.parse()
	if err != nil {
		return fmt.Errorf("the master's answer is invalid: %w", err)
	}
	if valid.self.Ephemeral && t.ServerName == "" {
		own.Token = t.Reveal()
	}
	if err := save(Joined{Identity: own, Self: valid.self, Via: via, Master: reply.Master, Settings: reply.Settings}); err != nil {
		return err
	}
	// Wait until the master has stored the confirmation. Ignore errors: the node's first session
	// confirms the join too.
	_, _ = conn.Write([]byte{Saved})
	_, _ = io.Copy(io.Discard, conn)
	return nil
}

// dialFirst returns the first connection that reaches the cluster's master.
func dialFirst(ctx context.Context, addresses []string, settings *tls.Config) (first net.Conn, via string, _ error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var (
		dials sync.WaitGroup
		won   sync.Once
	)
	failures := make([]error, len(addresses))
	for i, address := range addresses {
		failed := make(chan struct{})
		dials.Go(func() {
			conn, err := (&tls.Dialer{NetDialer: &net.Dialer{Timeout: dialTime}, Config: settings}).DialContext(ctx, "tcp", address)
			if err != nil {
				failures[i] = err
				close(failed)
				return
			}
			won.Do(func() { first, via, conn = conn, address, nil })
			cancel()
			if conn != nil {
				_ = conn.Close()
			}
		})
		select {
		case <-failed:
		case <-ctx.Done():
		case <-time.After(dialStagger):
		}
	}
	dials.Wait()
	if first != nil {
		return first, via, nil
	}
	return nil, "", unreachable(addresses, failures, settings.ServerName != "")
}

// unreachable explains why no address has led to the master.
func unreachable(addresses []string, failures []error, standing bool) error {
	causes, closed := make([]string, len(addresses)), false
	for i, err := range failures {
		if network, ok := errors.AsType[*net.OpError](err); ok && network.Err != nil {
			err = network.Err
		}
		switch {
		case errors.Is(err, ErrForeign) && standing:
			err = errors.New("the master doesn't have this node's secret; give all nodes the same --secrets, and restart the master")
		case errors.Is(err, ErrForeign):
			err = errors.New("this is another cluster than the token's: its certificate authority differs")
		case errors.Is(err, io.EOF), errors.Is(err, syscall.ECONNRESET):
			err, closed = errors.New("the node closed the connection"), true
		}
		causes[i] = addresses[i] + ": " + err.Error()
	}
	err := fmt.Errorf("%w (%s)", errUnreachable, strings.Join(causes, "; "))
	if standing {
		return err
	}
	if closed {
		return fmt.Errorf("%w; %w, or it isn't the token's cluster; see 'testudo ctl masters' there", err, errRetry)
	}
	if errors.Is(errors.Join(failures...), syscall.ECONNREFUSED) {
		return fmt.Errorf("%w; %w", err, errPortClosed)
	}
	return fmt.Errorf("%w; %s", err, checkPort)
}
