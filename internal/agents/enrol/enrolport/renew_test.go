package enrolport

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"testudo/internal/agents/enrol/enrolment"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/certificate"
	"testudo/internal/installation/layout"
	"testudo/internal/testkit/check"
)

// reload makes the server load changed files. That takes two checks: one finds the
// change, and the next finds the file stable.
func (p *testServer) reload() {
	p.reloadChanged()
	p.reloadChanged()
}

func TestServer_CertificateIsRenewed(t *testing.T) {
	var logged check.Log
	p := open(t, func(c *Config) { c.Log = slog.New(slog.NewTextHandler(&logged, nil)) })
	cert, key := filepath.Join(p.home, layout.EnrolCertificate), filepath.Join(p.home, layout.EnrolPrivateKey)
	before := p.Stats().Certificate
	enrols := func(want string) {
		t.Helper()
		_, err := Enrol(t.Context(), ClientConfig{Address: p.address(), CA: cert, Request: enrolment.Request{Name: "web-01", Version: "v4.7.5"}})
		if err != nil {
			t.Error(err)
		}
		if got := p.Stats().Certificate; got != want {
			t.Errorf("the certificate is %s, want %s", got, want)
		}
	}
	enrols(before)

	// Install another certificate, and then its key.
	other := t.TempDir()
	makeCertificate(t, other)
	for _, name := range []string{layout.EnrolCertificate, layout.EnrolPrivateKey} {
		text, err := os.ReadFile(filepath.Join(other, name))
		if err != nil {
			t.Fatal(err)
		}
		old, err := os.ReadFile(filepath.Join(p.home, name))
		if err == nil {
			err = os.WriteFile(filepath.Join(p.home, name+".old"), old, 0o600)
		}
		if err = errors.Join(err, os.WriteFile(filepath.Join(p.home, name), text, 0o600)); err != nil {
			t.Fatal(err)
		}
		p.reloadChanged()
		if p.Stats().Certificate != before {
			t.Error("the certificate was loaded before its files were stable")
		}
		if name == layout.EnrolCertificate {
			p.reloadChanged()
			if !strings.Contains(logged.String(), "The new certificate of the enrolment port cannot be used; the previous one stays in use.") {
				t.Error(logged.String())
			}
		}
	}
	p.reloadChanged()
	info, err := certificate.ReadInfo(p.home, layout.EnrolCertificate)
	if err != nil || info.Fingerprint == before {
		t.Fatal(info, err)
	}
	enrols(info.Fingerprint)

	// When the key file disappears, the loaded key stays in use. A message is logged
	// when the file is back.
	if err := os.Rename(key, key+".away"); err != nil {
		t.Fatal(err)
	}
	p.reload()
	enrols(info.Fingerprint)
	if err := os.Rename(key+".away", key); err != nil {
		t.Fatal(err)
	}
	p.reload()
	if !strings.Contains(logged.String(), "The certificate of the enrolment port can be used again.") {
		t.Error(logged.String())
	}
}

func TestServer_PasswordIsRenewed(t *testing.T) {
	var logged check.Log
	p := open(t, func(c *Config) {
		c.Log = slog.New(slog.NewTextHandler(&logged, nil))
		c.Line.WantPassword, c.Line.Password = true, agent.NewSecret("first")
	})
	gets := func(password string) bool {
		t.Helper()
		_, err := Enrol(t.Context(), ClientConfig{
			Address: p.address(), CA: filepath.Join(p.home, layout.EnrolCertificate), Password: agent.NewSecret(password),
			Request: enrolment.Request{Name: "web-01", Version: "v4.7.5"},
		})
		if _, refused := errors.AsType[*RefusedError](err); err != nil && !refused {
			t.Fatal(err)
		}
		return err == nil
	}
	for _, step := range []struct{ text, good, bad string }{
		{"second\n", "second", "first"},
		{"\n", "second", ""},
		{"third\n", "third", "second"},
	} {
		if err := os.WriteFile(filepath.Join(p.home, layout.EnrolPassword), []byte(step.text), 0o600); err != nil {
			t.Fatal(err)
		}
		p.reload()
		if !gets(step.good) || step.bad != "" && gets(step.bad) {
			t.Errorf("after %q: the password is not %q", step.text, step.good)
		}
	}
	if log := logged.String(); !strings.Contains(log, "The new password of the enrolment port cannot be used") || strings.Contains(log, "second") || strings.Contains(log, "third") {
		t.Error(log)
	}
}

// A FIFO in place of the key or password file doesn't block the reload; it is logged as
// an error.
func TestServer_PipeInPlaceOfAFile(t *testing.T) {
	var logged check.Log
	p := open(t, func(c *Config) {
		c.Log = slog.New(slog.NewTextHandler(&logged, nil))
		c.Line.WantPassword, c.Line.Password = true, agent.NewSecret("first")
	})
	if err := os.Remove(filepath.Join(p.home, layout.EnrolPrivateKey)); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{layout.EnrolPrivateKey, layout.EnrolPassword} {
		if err := syscall.Mkfifo(filepath.Join(p.home, name), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	looked := make(chan struct{})
	go func() {
		p.reload()
		close(looked)
	}()
	select {
	case <-looked:
	case <-time.After(5 * time.Second):
		t.Error("the reload blocks on a FIFO")
		for _, name := range []string{layout.EnrolPrivateKey, layout.EnrolPassword} {
			pipe := filepath.Join(p.home, name)
			end, err := os.OpenFile(pipe, os.O_RDWR, 0)
			if err = errors.Join(err, os.Remove(pipe), end.Close()); err != nil { // opening the FIFO unblocks the reload
				t.Error(err)
			}
		}
		<-looked
		return
	}
	for _, name := range []string{layout.EnrolPrivateKey, layout.EnrolPassword} {
		if want := name + " is not a regular file"; !strings.Contains(logged.String(), want) {
			t.Errorf("the log lacks %q: %s", want, logged.String())
		}
	}
}

// When the password file disappears, the old password stays in use and no reload is
// logged. A message is logged when the file is back.
func TestServer_PasswordIsGone(t *testing.T) {
	var logged check.Log
	p := open(t, func(c *Config) {
		c.Log = slog.New(slog.NewTextHandler(&logged, nil))
		c.Line.WantPassword, c.Line.Password = true, agent.NewSecret("first")
	})
	file := filepath.Join(p.home, layout.EnrolPassword)
	if err := os.WriteFile(file, []byte("second\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	p.reload()
	if err := os.Rename(file, file+".away"); err != nil {
		t.Fatal(err)
	}
	p.reload()
	p.reload()
	const read, gone, back = "Reloaded the", "The enrolment password file is missing", "can be used again"
	counts := func(want string) {
		t.Helper()
		var got []string
		for _, text := range []string{read, gone, back} {
			got = append(got, strconv.Itoa(strings.Count(logged.String(), text)))
		}
		if strings.Join(got, " ") != want || p.credentials.Load().password.Reveal() != "second" {
			t.Errorf("reloaded, missing, restored: %v, want %s: %s", got, want, logged.String())
		}
	}
	counts("1 1 0")
	if err := os.Rename(file+".away", file); err != nil {
		t.Fatal(err)
	}
	p.reload()
	counts("1 1 1")
}
