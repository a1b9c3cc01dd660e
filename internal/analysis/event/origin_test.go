package event

import "testing"

func TestOrigin(t *testing.T) {
	for _, c := range []struct{ id, name, want string }{
		{"002", "foobar", "002/bf9cf968"},
		{"002", "(foobar) any->alerts.log", "002/bf9cf968"},
		{"2147483647", "foobar", "2147483647/bf9cf968"},
		{"002", "", "002"},
		{"000", "router", "000"},
		{"x", "foobar", "?"},
	} {
		o := (&Event{AgentID: c.id, Hostname: c.name}).Origin()
		if got := string(o.Append(nil)); got != c.want || ParseOrigin(got) != o {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}

// FuzzParseOrigin checks that a parsed origin survives being written and parsed again.
func FuzzParseOrigin(f *testing.F) {
	f.Add("002/bf9cf968")
	f.Add("002/")
	f.Fuzz(func(t *testing.T, text string) {
		if o := ParseOrigin(text); ParseOrigin(string(o.Append(nil))) != o {
			t.Errorf("%q becomes %s", text, o.Append(nil))
		}
	})
}
