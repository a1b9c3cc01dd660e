package command

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"

	"testudo/api/client"
	"testudo/internal/installation/errcode"
	"testudo/internal/ops/ctl"
	"testudo/internal/platform/certdate"
)

// WithRemedy appends advice to a known error of a node or of its HTTP API. dir is the directory
// or URL of that node.
func WithRemedy(err error, dir string) error {
	if advised := ctl.WithRemedy(err, dir); !errors.Is(err, advised) {
		return advised
	}
	return WithAPIRemedy(err)
}

// WithAPIRemedy appends advice to an error of the API's client. err may be nil.
func WithAPIRemedy(err error) error {
	if _, misnamed := errors.AsType[x509.HostnameError](err); misnamed {
		return fmt.Errorf("%w; use a name that the certificate has, or give its SHA-256 digest with --fingerprint, "+
			"which doctor shows on the node", err)
	}
	if certdate.IsAtFault(err) {
		return fmt.Errorf("%w; %s", err, certdate.Advice)
	}
	if _, untrusted := errors.AsType[*tls.CertificateVerificationError](err); untrusted {
		return fmt.Errorf("%w; give a copy of the node's api/configuration/ssl/server.crt with --ca, "+
			"or its SHA-256 digest with --fingerprint", err)
	}
	if refusal, ok := errors.AsType[*client.Error](err); ok && refusal.Remediation != "" {
		if refusal.Code == int(errcode.NoScanner) { // the reason has its own remedy
			return err
		}
		// The advice refers to the remote machine. Replace its single quotes, so that
		// hint.go doesn't add our --home to the commands in it.
		return fmt.Errorf("%w. %s", err, hintPattern.ReplaceAllString(refusal.Remediation, `"testudo $1"$2`))
	}
	return err
}
