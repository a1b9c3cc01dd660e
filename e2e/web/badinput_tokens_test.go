package web

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"maps"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"testudo/internal/api/contract"
	"testudo/internal/testkit/apitest"
)

// forge returns flawed variants of a valid token, keyed by a description of the flaw. It
// also returns a correctly signed token, which proves that the variants fail only because
// of their flaws.
func (w *targetCluster) forge(good string) (bad map[string]string, correct string) {
	w.t.Helper()
	const dir = "api/configuration/security/"
	own, err := jwt.ParseECPrivateKeyFromPEM([]byte(w.Master().Read(dir + "private_key.pem")))
	if err != nil {
		w.t.Fatal(err)
	}
	other, err := ecdsa.GenerateKey(elliptic.P521(), rand.Reader)
	if err != nil {
		w.t.Fatal(err)
	}
	claims := jwt.MapClaims{}
	if _, _, err := jwt.NewParser().ParseUnverified(good, claims); err != nil {
		w.t.Fatal(err)
	}
	sign := func(method jwt.SigningMethod, key any, changes jwt.MapClaims) string {
		changed := maps.Clone(claims)
		maps.Copy(changed, changes)
		token, err := jwt.NewWithClaims(method, changed).SignedString(key)
		if err != nil {
			w.t.Fatal(err)
		}
		return token
	}
	shifted := func(seconds float64) jwt.MapClaims {
		return jwt.MapClaims{"nbf": claims["nbf"].(float64) + seconds, "exp": claims["exp"].(float64) + seconds}
	}
	otherUser := sign(jwt.SigningMethodES512, other, jwt.MapClaims{"sub": apitest.Admin})
	return map[string]string{
		"no token":                     "",
		"signed with another key":      sign(jwt.SigningMethodES512, other, nil),
		"unsigned":                     sign(jwt.SigningMethodNone, jwt.UnsafeAllowNoneSignatureType, nil),
		"public key as HMAC secret":    sign(jwt.SigningMethodHS512, []byte(w.Master().Read(dir+"public_key.pem")), nil),
		"signature of other claims":    otherUser[:strings.LastIndex(otherUser, ".")] + good[strings.LastIndex(good, "."):],
		"expired":                      sign(jwt.SigningMethodES512, own, shifted(-901)),
		"valid only in an hour's time": sign(jwt.SigningMethodES512, own, shifted(3600)),
	}, sign(jwt.SigningMethodES512, own, nil)
}

func TestBadInput_BadTokens(t *testing.T) {
	t.Parallel()
	w := startTarget(t, apitest.Users{})
	w.addOperator()
	info := apiRequest{op: contract.Find(http.MethodGet, "/")}
	strangers := make([]*apiSession, len(w.Nodes))
	for i, n := range w.Nodes {
		strangers[i] = &apiSession{targetCluster: w, node: n, client: n.Client()}
	}
	expect := func(token, note string, status int) {
		t.Helper()
		for _, s := range strangers {
			s.client.Token = token
			if a := s.send(info); a.Status != status {
				s.fail(info.noted(note), a, "wrong status")
			}
		}
	}

	leaving := w.logIn(w.Nodes[1], operator, operatorPassword)
	revoked := leaving.client.Token
	bad, correct := w.forge(w.logIn(w.Master(), apitest.User, apitest.UserPassword).client.Token)
	expect(correct, "signed by the test", http.StatusOK)
	expect(revoked, "before the logout", http.StatusOK) // makes each node cache the token as valid
	leaving.client.Must(http.MethodDelete, "/security/user/authenticate", "")
	// The nodes have one second to learn of the logout. Only a request that starts after
	// that must be refused, so a slow machine can't fail the test.
	deadline := time.Now().Add(time.Second)
	for _, s := range strangers {
		w.Wait(s.node.Name+" refuses the token", func() bool {
			return time.Now().After(deadline) || s.send(info).Status == http.StatusUnauthorized
		})
	}
	expect(revoked, "a second after the logout", http.StatusUnauthorized)
	bad["revoked"] = revoked

	before := w.steadyState()
	for note, token := range bad {
		if !strings.HasSuffix(token, ".") && token != "" {
			w.noteToken(token)
		}
		for _, s := range strangers {
			s.client.Token = token
			for _, op := range operations() {
				if w.skips(23) {
					continue
				}
				r := s.valid(op).noted(note)
				if op.Credentials == contract.Basic && token != revoked {
					continue // try logins with only one token: they ignore it, and password hashing is slow
				}
				if a := s.send(r); a.Status != http.StatusUnauthorized {
					s.fail(r, a, "not refused")
				}
			}
		}
	}
	if changed := stateChanges(before, w.state()); changed != nil {
		t.Errorf("strangers have changed %q", changed)
	}
}
