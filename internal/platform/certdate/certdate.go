// Package certdate recognises errors about a certificate's validity period. A wrong clock can cause
// them, so they need a different remedy from an unknown certificate authority.
package certdate

import (
	"crypto/x509"
	"errors"
)

// Remedy and Advice say what to do if IsAtFault is true. Remedy stands alone; Advice ends an error's text.
const (
	Remedy = "Check this machine's clock. If it is right, renew the server's certificate."
	Advice = "check this machine's clock; if it is right, renew the server's certificate"
)

// IsAtFault reports whether err says that a certificate has expired, or isn't valid yet.
func IsAtFault(err error) bool {
	invalid, ok := errors.AsType[x509.CertificateInvalidError](err)
	return ok && invalid.Reason == x509.Expired
}
