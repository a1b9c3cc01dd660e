package eventmix

import (
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"time"
)

// noon is a fixed clock for the tests.
func noon() time.Time { return time.Date(2026, 2, 3, 12, 0, 0, 0, time.UTC) }

func source(t testing.TB, mix string) *Source {
	t.Helper()
	s, err := New(mix, 1)
	if err != nil {
		t.Fatal(err)
	}
	s.Now = noon
	return s
}

func TestSource_MakesEventsOfEachKind(t *testing.T) {
	for _, tt := range []struct {
		kind  string
		start string // expected prefix of each message
		json  bool
	}{
		{"sshd", "1:/var/log/auth.log:Feb  3 12:00:00 web-01 sshd[", false},
		{"login", "1:/var/log/auth.log:Feb  3 12:00:00 web-01 sshd[", false},
		{"sudo", "1:/var/log/auth.log:Feb  3 12:00:00 web-01 sudo: ", false},
		{"noise", "1:/var/log/syslog:Feb  3 12:00:00 web-01 ", false},
		{"web", "1:/var/log/nginx/access.log:", false},
		{"windows", `f:EventChannel:{"Message":"A`, true},
		{"syscheck", `8:syscheck:{"type":"event","data":{"path":"/etc/app/`, true},
	} {
		t.Run(tt.kind, func(t *testing.T) {
			s := source(t, tt.kind+":1")
			for range 100 {
				e := s.Next()
				message := string(e.Append(nil))
				if !strings.HasPrefix(message, tt.start) || strings.Contains(message, "{{") || strings.Contains(message, "\n") {
					t.Fatalf("got %s", message)
				}
				if tt.json && !json.Valid(e.Text) {
					t.Fatalf("not JSON: %s", e.Text)
				}
			}
		})
	}
}

func TestKinds_AllFillTheirTemplates(t *testing.T) {
	for _, kind := range Kinds() {
		s := source(t, kind+":1")
		for range 50 {
			text := s.Next().Text
			if strings.Contains(string(text), "{{") || text[0] == '{' && !json.Valid(text) {
				t.Fatalf("%s: %s", kind, text)
			}
		}
	}
}

func TestSource_MessageRepeatsTheScript(t *testing.T) {
	var e struct{ Message, Event string }
	if err := json.Unmarshal(source(t, "powershell:1").Next().Text, &e); err != nil {
		t.Fatal(err)
	}
	_, script, _ := strings.Cut(e.Event, "'ScriptBlockText'>")
	script, _, _ = strings.Cut(script, "</Data>")
	if len(script) < 8000 || len(script) > 8300 || !strings.Contains(e.Message, "ScriptBlockText: "+script) {
		t.Errorf("a script of %d bytes, and the message %q", len(script), e.Message)
	}
}

func TestSource_RespectsShares(t *testing.T) {
	s := source(t, "sshd:3,web:1")
	web := 0
	for range 4000 {
		if s.Next().Location == "/var/log/nginx/access.log" {
			web++
		}
	}
	if web < 850 || web > 1150 {
		t.Errorf("%d of 4000 events are of the web server, want about 1000", web)
	}
}

func TestSource_SameSeedSameEvents(t *testing.T) {
	a, b := source(t, All), source(t, All)
	for range 200 {
		if x, y := a.Next().Append(nil), b.Next().Append(nil); string(x) != string(y) {
			t.Fatalf("%s\ndiffers from %s", x, y)
		}
	}
}

func TestEvent_AppendFrom(t *testing.T) {
	e := Event{Queue: '1', Location: "/var/log/syslog", Text: []byte("x")}
	if got := string(e.AppendFrom(nil, "007", "web-01")); got != "1:[007] (web-01) any->/var/log/syslog:x" {
		t.Errorf("got %s", got)
	}
}

func TestNew_RejectsMalformedMix(t *testing.T) {
	for _, mix := range []string{"", "sshd", "sshd:0", "sshd:-1", "sshd:1001", "nothing:1", "sshd:1,", "sshd:x"} {
		if _, err := New(mix, 1); !errors.Is(err, ErrMix) {
			t.Errorf("%q: %v, want ErrMix", mix, err)
		}
	}
}

func BenchmarkSource(b *testing.B) {
	for _, mix := range []string{Logs, All} {
		b.Run(mix, func(b *testing.B) {
			s := source(b, mix)
			s.Now = nil
			b.ReportAllocs()
			for b.Loop() {
				s.Next()
			}
		})
	}
}
