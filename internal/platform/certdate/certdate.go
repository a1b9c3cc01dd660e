// Package certdate tells a certificate that fails only by its dates from an untrusted one, because a
// wrong clock needs another remedy than an unknown authority.
package certdate

import (
	"crypto/x509"
	"errors"
)

// Remedy and Advice say what to do if IsAtFault: as a sentence, and as a clause of an error.
const (
	Remedy = "Check this machine's clock. If it is right, renew the server's certificate."
	Advice = "check this machine's clock; if it is right, renew the server's certificate"
)

// IsAtFault reports whether err says that a certificate has expired, or isn't valid yet.
func IsAtFault(err error) bool {
	invalid, ok := errors.AsType[x509.CertificateInvalidError](err)
	return ok && invalid.Reason == x509.Expired
}
