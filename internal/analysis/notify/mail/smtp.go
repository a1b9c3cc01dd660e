package mail

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/smtp"
	"net/textproto"

	"testudo/internal/analysis/notify/forward"
	"testudo/internal/installation/config"
	"testudo/internal/platform/logging"
)

const (
	defaultHelo   = "notify.ossec.net"
	maxReplyBytes = 1 << 20 // limit for the total size of the server's replies on one connection
)

var errTLS = errors.New("STARTTLS failed")

// sendSMTP delivers a message to one address. It uses STARTTLS if the server offers it. If
// STARTTLS fails, it tries again without encryption.
func sendSMTP(ctx context.Context, c *config.Mail, to, message string) error {
	ctx, cancel := context.WithTimeout(ctx, sendTime)
	defer cancel()
	t := transaction{settings: c, to: to, message: message, encrypt: true}
	err := t.run(ctx)
	if errors.Is(err, errTLS) {
		t.encrypt = false
		err = t.run(ctx)
	}
	reply, isReply := errors.AsType[*textproto.Error](err)
	switch {
	case err == nil, isReply && t.isSent && !c.StrictChecking:
		return nil
	case ctx.Err() != nil:
		err = fmt.Errorf("%s didn't answer in time", c.Server)
	default:
		err = errors.New(logging.Quote(err.Error())) // sanitise the server's text, which may be long and have several lines
	}
	if isReply && t.isSent && reply.Code >= 500 {
		return forward.Rejected(err)
	}
	// A refused sender or recipient would fail for all alerts alike, so the alerts are kept
	// until the operator has repaired the settings.
	return forward.Unavailable(err, 0)
}

// transaction sends one message over one connection.
type transaction struct {
	settings    *config.Mail
	to, message string
	encrypt     bool
	isSent      bool // the server has received the whole message
}

func (t *transaction) run(ctx context.Context) error {
	host, port, err := net.SplitHostPort(t.settings.Server)
	if err != nil {
		host, port = t.settings.Server, "25"
	}
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", net.JoinHostPort(host, port))
	if err != nil {
		return err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	client, err := smtp.NewClient(limitedConn{conn, io.LimitReader(conn, maxReplyBytes)}, host)
	if err != nil {
		return fmt.Errorf("(1762): Banner not received from server: %w", err)
	}
	if err := client.Hello(cmp.Or(t.settings.Helo, defaultHelo)); err != nil {
		return fmt.Errorf("(1763): Hello not accepted by server: %w", err)
	}
	if offered, _ := client.Extension("STARTTLS"); offered && t.encrypt {
		// Don't verify the certificate. Relays often have self-signed ones, and unverified
		// TLS is still better than falling back to plain text.
		if err := client.StartTLS(&tls.Config{ServerName: host, InsecureSkipVerify: true}); err != nil { //nolint:gosec // see above
			return errTLS
		}
	}
	return t.send(client)
}

func (t *transaction) send(client *smtp.Client) error {
	if err := client.Mail(t.settings.From); err != nil {
		return fmt.Errorf("(1764): Mail from not accepted by server: %w", err)
	}
	if err := client.Rcpt(t.to); err != nil {
		return fmt.Errorf("(1765): RCPT TO not accepted by server - '%s': %w", t.to, err)
	}
	data, err := client.Data()
	if err == nil {
		_, err = io.WriteString(data, t.message)
	}
	if err != nil {
		return fmt.Errorf("(1766): DATA not accepted by server: %w", err)
	}
	t.isSent = true
	if err := data.Close(); err != nil {
		return fmt.Errorf("(1767): End of DATA not accepted by server: %w", err)
	}
	// The server has accepted the message, so the reply to QUIT doesn't matter.
	_ = client.Text.PrintfLine("QUIT")
	return nil
}

// limitedConn is a connection whose reads go through the field reader, so that they can be
// limited.
type limitedConn struct {
	net.Conn
	reader io.Reader
}

func (c limitedConn) Read(p []byte) (int, error) { return c.reader.Read(p) }
