package certificate

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"math/big"
	"net"
	"path/filepath"
	"strings"
	"time"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/confine"
)

const (
	years = 10
	// backdated is how long before its creation a certificate becomes valid, to allow
	// for agents with slow clocks, and for a clock that is ahead at the creation.
	backdated = 2 * 365 * 24 * time.Hour
	// fileMode is the mode of the certificate and its key.
	fileMode fs.FileMode = 0o640
)

// Place holds the paths and the owner of a new certificate and key.
type Place struct {
	Certificate, Key string // file paths relative to Make's root; empty for the defaults
}

// Path resolves a file name from the configuration against dir, unless it is absolute.
func Path(dir, name string) string {
	if filepath.IsAbs(name) {
		return name
	}
	return filepath.Join(dir, filepath.FromSlash(name))
}

// Make creates a self-signed certificate and its key, and returns its fingerprint. The
// certificate is valid for the DNS names and IP addresses in names; invalid host names
// are skipped. The first name is also its subject.
//
// On success both files are durable; on failure no new file remains. Make never
// replaces a file. It returns ErrExists if the certificate exists. If only the key
// exists, as after a crash, it reuses that key.
func Make(root confine.Dir, p Place, names ...string) (fingerprint string, err error) {
	if p.Certificate == "" {
		p.Certificate = layout.EnrolCertificate
	}
	if p.Key == "" {
		p.Key = layout.EnrolPrivateKey
	}
	if _, err := root.Lstat(p.Certificate); err == nil {
		return "", fmt.Errorf("make certificate %s: %w", p.Certificate, ErrExists)
	} else if !errors.Is(err, fs.ErrNotExist) {
		return "", fmt.Errorf("make certificate: %w", err)
	}
	options := atomicfile.Options{Mode: fileMode, Sync: true}
	key, made, err := keyFor(root, p.Key, options)
	if err != nil {
		return "", fmt.Errorf("make certificate: %w", err)
	}
	der, err := sign(key, names, time.Now())
	if err == nil {
		err = atomicfile.Write(root, p.Certificate, encode("CERTIFICATE", der), options)
	}
	if err != nil {
		if made {
			err = errors.Join(err, root.Remove(p.Key))
		}
		return "", fmt.Errorf("make certificate: %w", err)
	}
	return Fingerprint(der), nil
}

// keyFor reads the existing private key, or creates one.
func keyFor(root confine.Dir, name string, o atomicfile.Options) (key crypto.Signer, made bool, err error) {
	data, err := readFile(root.OpenFile, name)
	if err == nil {
		if key, _, err = parseKey(data); err != nil {
			return nil, false, fmt.Errorf("private key %s: %w", name, err)
		}
		return key, false, nil
	}
	if !errors.Is(err, fs.ErrNotExist) {
		return nil, false, err
	}
	fresh, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, false, err
	}
	der, err := x509.MarshalPKCS8PrivateKey(fresh)
	if err != nil {
		return nil, false, err
	}
	if err := atomicfile.Write(root, name, encode("PRIVATE KEY", der), o); err != nil {
		return nil, false, err
	}
	return fresh, true, nil
}

// sign returns a self-signed certificate for key. It is a CA certificate, so that
// agents can use it to verify the manager.
func sign(key crypto.Signer, names []string, now time.Time) ([]byte, error) {
	serial, err := rand.Int(rand.Reader, new(big.Int).Lsh(big.NewInt(1), 127))
	if err != nil {
		return nil, err
	}
	template := x509.Certificate{
		SerialNumber:          serial.Add(serial, big.NewInt(1)),
		Subject:               pkix.Name{CommonName: "Testudo"},
		NotBefore:             now.Add(-backdated).UTC(),
		NotAfter:              now.AddDate(years, 0, 0).UTC(),
		KeyUsage:              x509.KeyUsageDigitalSignature | x509.KeyUsageCertSign,
		ExtKeyUsage:           []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
		BasicConstraintsValid: true,
		IsCA:                  true,
		MaxPathLenZero:        true,
	}
	for _, name := range names {
		switch ip := net.ParseIP(name); {
		case ip != nil:
			template.IPAddresses = append(template.IPAddresses, ip)
		case isHostName(name):
			template.DNSNames = append(template.DNSNames, name)
		}
	}
	if len(names) > 0 && isHostName(names[0]) {
		template.Subject.CommonName = names[0]
	}
	return x509.CreateCertificate(rand.Reader, &template, &template, key.Public(), key)
}

// isHostName reports whether name is valid as a DNS name in a certificate.
func isHostName(name string) bool {
	const letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_."
	return name != "" && len(name) <= 64 && strings.Trim(name, letters) == "" &&
		name[0] != '.' && name[len(name)-1] != '.' && !strings.Contains(name, "..")
}

func encode(kind string, der []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der})
}
