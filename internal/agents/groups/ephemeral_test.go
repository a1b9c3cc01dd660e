package groups

import (
	"errors"
	"testing"
	"time"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/confine"
	"testudo/internal/testkit/check"
)

func TestExpiryOf(t *testing.T) {
	home, err := confine.Open(t.TempDir())
	check.Must(t, err)
	defer home.Close()
	for name, text := range map[string]string{"ci": "1h\r\n", "batch": "2d", "broken": "1", "default": "1h", "web": ""} {
		check.Must(t, home.MkdirAll(layout.SharedDir+"/"+name, 0o750), home.WriteFile(ExpiryPath(name), []byte(text), 0o640))
	}
	check.Must(t, SetExpiry(home, "web", 0), SetExpiry(home, "web", 0))
	for _, c := range []struct {
		groups []string
		want   string
	}{
		{[]string{"ci"}, "1h"}, {[]string{"ci", "batch"}, "2d"}, {[]string{"ci", "web"}, ""},
		{[]string{"broken"}, ""}, {[]string{"default"}, ""}, {[]string{"web/../ci"}, ""}, {nil, ""},
	} {
		if got := ExpiryOf(home, c.groups...).String(); got != c.want {
			t.Errorf("%q has the expiry %q, want %q", c.groups, got, c.want)
		}
	}
	if err := SetExpiry(home, "absent", Expiry(time.Hour)); !errors.Is(err, ErrNotFound) {
		t.Errorf("got %v", err)
	}
}

// FuzzParseExpiry checks that every accepted time is in range, and survives String.
func FuzzParseExpiry(f *testing.F) {
	for _, text := range []string{"1s", "90m", "365d", "366d", "0h", "-1h", "4294967295d", "h", ""} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		e, err := ParseExpiry(text)
		again, _ := ParseExpiry(e.String())
		if err == nil && (e <= 0 || time.Duration(e) > maxExpiry || again != e) {
			t.Errorf("%q is read as %d, and then as %d", text, e, again)
		}
	})
}
