// Package syslogout sends alerts to syslog servers over UDP, in the formats of Wazuh's
// wazuh-csyslogd (docs/reference/notifications.md#syslog).
package syslogout

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"strconv"
	"strings"
	"time"

	"golang.org/x/time/rate"

	"testudo/internal/analysis/notify/forward"
	"testudo/internal/installation/config"
	"testudo/internal/installation/release"
)

const (
	// perSecond limits the datagrams sent per second. UDP has no flow control, so a backlog
	// would otherwise overflow the server's buffer.
	perSecond = 20_000
	burst     = 100

	checkEvery = time.Second           // how often a sender checks that the server is listening
	checkTime  = 50 * time.Millisecond // how long that check waits for an ICMP error
	redialTime = 5 * time.Minute       // how often the server's name is resolved again
)

// Destination returns the destination for a <syslog_output> section. host is the name of
// this machine, and version the release that CEF messages show.
func Destination(c *config.SyslogOutput, host string, version *release.Current) (forward.Destination, error) {
	address := net.JoinHostPort(c.Server, strconv.Itoa(c.Port))
	filter, err := forward.NewFilter(c.AlertFilter)
	if err != nil {
		return forward.Destination{}, fmt.Errorf("syslog output to %s: %w", address, err)
	}
	if !c.UseFQDN {
		host, _, _ = strings.Cut(host, ".")
	}
	s := &sender{address: address, formatter: formatter{c.Format, host, version}, limit: rate.NewLimiter(perSecond, burst)}
	d := forward.Destination{
		Name: "syslog " + address + " " + c.Format, Source: forward.Text, Send: s.send, Close: s.close,
		Settings:  fmt.Sprint(c.AlertFilter),
		WantsRule: filter.MatchRule, Wants: func(a *forward.Alert) bool { return filter.Match(a, a.Location) },
	}
	if c.Format == "json" {
		d.Source = forward.JSON
	}
	return d, nil
}

// sender sends datagrams to one server.
type sender struct {
	address   string
	formatter formatter
	limit     *rate.Limiter

	conn             net.Conn // nil until the first alert and after an error
	dialled, checked time.Time
	buffer           []byte
}

func (s *sender) send(ctx context.Context, alerts []*forward.Alert) error {
	if err := s.limit.Wait(ctx); err != nil {
		return err
	}
	s.buffer = s.formatter.append(s.buffer[:0], alerts[0])
	if err := s.write(ctx); err != nil {
		s.close()
		return forward.Unavailable(err, 0)
	}
	return nil
}

// write sends the buffer. Every checkEvery it also waits briefly for the ICMP error that a
// host sends if no server is listening. It returns that error, so that alerts are retried
// instead of lost while the server is down.
func (s *sender) write(ctx context.Context) (err error) {
	if s.conn == nil || time.Since(s.dialled) > redialTime {
		s.close()
		if s.conn, err = new(net.Dialer).DialContext(ctx, "udp", s.address); err != nil {
			return err
		}
		s.dialled, s.checked = time.Now(), time.Time{}
	}
	if _, err := s.conn.Write(s.buffer); err != nil || time.Since(s.checked) < checkEvery {
		return err
	}
	s.checked = time.Now()
	if err := s.conn.SetReadDeadline(s.checked.Add(checkTime)); err != nil {
		return err
	}
	if _, err := s.conn.Read(make([]byte, 1)); !errors.Is(err, os.ErrDeadlineExceeded) {
		return err
	}
	return nil
}

func (s *sender) close() {
	if s.conn != nil {
		_ = s.conn.Close() // a UDP socket has nothing to flush
	}
	s.conn = nil
}
