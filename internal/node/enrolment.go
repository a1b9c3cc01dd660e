package node

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"syscall"

	"testudo/internal/agents/enrol/enrolment"
	"testudo/internal/agents/enrol/enrolport"
	"testudo/internal/agents/enrol/refusals"
	"testudo/internal/agents/enrol/registrar"
	"testudo/internal/cluster/exchange/health"
	"testudo/internal/installation/certificate"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/node/statusview"
	"testudo/internal/platform/realip"
	"testudo/internal/platform/unixsock"
)

// enrolmentService holds the socket and the port at which agents get their keys. They pass
// requests to the role: a master issues keys itself, and a worker asks its master
// (docs/enrolment.md).
type enrolmentService struct {
	service
	b       *base
	roles   *roleSwitch
	refused *refusals.Table
	proxy   *realip.Gate
	socket  *service // nil while enrolment is disabled
	ports   ports[*enrolport.Server]
}

// newEnrolment opens the enrolment socket and port.
func newEnrolment(ctx context.Context, b *base, refused *refusals.Table, roles *roleSwitch) (*enrolmentService, error) {
	s := &enrolmentService{stage: stageEnrolment, b: b, roles: roles}
	if !b.cfg.CanEnrol() {
		return s, nil
	}
	s.refused, s.proxy = refused, b.proxyGate("enrolment", "Enrolment")
	s.ports.parts = s.newParts(b, "enrolment")
	s.show(snapshotOf("enrolment", func() *statusview.Enrolment { return s.statusIn(roles.latest()) }))
	s.applies("rules of enrolment", func(c *config.Config) []any {
		return []any{&c.Auth.Force, &c.Auth.Purge, &c.Auth.KeyRequest, &c.Auth.OpenConfirmed}
	}, nil)
	s.applies("enrolment", func(c *config.Config) []any {
		a, set := &c.Auth, &c.Testudo.Enrolment
		return []any{
			&a.Present, &a.Disabled, &a.Port, &a.RemoteEnrollment, &a.IPv6, &a.UseSourceIP, &a.UsePassword, &a.HigherVersions, &a.Ciphers, &a.AgentCA,
			&a.VerifyHost, &a.Certificate, &a.CertificateKey, &a.AutoNegotiate, &set.Address, &set.RatePerAddress, &set.BurstPerAddress, &set.HandshakeTime,
		}
	}, s.use)
	return s, s.use(ctx, b.cfg)
}

func opensEnrolPort(cfg *config.Config) bool { return cfg.Enrols() && cfg.Auth.RemoteEnrollment }

// port returns nil unless agents enrol at this node from other machines.
func (s *enrolmentService) port() *enrolport.Server {
	if open := s.ports.servers(); len(open) > 0 {
		return open[0]
	}
	return nil
}

// use opens, updates or closes the socket and the port, as cfg says.
func (s *enrolmentService) use(ctx context.Context, cfg *config.Config) (err error) {
	hadSocket := s.socket != nil
	if cfg.Enrols() && !hadSocket {
		if err := s.openSocket(); err != nil {
			return fmt.Errorf("serve enrolment on the local socket: %w%s", err, enrolHint(cfg, err))
		}
	}
	if err = s.usePort(context.WithoutCancel(ctx), cfg); err != nil {
		err = fmt.Errorf("serve enrolment: %w%s", err, enrolHint(cfg, err))
	}
	if s.socket != nil && (err != nil && !hadSocket || err == nil && !cfg.Enrols()) {
		s.parts.drop(s.socket)
		s.socket = nil
	}
	return err
}

func (s *enrolmentService) openSocket() error {
	b := s.b
	socket, err := registrar.Listen(registrar.SocketConfig{
		Path:   b.path(layout.EnrolSocket),
		Answer: s.roles.answerEnrolment, ReadTime: b.cfg.Auth.ReadTime(), Log: b.taskLog("Enrolment"), Descriptors: b.budget, Metrics: b.metrics,
	})
	if err != nil {
		return err
	}
	s.socket = new(service)
	s.socket.onClose(socket.Close)
	s.socket.keep(config.EnrolmentService, socket.Named())
	s.socket.run("enrolment socket", socket.Serve)
	s.parts.add(s.socket)
	return nil
}

func (s *enrolmentService) usePort(ctx context.Context, cfg *config.Config) (err error) {
	if !opensEnrolPort(cfg) {
		return s.ports.use(nil)
	}
	b, old, c := s.b, s.port(), enrolPortSettings(cfg)
	c.Descriptors = b.budget
	c.Proxy = s.proxy
	c.Sockets = b.options.Sockets
	c.Line.Release, c.Refusals = b.releases.presented, s.refused
	c.Registrar, c.Log, c.Metrics = s.roles, b.taskLog("Enrolment"), b.metrics
	if c.Line.WantPassword && old != nil && b.current().Auth.UsePassword { // a random password would lock the agents out
		c.Line.Password, err = enrolport.ReadPassword(b.home)
	} else if c.Line.WantPassword {
		c.Line.Password, err = enrolport.Password(b.home, c.Log)
	}
	if err != nil {
		return err
	}
	key := [...]any{cfg.Testudo.Enrolment.Address, c.Port, c.IPv6}
	err = s.ports.use([]*port[*enrolport.Server]{{number: c.Port, settings: key, open: func(part *service) (*enrolport.Server, error) {
		server, err := enrolport.Listen(ctx, c)
		if err == nil {
			part.onClose(always(server.Close))
			part.run("enrolment port", server.Serve)
		}
		return server, err
	}}})
	if err != nil || s.port() != old {
		return err
	}
	return old.Use(c)
}

// enrolHint returns advice to append to an error that keeps enrolment from starting, or
// "" if there is none.
func enrolHint(cfg *config.Config, err error) string {
	switch _, missing := os.Stat(certificate.Path(cfg.Home, cfg.Auth.Certificate)); {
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

// authSettings converts the <auth> section that is in force to enrolment.Settings.
func (b *base) authSettings() enrolment.Settings {
	a := &b.current().Auth
	s := enrolment.Settings{
		Port: a.Port, Disabled: a.Disabled, RemoteEnrollment: a.RemoteEnrollment, IPv6: a.IPv6,
		UseSourceIP: a.UseSourceIP, Purge: a.Purge, UsePassword: a.UsePassword, OpenConfirmed: a.OpenConfirmed,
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

// statusIn returns the status of enrolment while r is the node's role.
func (s *enrolmentService) statusIn(r *role) *statusview.Enrolment {
	if !s.b.current().Enrols() {
		return nil
	}
	e, port := new(statusview.Enrolment), s.port()
	if r.master != nil {
		e.Keys = r.master.keys.Len()
	}
	if port == nil {
		return e
	}
	e.Port = new(port.Stats())
	if r.worker != nil {
		text, since, _ := health.EnrolmentProblem(r.worker.member, r.worker.enrolments)
		e.NoKeys, e.Since = text, statusview.OptionalTime(since)
	}
	return e
}
