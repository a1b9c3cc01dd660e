package home

import (
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"sort"

	"testudo/internal/installation/certificate"
	"testudo/internal/installation/config"
	"testudo/internal/platform/confine"
)

// certificate creates the enrolment certificate and its key, unless they exist
// (docs/internals/enrolment-messages.md#the-port). If there already is an ossec.conf,
// the paths come from it. If those paths are absolute, nothing is created: the operator
// must provide the files.
func (r *Report) certificate(dir string, root confine.Dir, s Spec) error {
	auth := config.Default(dir).Auth
	if s.Role == "" {
		c, problems := config.Load(config.LoadOptions{Home: dir})
		if auth = c.Auth; config.HasErrors(problems) || !auth.Present {
			return nil
		}
	}
	if filepath.IsAbs(auth.Certificate) || filepath.IsAbs(auth.CertificateKey) {
		return nil
	}
	files := []string{auth.CertificateKey, auth.Certificate}
	before := [2]bool{}
	for i, name := range files {
		_, err := root.Lstat(name)
		before[i] = err == nil
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("make home: %w", err)
		}
	}
	fingerprint, err := certificate.Make(ForRoot(root), certificate.Place{
		Certificate: auth.Certificate, Key: auth.CertificateKey,
	}, s.certificateNames()...)
	if err != nil && !errors.Is(err, certificate.ErrExists) {
		return fmt.Errorf("make home: %w", err)
	}
	r.Fingerprint = fingerprint
	for i, name := range files {
		switch {
		case before[i]:
			r.Kept = append(r.Kept, name)
		case err == nil:
			r.Created = append(r.Created, name)
		}
	}
	return nil
}

// certificateNames returns the names under which agents may reach the node: the host
// name, the node's name and its bind address.
func (s Spec) certificateNames() []string {
	var names []string
	if host, err := os.Hostname(); err == nil {
		names = append(names, host)
	}
	if s.Name != "" {
		names = append(names, s.Name)
	}
	if addr, err := netip.ParseAddr(s.Bind); err == nil && !addr.IsUnspecified() {
		names = append(names, s.Bind)
	}
	sort.Strings(names[min(1, len(names)):])
	return slices.Compact(names)
}
