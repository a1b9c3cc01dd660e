package auth

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"golang.org/x/time/rate"

	"testudo/internal/installation/errcode"
	"testudo/internal/testkit/check"
)

func (w *world) read(name string) []byte {
	w.t.Helper()
	text, err := os.ReadFile(filepath.Join(w.home, name))
	check.Must(w.t, err)
	return text
}

// forge signs the claims of a token anew, after replacing some of them.
func forge(t *testing.T, token string, method jwt.SigningMethod, key any, changes jwt.MapClaims) string {
	t.Helper()
	content := jwt.MapClaims{}
	_, _, err := jwt.NewParser().ParseUnverified(token, content)
	check.Must(t, err)
	for name, value := range changes {
		content[name] = value
	}
	forged, err := jwt.NewWithClaims(method, content).SignedString(key)
	check.Must(t, err)
	return forged
}

// withSignatureOf returns token with the signature of another token.
func withSignatureOf(token, other string) string {
	return token[:strings.LastIndexByte(token, '.')] + other[strings.LastIndexByte(other, '.'):]
}

func TestCheckToken_Forged(t *testing.T) {
	inWorld(t, func(w *world) {
		otherKey, err := ecdsa.GenerateKey(elliptic.P521(), rand.Reader)
		check.Must(w.t, err)
		for node, s := range w.nodes() {
			good, signer := w.login(s, "alice"), w.master
			if s == w.mixed {
				signer = s
			}
			key, err := signer.keys.current()
			check.Must(w.t, err)
			public, err := signer.cfg.Home.ReadFile(publicKeyFile)
			check.Must(w.t, err)
			signed := func(changes jwt.MapClaims) string {
				return forge(w.t, good, jwt.SigningMethodES512, key.private, changes)
			}
			none := forge(w.t, good, jwt.SigningMethodNone, jwt.UnsafeAllowNoneSignatureType, nil)
			now := time.Now().Unix()

			w.accepts(s, signed(nil))
			for name, token := range map[string]string{
				"empty":                      "",
				"no JWT":                     "a.b.c",
				"huge":                       good + strings.Repeat("A", 1<<20),
				"a fourth part":              good + ".",
				"a line break":               good[:len(good)-4] + "\n" + good[len(good)-4:],
				"no algorithm":               none,
				"no algorithm, a signature":  withSignatureOf(none, good),
				"HS512 with the public key":  forge(w.t, good, jwt.SigningMethodHS512, public, nil),
				"another key":                forge(w.t, good, jwt.SigningMethodES512, otherKey, nil),
				"a signature of zeros":       withSignatureOf(good, "."+strings.Repeat("A", 176)),
				"a changed user":             withSignatureOf(signed(jwt.MapClaims{"sub": "wazuh"}), good),
				"changed roles":              withSignatureOf(signed(jwt.MapClaims{"rbac_roles": []int{administrator}}), good),
				"signed, other audience":     signed(jwt.MapClaims{"aud": "Another API"}),
				"signed, other issuer":       signed(jwt.MapClaims{"iss": "other"}),
				"signed, expired":            signed(jwt.MapClaims{"nbf": now - 900, "exp": now}),
				"signed, not yet valid":      signed(jwt.MapClaims{"nbf": now + 1, "exp": now + 901}),
				"signed, without an end":     signed(jwt.MapClaims{"exp": nil}),
				"signed, a longer life":      signed(jwt.MapClaims{"exp": now + 9000}),
				"signed, the other mode":     signed(jwt.MapClaims{"rbac_mode": "black"}),
				"signed, roles of another":   signed(jwt.MapClaims{"rbac_roles": []int{administrator}}),
				"signed, for an absent user": signed(jwt.MapClaims{"sub": "mallory"}),
			} {
				w.refuses(s, token, name+", on the "+node)
			}
		}
	})
}

func TestNewToken_IsAnOrdinaryJWT(t *testing.T) {
	inWorld(t, func(w *world) {
		token, err := w.loginAs(w.worker, "alice", json.RawMessage("{}"))
		check.Must(w.t, err)
		public, err := jwt.ParseECPublicKeyFromPEM(w.read(publicKeyFile))
		check.Must(w.t, err)
		_, err = jwt.Parse(token, func(*jwt.Token) (any, error) { return public, nil }, jwt.WithAudience(audience))
		check.Must(w.t, err)
		const want = `{"iss":"wazuh","aud":"Wazuh API REST","nbf":946684801,"exp":946685701,"sub":"alice","run_as":true,` +
			`"rbac_roles":[2],"rbac_mode":"white","hash_auth_context":"2afb9b83f9314e5d029766197f539792","last_revocation":946684800000000}`
		if got, _ := tokenEncoding.DecodeString(strings.Split(token, ".")[1]); string(got) != want {
			w.t.Errorf("got  %s\nwant %s", got, want)
		}
	})
}

// The expected digests were computed in Python:
// hashlib.blake2b(json.dumps(json.loads(TEXT)).encode(), digest_size=16).
func TestContextHash(t *testing.T) {
	for text, want := range map[string]string{
		`{"username":"elastic"}`:                   "7e3bd7c5ea0e07beb34e9dbef70eae6d",
		`{ "b" : [1,true,null,{}], "a":{"c":[]} }`: "ef8f93ecaf8c9ea1606f221a41bc8f6f",
		`{"é":"😀\/<\n"}`:                           "55605f477dd216113da444a34725580d",
		`{"n":[1.0,1.50,1e3,1e16,0.00001,-7]}`:     "02966decab2fdd594b57a1dd93b7f06b",
	} {
		if got := contextHash(json.RawMessage(text)); got != want {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
}

func TestCheckToken_ForgeriesAreRationed(t *testing.T) {
	inWorld(t, func(w *world) {
		old := w.login(w.master, "wazuh")
		w.startMaster() // a restart empties the cache, so the old token needs verifying
		good := w.login(w.master, "alice")
		forgeries := 0
		try := func(from int) error {
			forgeries++ // make each forgery distinct; r stays 0, so verification fails quickly
			signature := make([]byte, signatureBytes)
			signature[signatureBytes-1], signature[signatureBytes-2] = byte(forgeries), byte(forgeries>>8)
			_, err := w.worker.CheckToken(w.t.Context(), withSignatureOf(good, "."+tokenEncoding.EncodeToString(signature)), stranger(from))
			return err
		}
		for range forgeriesPerClient * forgeryBurst {
			if err := try(1); !errors.Is(err, ErrToken) {
				w.t.Fatalf("forgery %d gives %v", forgeries, err)
			}
		}
		wantCode(w.t, "one forgery too many", try(1), errcode.Busy)
		w.accepts(w.worker, old)

		key, err := w.master.keys.current()
		check.Must(w.t, err)
		key.forgeries = rate.NewLimiter(forgeriesInAll, 1)
		_ = try(2)
		wantCode(w.t, "too many from all addresses", try(3), errcode.Busy)
		_, err = w.worker.CheckToken(w.t.Context(), good, stranger(1))
		check.Must(w.t, err) // a token that the master signed passes even from a rate-limited address
		if n := len(w.worker.verdicts.good.recent); n != 2 {
			w.t.Errorf("the worker keeps %d verdicts for 2 good tokens", n)
		}
		passTime(time.Second)
		if err := try(1); !errors.Is(err, ErrToken) {
			w.t.Errorf("a second later a forgery gives %v", err)
		}
	})
}

// Tokens signed with a replaced key must not count as forgeries. Behind a load balancer
// they all come from one address, which would soon be rate-limited.
func TestCheckToken_TokensOfAReplacedKeyAreNoForgeries(t *testing.T) {
	inWorld(t, func(w *world) {
		token := w.login(w.worker, "alice")
		w.run(request(moduleCore, "revoke_tokens", "wazuh"))
		key, err := w.master.keys.current()
		check.Must(w.t, err)
		key.forgeries = rate.NewLimiter(0, 0)
		w.refuses(w.worker, token, "when no more signatures are verified")
	})
}

func TestKeyFiles(t *testing.T) {
	inWorld(t, func(w *world) {
		token := w.login(w.worker, "alice")
		w.accepts(w.worker, token)
		if _, err := w.worker.cfg.Home.Stat("api"); err == nil {
			w.t.Error("the worker has files of its own")
		}
		for _, name := range []string{privateKeyFile, publicKeyFile} {
			if info, err := w.master.cfg.Home.Stat(name); err != nil || info.Mode() != 0o640 {
				w.t.Errorf("%s: %v, %v", name, info, err)
			}
		}

		public, private := w.read(publicKeyFile), w.read(privateKeyFile)
		check.Must(w.t, w.master.cfg.Home.WriteFile(publicKeyFile, []byte("left by a crash"), 0o640))
		w.startMaster()
		w.accepts(w.master, token)
		if string(w.read(publicKeyFile)) != string(public) {
			w.t.Error("the public key isn't repaired")
		}

		check.Must(w.t, w.master.cfg.Home.WriteFile(privateKeyFile, append(private, '\n'), 0o640))
		passTime(verdictTime)
		w.accepts(w.master, token) // the file has changed, but the key in it hasn't

		check.Must(w.t, w.master.cfg.Home.WriteFile(privateKeyFile, private[:100], 0o640))
		_, err := w.loginAs(w.worker, "alice", nil)
		wantCode(w.t, "a login with a damaged key", err, errcode.TokenKey)
		if raised := w.master.cfg.Health.All(); len(raised) != 1 || !strings.Contains(raised[0].Detail, privateKeyFile) {
			w.t.Errorf("the conditions are %v", raised)
		}
		check.Must(w.t, w.master.cfg.Home.Remove(privateKeyFile))
		w.accepts(w.worker, w.login(w.worker, "alice"))
		if raised := w.master.cfg.Health.All(); len(raised) != 0 {
			w.t.Errorf("the conditions are still %v", raised)
		}
	})
}

// FuzzParseToken checks that a token is accepted only in its canonical encoding.
func FuzzParseToken(f *testing.F) {
	payload, err := json.Marshal(newClaims("alice", nil, nil, settings{900, "white"}, 1))
	check.Must(f, err)
	encode := tokenEncoding.EncodeToString
	f.Add(encode([]byte(header)) + "." + encode(payload) + "." + encode(make([]byte, signatureBytes)))
	f.Add("..")
	f.Fuzz(func(t *testing.T, token string) {
		if p, ok := parseToken(token); ok && (p.signed+"."+encode(p.signature) != token || p.User == "") {
			t.Errorf("%q is read as %+v", token, p)
		}
	})
}
