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
	"testudo/internal/agents/enrol/registrar"
	"testudo/internal/cluster/exchange/why"
	"testudo/internal/installation/certificate"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/node/report"
	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/unixsock"
)

// enrolmentService holds the socket and the port at which agents get their keys. They pass
// requests to the role: a master issues keys itself, and a worker asks its master
// (docs/enrolment.md).
type enrolmentService struct {
	service
	port *enrolport.Server // nil unless agents enrol at this node from other machines
}

// newEnrolment opens the enrolment socket and port.
func newEnrolment(ctx context.Context, b *base, tooNew *versionRefusals, roles *roleSwitch) (*enrolmentService, error) {
	s := &enrolmentService{service: service{stage: stageEnrolment}}
	if !b.plan.Embeds(config.EnrolmentService) {
		return s, nil
	}
	socket, err := registrar.Listen(registrar.SocketConfig{
		Path: b.path(layout.EnrolSocket), UID: b.uid, GID: b.gid,
		Answer: roles.answerEnrolment, ReadTime: b.cfg.Auth.ReadTime(), Log: b.taskLog("Enrolment"), Descriptors: b.budget, Metrics: b.metrics,
	})
	if err != nil {
		return s, fmt.Errorf("serve enrolment on the local socket: %w%s", err, enrolHint(b.cfg, err))
	}
	s.onClose(socket.Close)
	s.keep(config.EnrolmentService, socket.Named())
	s.run("enrolment socket", socket.Serve)
	s.show(snapshotOf("enrolment", func() *report.Enrolment { return s.statusIn(roles.latest()) }))
	if !b.cfg.Auth.RemoteEnrollment {
		return s, nil
	}
	if err := s.openPort(ctx, b, tooNew, roles); err != nil {
		return s, fmt.Errorf("serve enrolment: %w%s", err, enrolHint(b.cfg, err))
	}
	return s, nil
}

func (s *enrolmentService) openPort(ctx context.Context, b *base, tooNew *versionRefusals, roles *roleSwitch) (err error) {
	c := enrolPortSettings(b.cfg)
	c.Descriptors, c.Proxy = b.budget, b.proxyGate("enrolment", "Enrolment")
	c.Line.Release, c.Line.TooNew = b.releases.presented, tooNew.usedBy(&s.service).Note
	c.Registrar, c.Log, c.Metrics = roles, b.taskLog("Enrolment"), b.metrics
	if c.Line.WantPassword {
		owner := enrolport.Owner{UID: atomicfile.Keep, GID: b.gid}
		if c.Line.Password, err = enrolport.Password(b.home, owner, b.taskLog("Enrolment")); err != nil {
			return err
		}
	}
	if s.port, err = enrolport.Listen(ctx, c); err != nil {
		return err
	}
	s.onClose(always(s.port.Close))
	s.run("enrolment port", s.port.Serve)
	return nil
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

// authSettings converts the <auth> section of ossec.conf to enrolment.Settings.
func authSettings(cfg *config.Config) enrolment.Settings {
	a := cfg.Auth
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

// statusIn returns the status of enrolment while r is the node's role.
func (s *enrolmentService) statusIn(r *role) *report.Enrolment {
	e := new(report.Enrolment)
	if r.master != nil {
		e.Keys = r.master.keys.Len()
	}
	if s.port == nil {
		return e
	}
	e.Port = new(s.port.Stats())
	if r.worker != nil {
		text, since, _ := why.EnrolmentProblem(r.worker.member, r.worker.enrolments)
		e.NoKeys, e.Since = text, report.OptionalTime(since)
	}
	return e
}
