package node

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"testudo/internal/agents/enrol/enrolment"
	"testudo/internal/agents/enrol/enrolport"
	"testudo/internal/agents/enrol/registrar"
	"testudo/internal/cluster/exchange/why"
	"testudo/internal/installation/certificate"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/unixsock"
)

// enroller holds the socket and the port of the embedded enrolment service. They pass
// requests to the role: a master issues keys itself, and a worker asks its master
// (docs/enrolment.md).
type enroller struct {
	socket *registrar.Socket // nil if enrolment is external
	port   *enrolport.Server // nil if remote enrolment is disabled

	confirmations *registrar.Confirmations // passed from each role to the next
}

// addEnrolment opens the enrolment socket and port. Their tasks are added after the
// components that they use, so that they stop first.
func (n *Node) addEnrolment(ctx context.Context, o Options) (err error) {
	if !n.cfg.EnrolmentEmbedded() {
		return nil
	}
	e := &n.enrol
	e.socket, err = registrar.Listen(registrar.SocketConfig{
		Path: filepath.Join(n.cfg.Home, layout.EnrolSocket), UID: o.UID, GID: o.GID,
		Answer: n.roles.answerEnrolment, ReadTime: n.cfg.Auth.ReadTime(), Log: n.log, Descriptors: n.budget, Metrics: n.metrics,
	})
	if err != nil {
		return fmt.Errorf("serve enrolment on the local socket: %w%s", err, n.enrolHint(err))
	}
	n.group.Add("enrolment socket", e.socket.Serve)
	if !n.cfg.Auth.RemoteEnrollment {
		return nil
	}
	settings, err := n.portConfig(o)
	if err == nil {
		e.port, err = enrolport.Listen(ctx, settings)
	}
	if err != nil {
		return fmt.Errorf("serve enrolment: %w%s", err, n.enrolHint(err))
	}
	n.group.Add("enrolment port", e.port.Serve)
	return nil
}

// enrolHint returns advice to append to an error that keeps enrolment from starting, or
// "" if there is none.
func (n *Node) enrolHint(err error) string {
	switch _, missing := os.Stat(certificate.Path(n.cfg.Home, n.cfg.Auth.Certificate)); {
	case errors.Is(err, syscall.EADDRINUSE), errors.Is(err, unixsock.ErrInUse):
		return "; if that is the wazuh-authd of the installation, set services.enrolment to external in " + layout.Settings
	case errors.Is(missing, fs.ErrNotExist):
		return "; 'testudo init --force' makes a certificate where there is none"
	}
	return ""
}

// enrolPortSettings returns the settings of the enrolment port that come from the configuration
// files.
func enrolPortSettings(cfg *config.Config) enrolport.Config {
	auth, set := &cfg.Auth, cfg.Testudo.Enrolment
	c := enrolport.Config{
		Port: auth.Port, IPv6: auth.IPv6, Home: cfg.Home, Certificate: auth.Certificate, Key: auth.CertificateKey,
		ClientCA: auth.AgentCA, VerifyHost: auth.VerifyHost, AutoNegotiate: auth.AutoNegotiate, Ciphers: auth.Ciphers,
		Line: enrolment.LineOptions{
			WantPassword: auth.UsePassword, UseSourceIP: auth.UseSourceIP, AllowHigher: auth.HigherVersions,
		},
		ReadTime: auth.ReadTime(), HandshakeTime: set.HandshakeTime, Connections: set.Connections,
		Rate: float64(set.RatePerAddress), Burst: set.BurstPerAddress,
	}
	if set.Address != "" {
		c.Addresses = []string{set.Address}
	}
	if set.RatePerAddress == 0 {
		c.Rate = -1 // 0 in the settings means no rate limit, which enrolport spells as -1
	}
	return c
}

// portConfig returns the complete configuration of the enrolment port, including its
// password.
func (n *Node) portConfig(o Options) (enrolport.Config, error) {
	c := enrolPortSettings(n.cfg)
	c.Descriptors, c.Proxy = n.budget, n.proxyGate("enrolment")
	c.Line.Release, c.Line.TooNew = n.releases.presented, n.newerAgents().Note
	c.Registrar, c.Log, c.Metrics = &n.roles, n.log, n.metrics
	if !c.Line.WantPassword {
		return c, nil
	}
	own := enrolport.Owner{UID: atomicfile.Keep, GID: o.GID}
	var err error
	c.Line.Password, err = enrolport.Password(n.home, own, n.log.With(logging.Task("Enrolment")))
	return c, err
}

// authSettings converts the <auth> section of ossec.conf to enrolment.Settings.
func (n *Node) authSettings() enrolment.Settings {
	a := n.cfg.Auth
	s := enrolment.Settings{
		Port: a.Port, Disabled: a.Disabled, RemoteEnrollment: a.RemoteEnrollment, IPv6: a.IPv6,
		UseSourceIP: a.UseSourceIP, Purge: a.Purge, UsePassword: a.UsePassword,
		VerifyHost: a.VerifyHost, AutoNegotiate: a.AutoNegotiate, Ciphers: a.Ciphers, AgentCA: a.AgentCA,
		Certificate: a.Certificate, Key: a.CertificateKey, AllowHigherVersions: a.HigherVersions,
		Force: enrolment.Force(a.Force),
	}
	if k := a.KeyRequest; k.Present {
		s.KeyRequest = enrolment.KeyRequest{
			Enabled: k.Enabled, ExecPath: k.ExecPath, Socket: k.Socket, Timeout: k.Timeout, Threads: k.Threads, QueueSize: k.QueueSize,
		}
	}
	return s
}

// EnrolmentStatus is the status of the embedded enrolment service, as /status shows it.
type EnrolmentStatus struct {
	Keys int              `json:"keys,omitempty"` // number of agent keys; master only
	Port *enrolport.Stats `json:"port,omitempty"`
	// NoKeys explains why agents can't enrol at this worker. It is empty while they
	// can.
	NoKeys string     `json:"no_keys,omitempty"`
	Since  *time.Time `json:"no_keys_since,omitempty"`
}

func (n *Node) enrolmentStatus() *EnrolmentStatus {
	e, r := &n.enrol, n.roles.latest()
	if e.socket == nil {
		return nil
	}
	s := &EnrolmentStatus{}
	if r.master != nil {
		s.Keys = r.master.keys.Len()
	}
	if e.port != nil {
		stats := e.port.Stats()
		s.Port = &stats
	}
	if e.port != nil && r.worker != nil {
		text, since, _ := why.NoKeys(r.worker.member, r.worker.enrolments)
		s.NoKeys, s.Since = text, optionalTime(since)
	}
	return s
}

// close releases the port and the socket. They are normally closed by their tasks, but
// those never run if New fails.
func (e *enroller) close() error {
	if e.port != nil {
		e.port.Close()
	}
	if e.socket != nil {
		return e.socket.Close()
	}
	return nil
}
