package doctor

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"testudo/internal/agents/enrol/enrolport"
	"testudo/internal/cluster/exchange/health"
	"testudo/internal/installation/certificate"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/node/selfcheck"
	"testudo/internal/node/statusview"
	"testudo/internal/platform/confine"
)

// enrolmentCheck is the Check of the findings about enrolment.
const enrolmentCheck = "enrolment"

// enrolment checks the socket, port, certificate and password that agents need to enrol
// (docs/reference/settings.md#auth-enrolment).
func (x *exam) enrolment(ctx context.Context) {
	auth := &x.cfg.Auth
	switch {
	case x.cfg.Cluster.Disabled:
		return
	case !x.cfg.Runs(config.EnrolmentService):
		x.externalEnrolment(ctx)
		return
	case !x.cfg.Enrols():
		x.fine("Agents do not enrol at this node.")
		return
	}
	if x.answers() {
		if err := x.dial(ctx, "unix", filepath.Join(x.Home, layout.EnrolSocket)); err != nil {
			x.fail("See logs/cluster.log, then restart the node.",
				"The node is running, but no process answers at %s: %s.", layout.EnrolSocket, dialReason(err))
		} else {
			x.fine("Enrolment answers at %s.", layout.EnrolSocket)
		}
	}
	if !auth.RemoteEnrollment {
		x.fine("Remote enrolment is disabled (<remote_enrollment>no).")
		return
	}
	x.port(ctx, "enrolment", x.cfg.EnrolmentAddress(), Error,
		"Stop the other program, set another <port> in the section <auth>, or leave enrolment to it: services.enrolment: "+
			"external in etc/testudo.yaml.")
	x.certificate(time.Now())
	if auth.UsePassword {
		x.password()
	}
	x.openEnrolment()
}

// openEnrolment warns if other machines can enrol without a password or certificate.
func (x *exam) openEnrolment() {
	if open := (statusview.Exposure{Settings: x.cfg}).Explain(); open.Text != "" {
		x.add(enrolmentCheck, Warning, open.Text, open.Remedy)
	} else if x.cfg.IsEnrolmentOpen() {
		x.fine("Anyone on this machine can enrol without a password; other machines can't reach %s.", x.cfg.EnrolmentAddress())
	}
}

// externalEnrolment checks that the external enrolment program answers at its socket.
func (x *exam) externalEnrolment(ctx context.Context) {
	if err := x.dial(ctx, "unix", filepath.Join(x.Home, layout.EnrolSocket)); err != nil {
		x.warn("Start it if agents should enrol here, or set services.enrolment to embedded in etc/testudo.yaml.",
			"Enrolment is left to another program (services.enrolment: external), and no process answers at %s: %s.",
			layout.EnrolSocket, dialReason(err))
		return
	}
	x.fine("The program that enrols agents answers at %s.", layout.EnrolSocket)
}

// certificate checks the TLS certificate of the enrolment port, its key and the agents'
// CA.
func (x *exam) certificate(now time.Time) {
	auth := &x.cfg.Auth
	const remedy = "Put the right files there, or move both away and create new ones with 'testudo init --force'."
	if _, err := certificate.ReadPair(x.Home, auth.Certificate, auth.CertificateKey); err != nil {
		x.fail(remedy, "The certificate for agents cannot be used, and the node does not start without it: %s.", err)
		return
	}
	info, err := certificate.ReadInfo(x.Home, auth.Certificate)
	switch {
	case err != nil:
		x.fail(remedy, "The certificate for agents cannot be read: %s.", err)
	case !x.expiry(now, selfcheck.Certificate{File: auth.Certificate, Effect: selfcheck.EnrolmentFails, Info: info}):
		x.fine("The certificate for agents is valid until %s, fingerprint %s.",
			info.NotAfter.UTC().Format(time.DateOnly), info.Fingerprint)
	}
	if auth.AgentCA != "" {
		if _, err := certificate.ReadChain(x.Home, auth.AgentCA); err != nil {
			x.fail("Put the CA certificate that signed the agents' certificates there, or remove <ssl_agent_ca> from etc/ossec.conf.",
				"The CA certificate for agents cannot be used, and the node does not start without it: %s.", err)
		}
	}
	path := certificate.Path(x.Home, auth.CertificateKey)
	if auth.CertificateKey != layout.EnrolPrivateKey { // the "files" check covers the default path
		if stat, err := os.Stat(path); err == nil && stat.Mode().Perm()&0o004 != 0 {
			x.warn("chmod o-r "+path+".", "Any user can read the private key %s.", auth.CertificateKey)
		}
	}
}

// otherCertificates checks the dates of the certificates that the check of enrolment hasn't seen.
func (x *exam) otherCertificates(context.Context) {
	for _, c := range selfcheck.Certificates(x.cfg) {
		if c.File != x.cfg.Auth.Certificate || !x.cfg.Enrols() || !x.cfg.Auth.RemoteEnrollment {
			x.expiry(time.Now(), c)
		}
	}
}

// expiry warns if a certificate isn't valid at the time now or ends soon, and reports whether it did.
func (x *exam) expiry(now time.Time, c selfcheck.Certificate) bool {
	found := c.Conditions(now)
	for _, condition := range found {
		x.addFinding(health.FindingOf(condition))
	}
	return len(found) > 0
}

// password checks the file with the enrolment password.
func (x *exam) password() {
	root, err := confine.Open(x.Home)
	if err != nil {
		return // the "files" check reports this error
	}
	defer root.Close()
	switch _, err := enrolport.ReadPassword(root); {
	case errors.Is(err, fs.ErrNotExist):
		x.fine("There is no %s: the node generates a password when it starts.", layout.EnrolPassword)
		return
	case err != nil && !errors.Is(err, enrolport.ErrPassword):
		return // exam.start reports this error
	case err != nil:
		x.fail("Write the password into its first line, or remove the file: the node generates one when it starts.",
			"The first line of %s is not a valid password, and the node does not start with it.", layout.EnrolPassword)
		return
	}
	x.fine("Agents need the password in %s.", layout.EnrolPassword)
}
