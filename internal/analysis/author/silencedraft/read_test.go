package silencedraft

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/testkit/check"
)

// checkReadsBack checks that Read understands a draft of the function silence.
func checkReadsBack(t testing.TB, f File, x *Silence, chosen []Value) {
	t.Helper()
	s, err := Read(f)
	hasNote := s.Author == "ada" && strings.HasPrefix(s.Reason, "a </description> $(x)")
	if err != nil || s.Rule != x.cause.Rule.ID || !hasNote || len(s.Conditions) < len(chosen) {
		t.Fatalf("%s\nis read as %+v, %v", f.Text, s, err)
	}
	v := chosen[0]
	isPlainName := v.Key == "data.customer.name" && len(chosen) == 1 && !escapedByte.MatchString(v.Text)
	if isPlainName && s.Conditions[0].Value != v.Text {
		t.Errorf("the value %q is read as %q", v.Text, s.Conditions[0])
	}
}

// Files as Testudo 0.3 has saved them.
const (
	earlierRule = `<group name="silenced,">
  <rule id="900002" level="1">
    <if_sid>10</if_sid>
    <location type="pcre2">^\(web\.a\)</location>
    <srcip>192.0.2.1</srcip>
    <user type="pcre2">^b\xc3\xb6b\z</user>
    <regex type="pcre2">^(?=su to)</regex>
    <options>no_log</options>
    <description>Silences rule 10: asked (by mail) (by analyst-1)</description>
  </rule>
</group>
`
	earlierFilter = `title: 'Silences rule 77: known (by analyst-1)'
filter:
  rules: ['refund']
  silenced:
    _agent|cased: '001'
    Image|re: '^C:\\ö\.exe *\z'
  condition: silenced
`
)

func TestRead(t *testing.T) {
	const edited = "{0 []  }"
	for f, want := range map[File]string{
		{"a.xml", earlierRule}:   "{10 [agent is web.a srcip is 192.0.2.1 user is böb the log's start is su to] asked (by mail) analyst-1}",
		{"a.yml", earlierFilter}: `{77 [Image is C:\ö.exe agent ID is 001] known analyst-1}`,

		{"a.xml", strings.Replace(earlierRule, `web\.a`, `web.*`, 1)}:                `{10 [location matches ^\(web.*\) `,
		{"a.xml", strings.Replace(earlierRule, `<srcip`, `<srcip negate="yes"`, 1)}:  edited,
		{"a.xml", earlierRule + earlierRule}:                                         edited,
		{"a.yml", strings.Replace(earlierFilter, "'001'", "'00*'", 1)}:               edited,
		{"a.yml", strings.Replace(earlierFilter, ": silenced", ": not silenced", 1)}: edited,
	} {
		if s, err := Read(f); !strings.HasPrefix(fmt.Sprint(s), want) || (err != nil) != (want == edited) {
			t.Errorf("got %v, %v; want %s", s, err, want)
		}
	}
}

func TestCheckNew(t *testing.T) {
	rule := func(from, to string) File {
		return File{"zz_silenced_1.xml", strings.Replace(earlierRule, from, to, 1)}
	}
	for saved, isRefused := range map[File]bool{
		rule("asked", "another reason"):      true,
		rule("<srcip>192.0.2.1</srcip>", ""): true,
		rule("<srcip>", "<id>7</id><srcip>"): false,
		rule("192.0.2.1", "192.0.2.2"):       false,
		rule(">10<", ">11<"):                 false,

		rule("", "<!-- testudo:silence expires=2001-01-01T00:00:00Z -->\n"): false,
	} {
		if err := CheckNew(rule("", ""), saved); (err != nil) != isRefused {
			t.Errorf("beside %s: got %v", saved.Text, err)
		}
	}
}

func TestDraft_Expires(t *testing.T) {
	set := load(t)
	for _, kind := range []string{"xml", "sigma"} {
		message := order(web, kind, "buyer-1")
		x := prepare(t, set, alerts(t, set, message)[0])
		for lifetime, want := range map[time.Duration]int{time.Hour: 0, -time.Second: 1} {
			f, err := x.Draft(x.Values[:1], Note{Expires: time.Now().Add(lifetime)}, x.NextID(0))
			check.Must(t, err)
			silenced := load(t, f)
			if got := len(alerts(t, silenced, message)); got != want || silenced.Expires.IsZero() != (want == 1) {
				t.Errorf("%s for %v: %d alerts, and the ruleset expires at %v", kind, lifetime, got, silenced.Expires)
			}
		}
	}
}

func TestReadTerms(t *testing.T) {
	const expiry = "expires=2001-01-01T00:00:00Z"
	const comment = "<!-- testudo:silence format=1 " + expiry + " -->\n"
	edited := func(from, to string) string { return strings.ReplaceAll(comment, from, to) }
	utf16 := "\xff\xfe" + strings.Join(strings.Split(comment, ""), "\x00") + "\x00"
	for _, c := range []struct{ text, want string }{
		{utf16, "2001"},
		{edited(" ", "\r\n\t"), "2001"},
		{"# note\r# testudo:silence " + expiry + "\rtitle: a\r", "2001"},
		{edited(expiry, "") + comment, "2001"},
		{"\n" + edited("expires", "expire"), `line 2: its comment has the unknown word "expire=`},
		{edited("expires=", "expires: "), "line 1: its comment has the unknown word"},
		{edited("expires", "created=2000-01-01T00:00:00Z,expires"), "line 1: its time of creation"},
		{edited("2001", "0001"), "line 1: its expiry"},
		{edited("format=1", "format=2"), "line 1: its comment has the format"},
		{comment + edited("2001", "2002"), "line 2: it has two expiries"},
	} {
		terms, err := ruleset.ReadTerms(c.text)
		got := terms.Expires.String()
		if err != nil {
			got = fmt.Sprintf("line %d: %v", err.Line, err)
		}
		if !strings.HasPrefix(got, c.want) {
			t.Errorf("%q: got %s, want %s", c.text, got, c.want)
		}
	}
}

// FuzzRead checks that any file can be read, and that a plain text with at most one comment can be given new terms.
func FuzzRead(f *testing.F) {
	f.Add(earlierRule)
	f.Add("# testudo:silence format=1 expires=soon\r\n" + earlierFilter)
	terms := ruleset.Terms{Created: time.Unix(1e9, 0).UTC(), OrEarlier: true, Expires: time.Unix(2e9, 0).UTC()}
	f.Fuzz(func(t *testing.T, text string) {
		hasOddBytes := strings.ContainsAny(strings.ReplaceAll(text, "\r\n", "\n"), "\x00\r\ufeff")
		isPlain := !hasOddBytes && strings.Count(text, "testudo:") <= 1
		for _, name := range []string{"a.xml", "a.yml"} {
			if s, err := Read(File{name, text}); err != nil && s.Conditions != nil {
				t.Errorf("a part of a summary: %+v", s)
			}
			got, err := ruleset.ReadTerms(terms.WriteInto(name, text))
			if isPlain && (err != nil || got != terms) {
				t.Errorf("the terms come back as %+v, %v", got, err)
			}
		}
	})
}
