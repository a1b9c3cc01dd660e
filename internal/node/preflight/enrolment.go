package preflight

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"
	"time"

	"testudo/internal/agents/enrol/enrolport"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/certificate"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/ciphers"
	"testudo/internal/platform/confine"
)

// enrolment checks the certificate, key, certificate authority, ciphers and password of
// the enrolment port.
func (c *check) enrolment() {
	if c.cfg.Enrols() && c.cfg.Auth.RemoteEnrollment {
		if !c.readsPairAsRoot() {
			c.certificates(time.Now())
		}
		c.agentCA()
		c.ciphers()
		c.password()
	}
}

// readsPairAsRoot reports whether the enrolment port uses the default certificate and key,
// and root still owns them, as after Wazuh's installer. A node that starts as root changes
// their owner, so it will be able to read them.
func (c *check) readsPairAsRoot() bool {
	auth, standard := &c.cfg.Auth, config.Default("").Auth
	isStandard := func(name, want string) bool {
		return certificate.Path(c.cfg.Home, name) == certificate.Path(c.cfg.Home, want) && c.willBeChowned(want)
	}
	return c.cfg.Enrols() && auth.RemoteEnrollment &&
		isStandard(auth.Certificate, standard.Certificate) && isStandard(auth.CertificateKey, standard.CertificateKey)
}

func (c *check) certificates(now time.Time) {
	auth := &c.cfg.Auth
	chain, err := certificate.ReadChain(c.cfg.Home, auth.Certificate)
	if err != nil {
		c.add(config.SeverityError, "auth.ssl_manager_cert", auth.Certificate, err.Error())
	} else {
		if _, err := certificate.ReadPair(c.cfg.Home, auth.Certificate, auth.CertificateKey); err != nil {
			c.add(config.SeverityError, "auth.ssl_manager_key", auth.CertificateKey, err.Error())
		}
		if until := chain[0].NotAfter; now.After(until) {
			c.add(config.SeverityWarning, "auth.ssl_manager_cert", auth.Certificate,
				fmt.Sprintf("certificate %s expired on %s: agents that verify it can't enrol", auth.Certificate, until.UTC().Format(time.DateOnly)))
		}
	}
}

func (c *check) agentCA() {
	auth := &c.cfg.Auth
	if auth.AgentCA == "" {
		return
	}
	if _, err := certificate.ReadChain(c.cfg.Home, auth.AgentCA); err != nil {
		c.add(config.SeverityError, "auth.ssl_agent_ca", auth.AgentCA, "CA certificate for agents: "+err.Error())
	}
}

func (c *check) ciphers() {
	if suites, unknown := ciphers.Parse(c.cfg.Auth.Ciphers); len(suites) == 0 {
		c.add(config.SeverityError, "auth.ciphers", "", "the list selects no supported cipher")
	} else if len(unknown) > 0 {
		c.add(config.SeverityWarning, "auth.ciphers", "", "unknown words are ignored: "+strings.Join(unknown, ", "))
	}
}

func (c *check) password() {
	if !c.cfg.Auth.UsePassword {
		return
	}
	var password agent.Secret
	root, err := confine.Open(c.cfg.Home)
	if err == nil {
		defer root.Close()
		password, err = enrolport.ReadPassword(root)
	}
	if warning := enrolport.PasswordWarning(password); warning != "" {
		c.add(config.SeverityWarning, "auth.use_password", "", warning)
	}
	if errors.Is(err, fs.ErrNotExist) { // a starting node creates the file, so check that it can
		err = c.mayWrite(filepath.Join(c.cfg.Home, layout.EnrolPassword), false)
	}
	if err == nil {
		return
	}
	p := config.Problem{Severity: config.SeverityError, File: filepath.Join(c.cfg.Home, layout.EnrolPassword), Path: "auth.use_password", Text: err.Error()}
	if errors.Is(err, enrolport.ErrPassword) {
		p.Line = 1
	}
	c.problems = append(c.problems, p)
}
