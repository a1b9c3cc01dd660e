// Package certificate creates and reads the TLS certificates of the enrolment port and
// the HTTP API. A new one is self-signed, uses ECDSA P-256 and is valid for ten years
// (docs/internals/enrolment-messages.md#the-port).
package certificate

import (
	"bytes"
	"crypto"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"testudo/internal/platform/openfile"
	"testudo/internal/platform/textfile"
)

// maxFile is the largest accepted PEM file, in bytes.
const maxFile = 1 << 20

var (
	// ErrExists is returned by Make if a certificate already exists.
	ErrExists = errors.New("a certificate already exists")

	// ErrNoCertificate is wrapped in the error for a file without a PEM certificate.
	ErrNoCertificate = errors.New("no certificate in PEM form")

	// ErrNoKey is wrapped in the error for a file without a usable PEM private key. A
	// password-protected key is not usable.
	ErrNoKey = errors.New("no usable private key in PEM form")
)

// Info summarises a certificate for display.
type Info struct {
	Fingerprint string // SHA-256 in the form that openssl prints
	Subject     string
	Names       []string // the DNS names and IP addresses that the certificate is valid for
	NotBefore   time.Time
	NotAfter    time.Time
}

// Fingerprint returns the SHA-256 of a DER certificate, as `openssl x509 -fingerprint
// -sha256` prints it.
func Fingerprint(der []byte) string {
	sum := sha256.Sum256(der)
	var b strings.Builder
	for i, c := range sum {
		if i > 0 {
			b.WriteByte(':')
		}
		fmt.Fprintf(&b, "%02X", c)
	}
	return b.String()
}

// Describe returns the summary of a certificate.
func Describe(c *x509.Certificate) Info {
	names := append([]string(nil), c.DNSNames...)
	for _, ip := range c.IPAddresses {
		names = append(names, ip.String())
	}
	return Info{
		Fingerprint: Fingerprint(c.Raw), Subject: c.Subject.String(), Names: names,
		NotBefore: c.NotBefore, NotAfter: c.NotAfter,
	}
}

// ReadInfo returns the summary of the first certificate in a file. A relative name is
// resolved against dir.
func ReadInfo(dir, name string) (Info, error) {
	chain, err := ReadChain(dir, name)
	if err != nil {
		return Info{}, err
	}
	return Describe(chain[0]), nil
}

// ReadChain reads all certificates in a PEM file, and fails if there is none. A
// relative name is resolved against dir.
func ReadChain(dir, name string) ([]*x509.Certificate, error) {
	data, err := readFile(os.OpenFile, Path(dir, name))
	if err != nil {
		return nil, fmt.Errorf("read certificate: %w", err)
	}
	var chain []*x509.Certificate
	for block, rest := pem.Decode(data); block != nil; block, rest = pem.Decode(rest) {
		if block.Type != "CERTIFICATE" {
			continue
		}
		c, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return nil, fmt.Errorf("read certificate %s: %w", name, err)
		}
		chain = append(chain, c)
	}
	if len(chain) == 0 {
		return nil, fmt.Errorf("read certificate %s: %w", name, ErrNoCertificate)
	}
	return chain, nil
}

// ReadPair reads a certificate chain and its private key, and checks that they match.
// Relative names are resolved against dir.
func ReadPair(dir, cert, key string) (tls.Certificate, error) {
	return ReadEncryptedPair(dir, cert, key, "")
}

// ReadEncryptedPair is like ReadPair, but decrypts the key unless password is empty. It
// supports only OpenSSL's traditional format for encrypted keys.
func ReadEncryptedPair(dir, cert, key, password string) (tls.Certificate, error) {
	chain, err := ReadChain(dir, cert)
	if err != nil {
		return tls.Certificate{}, err
	}
	data, err := readFile(os.OpenFile, Path(dir, key))
	if err != nil {
		return tls.Certificate{}, fmt.Errorf("read private key: %w", err)
	}
	if password != "" {
		if data, err = decryptKey(data, Path(dir, key), password); err != nil {
			return tls.Certificate{}, fmt.Errorf("read private key %s: %w", key, err)
		}
	}
	signer, keyPEM, err := parseKey(data)
	if err != nil {
		return tls.Certificate{}, fmt.Errorf("read private key %s: %w", key, err)
	}
	if public, ok := signer.Public().(interface{ Equal(crypto.PublicKey) bool }); !ok || !public.Equal(chain[0].PublicKey) {
		return tls.Certificate{}, fmt.Errorf("certificate %s and private key %s do not belong together", cert, key)
	}
	var certPEM bytes.Buffer
	for _, c := range chain {
		certPEM.Write(encode("CERTIFICATE", c.Raw))
	}
	pair, err := tls.X509KeyPair(certPEM.Bytes(), keyPEM)
	if err != nil {
		return tls.Certificate{}, fmt.Errorf("certificate %s with private key %s: %w", cert, key, err)
	}
	return pair, nil
}

// parseKey returns the first private key in a PEM file, and its PEM block.
func parseKey(data []byte) (crypto.Signer, []byte, error) {
	for block, rest := pem.Decode(data); block != nil; block, rest = pem.Decode(rest) {
		key, ok := parseKeyBlock(block)
		if !ok {
			continue
		}
		signer, ok := key.(crypto.Signer)
		if !ok {
			return nil, nil, ErrNoKey
		}
		return signer, pem.EncodeToMemory(block), nil
	}
	return nil, nil, ErrNoKey
}

func parseKeyBlock(block *pem.Block) (key any, ok bool) {
	var err error
	switch block.Type {
	case "PRIVATE KEY":
		key, err = x509.ParsePKCS8PrivateKey(block.Bytes)
	case "EC PRIVATE KEY":
		key, err = x509.ParseECPrivateKey(block.Bytes)
	case "RSA PRIVATE KEY":
		key, err = x509.ParsePKCS1PrivateKey(block.Bytes)
	default:
		return nil, false
	}
	return key, err == nil
}

// readFile reads a PEM file of at most maxFile bytes. It refuses special files, such as
// a pipe, with openfile.ErrNotRegular.
func readFile(open openfile.Opener, name string) ([]byte, error) {
	f, _, err := openfile.Regular(open, name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	data, err := io.ReadAll(io.LimitReader(f, maxFile+1))
	switch {
	case err != nil:
		return nil, err
	case len(data) > maxFile:
		return nil, fmt.Errorf("%s: more than %d bytes", name, maxFile)
	}
	return cleanPEM(data), nil
}

// cleanPEM repairs the damage that editors and copy-and-paste do to a PEM file. Without
// this, encoding/pem would silently skip a block whose BEGIN marker is preceded on its
// line by a byte-order mark, a space or the end of another block.
func cleanPEM(data []byte) (clean []byte) {
	text, _, _ := textfile.Decode(data) // ignore the error: callers then find no PEM block and report that
	text = strings.ReplaceAll(textfile.UnixLines(text), "----------BEGIN", "-----\n-----BEGIN")
	for line := range strings.Lines(text) {
		clean = append(append(clean, strings.TrimSpace(line)...), '\n')
	}
	return clean
}
