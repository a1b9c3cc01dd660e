package selfcheck

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/installation/certificate"
	"testudo/internal/installation/config"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/status"
	"testudo/internal/testkit/check"
)

// newChecker returns a checker, and a function that runs it and fails unless the condition is as wanted.
func newChecker(t *testing.T, cfg *config.Config, notReady *string, condition string) (*Checker, func(when string, want bool)) {
	board := status.NewBoard()
	c := New(Config{Settings: func() *config.Config { return cfg }, WhyNotReady: func() string { return *notReady }, Health: board})
	return c, func(when string, want bool) {
		t.Helper()
		c.Check()
		if slices.ContainsFunc(board.All(), func(c status.Condition) bool { return c.Name == condition }) != want {
			t.Errorf("%s: the conditions are %v", when, board.All())
		}
	}
}

func TestChecker_RenewedCertificateNeedsAReload(t *testing.T) {
	cfg := &config.Config{Home: t.TempDir()}
	cfg.Remote.Syslog = []config.RemotePort{{TLS: config.RemoteTLS{Enabled: true, Certificate: "syslog.crt"}}}
	root, err := confine.Open(cfg.Home)
	check.Must(t, err)
	defer root.Close()
	synctest.Test(t, func(t *testing.T) {
		issue := func() {
			check.Must(t, os.RemoveAll(filepath.Join(cfg.Home, "syslog.crt")))
			_, err := certificate.Make(root, certificate.Place{Certificate: "syslog.crt", Key: "syslog.key"}, "localhost")
			check.Must(t, err)
		}
		issue()
		c, expect := newChecker(t, cfg, new(""), "certificate-expires:syslog.crt")
		expect("new", false)
		time.Sleep(time.Until(Certificates(cfg)[0].NotAfter) - 29*24*time.Hour)
		expect("near its end", true)
		issue()
		expect("renewed, but not loaded", true)
		c.Reloaded()
		expect("loaded", false)
	})
}

func TestChecker_NotReady(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		reason := "it is starting"
		_, expect := newChecker(t, &config.Config{Home: t.TempDir()}, &reason, "not-ready")
		expect("at the start", false)
		time.Sleep(time.Minute)
		expect("after a minute", true)
		reason = ""
		expect("ready", false)
	})
}
