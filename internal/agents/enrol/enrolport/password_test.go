package enrolport

import (
	"errors"
	"net/netip"
	"os"
	"testing"

	"testudo/internal/agents/enrol/enrolment"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/layout"
)

// A password matches regardless of the line ending, byte-order mark or encoding with
// which the node or the agent saved it.
func TestPassword_SavedForms(t *testing.T) {
	root, err := os.OpenRoot(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer root.Close()
	for _, saved := range []string{"abc", "abc\r\n", "\ufeffabc\r\n", "abc\rmore", "abc\n\x00", "\xff\xfea\x00b\x00c\x00\n\x00"} {
		if err := errors.Join(root.MkdirAll("etc", 0o700), root.WriteFile(layout.EnrolPassword, []byte(saved), 0o600)); err != nil {
			t.Fatal(err)
		}
		password, err := ReadPassword(root)
		if err != nil || PasswordWarning(password) != "" {
			t.Errorf("%q: %v", saved, err)
		}
		for sent, want := range map[string]bool{"abc": true, "abc\r": true, "\ufeffabc\r": true, "ab": false, "abc\rd": false, "\r": false} {
			line := []byte("OSSEC PASS: " + sent + " OSSEC A:'web'\n")
			_, err := enrolment.ParseLine(line, netip.IPv6Loopback(), enrolment.LineOptions{WantPassword: true, Password: password})
			if (err == nil) != want {
				t.Errorf("saved %q, sent %q: %v", saved, sent, err)
			}
		}
	}
	if PasswordWarning(agent.NewSecret("abc ")) == "" {
		t.Error("no warning of a trailing blank")
	}
}
