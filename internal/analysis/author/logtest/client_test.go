package logtest

import (
	"strings"
	"testing"

	"testudo/internal/analysis/author/explain"
)

func TestClient(t *testing.T) {
	s := plainServer(t)
	// The rule's <info> element is invalid. Wazuh's logtest rejects such a rule, but a
	// node starts with it, so the client must get only a warning.
	writeFile(t, s.c.Home, "etc/rules/20-test.xml", "<group name='a,'><rule id='200' level='9'><match>gr\xfcn</match><info a='b'>c</info><description>d</description></rule></group>")
	c := s.Client()
	for _, test := range []struct{ line, want string }{
		{"hit", `"warnings":["etc/rules/20-test.xml:1: `},
		{"gr\xfcn", `"id":"200"`},
		{strings.Repeat("x", MaxLine+1), "(7315)"},
		{strings.Repeat("\x01", MaxLine-3) + "hit", `"firedtimes":2`},
	} {
		a, err := c.Try(t.Context(), "/x", test.line, explain.Question{Steps: true})
		if err != nil || !strings.Contains(a.JSON, test.want) {
			t.Errorf("%.20q: no %s in %.300v, %v", test.line, test.want, a, err)
		}
	}
	c.Reset(t.Context())
	if len(s.sessions.byToken) != 0 {
		t.Error("the session is still open")
	}
}

func TestAnswer_ExplainOption(t *testing.T) {
	s := plainServer(t)
	if text, _ := try(t, s, "hit", ""); strings.Contains(text, "explanation") {
		t.Errorf("without the option: %s", text)
	}
	if text, r := try(t, s, "hit", `,"options":{"explain":5}`); r.Error != codeBadField {
		t.Errorf("with a number: %s", text)
	}
}
