package selfcheck

import (
	"cmp"
	"crypto/x509"
	"fmt"
	"slices"
	"time"

	"testudo/internal/installation/certificate"
	"testudo/internal/installation/config"
	"testudo/internal/installation/identity"
	"testudo/internal/platform/status"
)

// expiryNotice is how long before its end a certificate needs attention.
const expiryNotice = 30 * 24 * time.Hour

var (
	// certificateExpires means that a certificate or CA for enrolment, syslog or the indexer ends within
	// 30 days, or isn't valid today.
	certificateExpires = status.Declaration{
		Name:     "certificate-expires:",
		Subject:  "FILE",
		Severity: status.Warning,
		Title:    "A certificate needs renewing",
	}
	// identityExpires means that this worker's certificate has less than a third of its lifetime left,
	// and less than 30 days, so its renewal fails (docs/reference/identities.md#certificates).
	identityExpires = status.Declaration{
		Name:      "identity-expires",
		Severity:  status.Warning,
		Title:     "The node's certificate isn't renewed",
		CoveredBy: []string{"identity-not-stored", "clock-differs"},
	}
)

// Certificate is a file with a certificate that the node needs.
type Certificate struct {
	File   string // as the settings name it
	Effect string // effect of its expiry
	certificate.Info
}

// EnrolmentFails is the Effect of the enrolment port's certificate.
const EnrolmentFails = "agents that verify it can't enrol"

// Certificates returns the readable certificates that cfg names, except the API's, which the API
// watches itself. Of a file of CAs it returns the one that lasts longest.
func Certificates(cfg *config.Config) (list []Certificate) {
	eachCertificate(cfg, func(file, effect string, choose chooser) {
		if file == "" || slices.ContainsFunc(list, func(c Certificate) bool { return c.File == file }) {
			return
		}
		if chain, err := certificate.ReadChain(cfg.Home, file); err == nil {
			list = append(list, Certificate{file, effect, certificate.Describe(choose(chain))})
		}
	})
	return list
}

// eachCertificate calls add for each setting that names a file of certificates. file may be "".
func eachCertificate(cfg *config.Config, add func(file, effect string, choose chooser)) {
	if cfg.Enrols() && cfg.Auth.RemoteEnrollment {
		add(cfg.Auth.Certificate, EnrolmentFails, leaf)
		add(cfg.Auth.AgentCA, "agents can't enrol", longest)
	}
	for _, port := range cfg.Remote.Syslog {
		if port.TLS.Enabled {
			add(cmp.Or(port.TLS.Certificate, cfg.Auth.Certificate), "devices that verify it can't send syslog", leaf)
			add(port.TLS.ClientCA, "devices can't send syslog", longest)
		}
	}
	if cfg.UsesIndexer() {
		add(cfg.Indexer.Client.TLS.Certificate, "the indexer refuses this node", leaf)
		for _, file := range cfg.Indexer.Client.TLS.CAFiles {
			add(file, "the node doesn't trust an indexer that it has signed", longest)
		}
	}
}

// chooser picks, among a file's certificates, the one whose expiry matters.
type chooser func([]*x509.Certificate) *x509.Certificate

func leaf(chain []*x509.Certificate) *x509.Certificate { return chain[0] }

func longest(authorities []*x509.Certificate) *x509.Certificate {
	return slices.MaxFunc(authorities, func(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) })
}

// Conditions returns the warning about a certificate that isn't valid at the time now, or ends soon.
func (c Certificate) Conditions(now time.Time) status.Conditions {
	remedy := "Put a new certificate there, and run 'testudo reload'. " +
		"For a self-signed one, first move it and its key away and run 'testudo init --force'."
	var text string
	switch {
	case now.Before(c.NotBefore):
		text = fmt.Sprintf("is not valid before %s: %s.", day(c.NotBefore), c.Effect)
		remedy = "Check the system clock. If it is right, the certificate was made while it was wrong. " + remedy
	case now.After(c.NotAfter):
		text = fmt.Sprintf("expired on %s: %s.", day(c.NotAfter), c.Effect)
	case c.NotAfter.Sub(now) < expiryNotice:
		text = fmt.Sprintf("expires on %s. From then on, %s.", day(c.NotAfter), c.Effect)
	default:
		return nil
	}
	return status.Conditions{certificateExpires.For(c.File).With("The certificate "+c.File+" "+text, remedy)}
}

// identityConditions warns if the master should long have renewed the node's certificate.
func identityConditions(holder *identity.Holder, lifetime time.Duration, now time.Time) status.Conditions {
	self, ok := holder.Self()
	if !ok || self.Role.Votes() { // voters' certificates never lapse
		return nil
	}
	if self.Expires.Sub(now) > min(lifetime/3, expiryNotice) {
		return nil
	}
	return status.Conditions{identityExpires.With(
		"The node's own certificate is valid only until "+day(self.Expires)+"; after that the master refuses it.",
		"Check this machine's clock. Restore the connection to the master, which renews it. If it has expired, run 'testudo join --again' with a new token.")}
}

func day(t time.Time) string { return t.UTC().Format(time.DateOnly) }
