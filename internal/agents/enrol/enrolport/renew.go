package enrolport

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"time"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/certificate"
	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
)

// renewEvery is the interval between checks of the certificate and password files. A
// changed file is reloaded only after it has stayed the same for two checks in a row.
const renewEvery = 2 * time.Second

// credentials holds the settings, the TLS configuration and the password for new connections.
type credentials struct {
	cfg      Config
	rates    *rates
	tls      *tls.Config
	info     certificate.Info
	password agent.Secret
}

// watchedFiles is a set of files that are reloaded together.
type watchedFiles struct {
	name    string // "certificate" or "password", for the log
	files   []string
	read    func(*credentials) error // loads the files into the credentials
	used    []fs.FileInfo            // state of each file when it was last loaded; nil for a missing file
	seen    []fs.FileInfo            // state of each file at the last check
	failing logging.Recurring
}

// Use switches to the settings in cfg, except for the addresses and the limit of connections,
// and reads the certificates again. After an error nothing has changed.
func (s *Server) Use(cfg Config) (err error) {
	s.reloadMu.Lock()
	defer s.reloadMu.Unlock()
	cfg = cfg.withDefaults()
	files, next := s.filesToWatch(cfg), &credentials{cfg: cfg, password: cfg.Line.Password, rates: newRates(cfg.Rate, cfg.Burst)}
	if next.tls, next.info, err = serverTLS(cfg, s.report); err != nil {
		return fmt.Errorf("enrolment port: %w", err)
	}
	if old := s.credentials.Load(); old != nil {
		if old.cfg.Rate == cfg.Rate && old.cfg.Burst == cfg.Burst {
			next.rates = old.rates
		}
		if old.cfg.Line.WantPassword != cfg.Line.WantPassword {
			s.report.opened(s.Addresses(), cfg.Line.WantPassword)
		}
	}
	s.files = files
	s.credentials.Store(next)
	return nil
}

// filesToWatch returns the files to reload when they change, with their current state:
// one set for the certificates and key, and one for the password if it is required.
func (s *Server) filesToWatch(cfg Config) []*watchedFiles {
	pair := &watchedFiles{name: "certificate", files: []string{cfg.Certificate, cfg.Key}, read: func(n *credentials) (err error) {
		n.tls, n.info, err = serverTLS(cfg, s.report)
		return err
	}}
	if cfg.ClientCA != "" {
		pair.files = append(pair.files, cfg.ClientCA)
	}
	list := []*watchedFiles{pair}
	if cfg.Line.WantPassword {
		list = append(list, &watchedFiles{name: "password", files: []string{layout.EnrolPassword}, read: s.readPassword})
	}
	for _, r := range list {
		r.used = r.stat(s.cfg.Home)
		r.seen = r.used
	}
	return list
}

// readPassword loads the password into n. After an error, n keeps the old password.
func (s *Server) readPassword(n *credentials) error {
	root, err := home.Open(s.cfg.Home)
	if err != nil {
		return err
	}
	defer root.Close()
	password, err := ReadPassword(root)
	if err == nil {
		n.password = password
		warnAboutPassword(password, s.cfg.Log)
	}
	return err
}

// renew reloads changed files until ctx ends.
func (s *Server) renew(ctx context.Context) {
	for lifecycle.WaitTick(ctx, renewEvery) {
		s.reloadChanged()
	}
}

// reloadChanged reloads the files that differ from the loaded version and haven't
// changed since the previous check.
func (s *Server) reloadChanged() {
	s.reloadMu.Lock()
	defer s.reloadMu.Unlock()
	for _, r := range s.files {
		before := r.seen
		r.seen = r.stat(s.cfg.Home)
		switch {
		case sameFiles(r.seen, r.used):
			s.report.recovered(r)
			continue
		case !sameFiles(r.seen, before):
			continue
		}
		next := *s.credentials.Load()
		if err := r.read(&next); err != nil {
			s.report.notRenewed(r, err)
			continue
		}
		r.used = r.seen
		s.credentials.Store(&next)
		s.report.renewed(r, next.info)
	}
}

func (r *watchedFiles) stat(home string) []fs.FileInfo {
	list := make([]fs.FileInfo, len(r.files))
	for i, name := range r.files {
		if info, err := os.Stat(certificate.Path(home, name)); err == nil {
			list[i] = info
		}
	}
	return list
}

// sameFiles reports whether two checks found the same files, with the same sizes and
// modification times.
func sameFiles(a, b []fs.FileInfo) bool {
	for i := range a {
		if (a[i] == nil) != (b[i] == nil) {
			return false
		}
		if a[i] != nil && (!os.SameFile(a[i], b[i]) || a[i].Size() != b[i].Size() || !a[i].ModTime().Equal(b[i].ModTime())) {
			return false
		}
	}
	return true
}

func (r *reporter) renewed(n *watchedFiles, info certificate.Info) {
	r.recovered(n)
	if n.name == "password" {
		r.log.Info("Reloaded the enrolment password; it applies to new connections.")
		return
	}
	r.log.Info("Reloaded the certificate of the enrolment port; it applies to new connections.", slog.String("fingerprint", info.Fingerprint))
}

func (r *reporter) recovered(n *watchedFiles) {
	n.failing.Recovered(r.log, "The "+n.name+" of the enrolment port can be used again.")
}

func (r *reporter) notRenewed(n *watchedFiles, err error) {
	if n.name == "password" && errors.Is(err, fs.ErrNotExist) {
		n.failing.Fail(r.log, slog.LevelWarn, "The enrolment password file is missing; the old password stays in use, and the next start generates a new one.",
			slog.String("file", layout.EnrolPassword))
		return
	}
	n.failing.Fail(r.log, slog.LevelError, "The new "+n.name+" of the enrolment port cannot be used; the previous one stays in use.", slog.Any("err", err))
}
