package hostinfo

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"testudo/internal/analysis/event"
)

func newHome(t *testing.T, file string) string {
	t.Helper()
	home := t.TempDir()
	if err := errors.Join(os.MkdirAll(filepath.Join(home, "queue/fts"), 0o750), os.WriteFile(filepath.Join(home, File), []byte(file), 0o600)); err != nil {
		t.Fatal(err)
	}
	return home
}

// decode decodes a message and returns the name of its decoder, or "" if the event isn't
// passed to the rules.
func decode(t *testing.T, d *Decoder, message string) (string, error) {
	t.Helper()
	e := &event.Event{Log: message}
	toRules, err := d.Decode(t.Context(), e)
	if !toRules {
		return "", err
	}
	return e.Decoder.Name, err
}

func TestDecode(t *testing.T) {
	// The file's last line is incomplete, as if Wazuh had crashed while writing it.
	home := newHome(t, "10.0.0.1 ports: 21\n10.0.0.1 ports: 22\n10.0.0.12 por")
	d := New(home)
	for _, step := range []struct{ message, want string }{
		{"Host: 10.0.0.1 (a), ports: 22", ""},
		{"Host: 10.0.0.12 (b), ports: 22", "hostinfo_new"},
		{"Host: 10.0.0.1 (a), ports: 21", "hostinfo_modified"},
		{"Host: 10.0.0.2, ports: 1\n10.0.0.1 ports: 99", "hostinfo_new"},
		{"restart", ""},
		{"Host: 10.0.0.1 (a), ports: 21", ""},
		{"Host: 10.0.0.12, ports: 22", ""},
	} {
		if step.message == "restart" {
			d = New(home)
		} else if got, err := decode(t, d, step.message); got != step.want || err != nil {
			t.Errorf("%q: got %q, %v, want %q", step.message, got, err, step.want)
		}
	}
	for _, message := range []string{"Host: 10.0.0.8 (x) y", "x Host: 1.1.1.1, p", ""} {
		if got, err := decode(t, d, message); got != "" || err == nil {
			t.Errorf("%q: got %q, %v", message, got, err)
		}
	}
}

func TestDecode_Limit(t *testing.T) {
	d := New(newHome(t, ""))
	d.limit = 100
	for port := range 50 {
		if _, err := decode(t, d, fmt.Sprintf("Host: 10.0.0.1, ports: %d", port)); err != nil {
			t.Fatal(err)
		}
	}
	var got string
	var err error
	for host := 0; err == nil && host < d.limit; host++ {
		got, err = decode(t, d, fmt.Sprintf("Host: 10.0.1.%d, ports: 22", host))
	}
	if got != "hostinfo_new" || err == nil {
		t.Errorf("a host beyond the limit: got %q, %v", got, err)
	}
	if text, err := os.ReadFile(d.path); err != nil || len(text) > 2*d.limit {
		t.Errorf("the file has %d bytes, %v", len(text), err)
	}
}
