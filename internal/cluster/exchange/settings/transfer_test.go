package settings

import (
	"crypto/rand"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/testkit/pairtest"
)

func TestLargeRulesetAndBadRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, b := pair(t)
		random := make([]byte, pieceBytes+pieceBytes/2)
		_, _ = rand.Read(random)
		a.write("ruleset/large", string(random))
		aSecond()
		if b.read("ruleset/large") != string(random) {
			t.Errorf("the file hasn't arrived:\n%s", b.log)
		}
		_, w, _ := pairtest.Connect(t, "x", false, pairtest.Of(a.master.Offer), pairtest.Of())
		e := a.master.current(false)
		for payload, command := range map[string]string{
			e.id[0] + " -1": getCommand, e.id[0] + " 99999999": getCommand, "no offset": getCommand,
			`{"problem":"` + strings.Repeat("x", 9*maxProblem) + `"}`: followCommand,
		} {
			if _, err := w.Request(t.Context(), command, []byte(payload)); err == nil {
				t.Errorf("%s %.80s is answered", command, payload)
			}
		}
	})
}

// A follower can ask for an offer that an edit has just replaced. That is no error of the master.
func TestReplacedOffer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, _ := pair(t)
		m, w, _ := pairtest.Connect(t, "x", false, pairtest.Of(a.master.Offer), pairtest.Of())
		if _, err := w.Request(t.Context(), getCommand, []byte("replaced 0")); err == nil {
			t.Error("the request is answered")
		}
		if m.Log.Count("level=ERROR") > 0 {
			t.Error(m.Log)
		}
	})
}

func TestDecode_Refuses(t *testing.T) {
	many := Set{}
	for i := range maxFiles + 1 {
		many[fmt.Sprint("ruleset/", i)] = []byte{}
	}
	sets := []Set{many, {config.ConfPath: nil}}
	for _, file := range []string{
		"bin/testudo",
		"etc/../bin/x",
		"/etc/passwd",
		layout.Identity,
		layout.Overrides,
		layout.Keys,
		"etc/shared/x",
		"ruleset/.git/x",
		"etc/a\nb",
	} {
		sets = append(sets, Set{file: []byte("x")})
	}
	for _, s := range sets {
		if _, err := decodeShared(s.encode()); err == nil {
			t.Errorf("a set of %d files with %q is accepted", len(s), s.paths()[0])
		}
	}
}

func FuzzDecode(f *testing.F) {
	f.Add(Set{config.ConfPath: []byte("<ossec_config/>"), "ruleset/a": {}}.encode())
	f.Fuzz(func(t *testing.T, data []byte) {
		if s, err := decodeShared(data); err == nil {
			if again, err := decodeShared(s.encode()); err != nil || !again.equal(s) {
				t.Errorf("the set reads back as %q, %v", again, err)
			}
		}
	})
}
