package identity

import (
	"bytes"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"testudo/internal/testkit/check"
)

func authority(t testing.TB, previous *Authority) *Authority {
	a, err := NewAuthority(previous)
	check.Must(t, err)
	return a
}

func issue(t testing.TB, a *Authority, role Role) Identity {
	i := New()
	der, err := a.Issue("node", role, i.PublicKey(), time.Now().Add(-time.Minute))
	check.Must(t, err)
	i.Chain, i.Trust.Authority = append([][]byte{der}, a.Chain...), a.Fingerprint()
	return i
}

func parse(t *testing.T, chain ...[]byte) []*x509.Certificate {
	certificates, err := x509.ParseCertificates(bytes.Join(chain, nil))
	check.Must(t, err)
	return certificates
}

func TestTrust_CheckVoter(t *testing.T) {
	old, foreign := authority(t, nil), authority(t, nil)
	current := authority(t, old)
	before, after := parse(t, issue(t, old, Eligible).Chain...), parse(t, issue(t, current, Witness).Chain...)
	worker := issue(t, current, Worker)
	key := ed25519.NewKeyFromSeed(worker.Seed)
	forged, err := x509.CreateCertificate(rand.Reader, nodeTemplate("node", Eligible, noExpiry), parse(t, worker.Chain[0])[0], key.Public(), key)
	check.Must(t, err)
	for name, c := range map[string]struct {
		trust Trust
		chain []*x509.Certificate
		want  error
	}{
		"a voter, although expired":      {Trust{Authority: current.Fingerprint()}, after, nil},
		"by a node that missed rotation": {Trust{Authority: old.Fingerprint()}, after, nil},
		"from the replaced authority":    {Trust{Authority: current.Fingerprint()}, before, ErrForeign},
		"a voter that missed rotation":   {Trust{Authority: current.Fingerprint(), Voters: []Fingerprint{PeerOf(before[0]).Key}}, before, nil},
		"a forgotten voter":              {Trust{Authority: current.Fingerprint(), Barred: []Fingerprint{PeerOf(after[0]).Key}}, after, ErrNotVoter},
		"a worker":                       {Trust{Authority: current.Fingerprint()}, parse(t, worker.Chain...), ErrNotVoter},
		"signed by a worker":             {Trust{Authority: current.Fingerprint()}, parse(t, append([][]byte{forged}, worker.Chain...)...), ErrForeign},
		"with our authority appended":    {Trust{Authority: current.Fingerprint()}, parse(t, append(issue(t, foreign, Eligible).Chain, current.Chain...)...), ErrForeign},
		"only the authority":             {Trust{Authority: current.Fingerprint()}, parse(t, current.Chain[0]), ErrForeign},
		"nothing":                        {Trust{}, nil, ErrForeign},
	} {
		if err := c.trust.CheckVoter(c.chain); !errors.Is(err, c.want) {
			t.Errorf("%s: %v, want %v", name, err, c.want)
		}
	}
}

func TestAuthority_TheChainIsBounded(t *testing.T) {
	all := []*Authority{authority(t, nil)}
	for range maxAuthorities {
		all = append(all, authority(t, all[len(all)-1]))
	}
	chain := parse(t, issue(t, all[maxAuthorities], Eligible).Chain...)
	if len(chain) != 1+maxAuthorities || all[0].Fingerprint().HasSigned(chain) || !all[1].Fingerprint().HasSigned(chain) {
		t.Errorf("a chain of %d certificates reaches too far back, or not far enough", len(chain))
	}
}

func TestHolder_SavesAndOpens(t *testing.T) {
	dir, a := t.TempDir(), authority(t, nil)
	h, err := Open(dir)
	check.Must(t, err)
	i, changed := issue(t, a, Worker), h.Changed()
	wrong := i
	wrong.Credentials = issue(t, a, Worker).Credentials
	if err := h.Save(wrong); err == nil || h.Has() || h.TLS() != nil || Exists(dir) {
		t.Fatalf("saving the certificate of another key: %v", err)
	}
	check.Must(t, h.Save(i))
	<-changed
	again, err := Open(dir)
	check.Must(t, err)
	if got, _ := again.Identity(); !reflect.DeepEqual(got, i) {
		t.Errorf("opened %+v", got)
	}
	if info, _ := os.Stat(filepath.Join(dir, Path)); info.Mode().Perm() != Mode {
		t.Errorf("the mode is %v", info.Mode())
	}
	if text := fmt.Sprintf("%v %#v %x", i, a, i.Seed); strings.Count(text, "***") != 3 {
		t.Errorf("a key is printed: %s", text)
	}
	check.Must(t, os.WriteFile(filepath.Join(dir, Path), i.Text()[:60], Mode))
	if _, err := Open(dir); err == nil || !strings.Contains(err.Error(), "join --again") {
		t.Errorf("a damaged file: %v", err)
	}
}

func exampleToken(t testing.TB) Token {
	return Token{Authority: authority(t, nil).Fingerprint(), Secret: NewTokenSecret(), Role: Eligible, Cluster: "lab", Addresses: []string{"192.0.2.1:1516", "[2001:db8::1]:1517"}}
}

func TestParseToken_NoticesEveryChange(t *testing.T) {
	token := exampleToken(t)
	text := token.Reveal()
	if got, err := ParseToken(" " + text[:70] + "\r\n" + text[70:] + "\n"); err != nil || !reflect.DeepEqual(got, token) {
		t.Errorf("a folded token: %+v, %v", got, err)
	}
	for i := range len(text) {
		other := map[bool]string{true: "B", false: "A"}[text[i] == 'A']
		for _, changed := range []string{text[:i], text[:i] + other + text[i+1:]} {
			if _, err := ParseToken(changed); !errors.Is(err, ErrDamagedToken) && !errors.Is(err, ErrNoToken) {
				t.Errorf("changed or cut at %d: %v", i, err)
			}
		}
	}
}

// FuzzParseToken checks that an accepted token has only one text.
func FuzzParseToken(f *testing.F) {
	text := exampleToken(f).Reveal()
	f.Add(text, "worker lab 192.0.2.1:1516")
	f.Add(text[:40], "witness  [::1]:1 a:2")
	f.Fuzz(func(t *testing.T, text, fields string) {
		sealed := Token{Authority: Fingerprint(strings.Repeat("0", 64)), Secret: make(Secret, secretSize), Role: Role(fields)} // has a valid checksum
		for _, text := range []string{text, sealed.Reveal()} {
			if token, err := ParseToken(text); err == nil && (token.Reveal() != strings.Join(strings.Fields(text), "") || len(token.Addresses) == 0) {
				t.Errorf("%q gives %+v", text, token)
			}
		}
	})
}

// FuzzReadJoinRequest checks that a request is bounded, and survives being written again.
func FuzzReadJoinRequest(f *testing.F) {
	text, _ := json.Marshal(JoinRequest{Secret: NewTokenSecret(), Name: "b", Via: "192.0.2.1:1516"})
	f.Add(text)
	f.Add(append(bytes.Repeat([]byte{' '}, maxRequest), text...))
	f.Fuzz(func(t *testing.T, text []byte) {
		r := bytes.NewReader(text)
		request, err := ReadJoinRequest(r)
		if len(text)-r.Len() > maxRequest {
			t.Fatalf("read %d bytes", len(text)-r.Len())
		}
		if text, _ = json.Marshal(request); err == nil && len(text) <= maxRequest {
			if again, err := ReadJoinRequest(bytes.NewReader(text)); err != nil || !reflect.DeepEqual(again, request) {
				t.Errorf("%s gives %+v, %v", text, again, err)
			}
		}
	})
}
