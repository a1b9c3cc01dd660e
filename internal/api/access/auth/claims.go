package auth

import (
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"math"
	"strconv"
	"strings"
	"time"

	"golang.org/x/crypto/blake2b"

	"testudo/internal/api/call/rbac"
	"testudo/internal/platform/jsontext"
)

// Fixed parts of a token.
const (
	algorithm = "ES512"
	issuer    = "wazuh"
	audience  = "Wazuh API REST"
	header    = `{"alg":"ES512","typ":"JWT"}`

	signatureBytes = 132
	maxTokenBytes  = 16 << 10
)

var tokenEncoding = base64.RawURLEncoding.Strict()

// claims is the content of a token (docs/reference/access.md#what-a-token-holds).
type claims struct {
	Issuer      string    `json:"iss"`
	Audience    string    `json:"aud"`
	NotBefore   int64     `json:"nbf"`
	Expires     int64     `json:"exp"`
	User        string    `json:"sub"`
	RunAs       bool      `json:"run_as"`
	Roles       []int     `json:"rbac_roles"`
	Mode        rbac.Mode `json:"rbac_mode"`
	ContextHash string    `json:"hash_auth_context,omitempty"`

	// LastRevocation is the latest revocation that applied to the user at the login, in
	// microseconds since 1970; 0 if none. Any later revocation invalidates the token, even
	// if the clock has changed in between. It is nil in tokens that Wazuh's API or a worker
	// has signed.
	LastRevocation *int64 `json:"last_revocation,omitempty"`

	// SignedOn is the second in which the provider of single sign-on confirmed the user; 0 after
	// other logins.
	SignedOn int64 `json:"signed_on,omitempty"`

	// Session is the random id of a session of the web UI, and stays the same at each renewal.
	// It is empty after other logins.
	Session string `json:"sid,omitempty"`
}

// settings is security.yaml, in the form in which nodes exchange it.
type settings struct {
	Lifetime int64     `json:"auth_token_exp_timeout"` // seconds
	Mode     rbac.Mode `json:"rbac_mode"`
}

// newClaims returns the claims of a token that is valid from the given second on.
func newClaims(user string, roles []int, authContext json.RawMessage, set settings, notBefore int64) claims {
	c := claims{
		Issuer: issuer, Audience: audience, NotBefore: notBefore, Expires: notBefore + set.Lifetime,
		User: user, RunAs: authContext != nil, Roles: append([]int{}, roles...), Mode: set.Mode,
	}
	if c.RunAs {
		c.ContextHash = contextHash(authContext)
	}
	return c
}

// isCurrent reports whether the token is valid by this node's clock, and was issued
// under the given settings. The issuer's clock may be ahead by clockLead seconds.
func (c claims) isCurrent(set settings, clockLead int64) bool {
	now := time.Now().Unix()
	return c.NotBefore <= now+clockLead && now < c.Expires && c.Expires-c.NotBefore == set.Lifetime && c.Mode == set.Mode
}

// isEndedBy reports whether a revocation at the given time invalidates the token. A token
// without LastRevocation has only whole seconds, so it is also invalid if it was issued in
// the same second.
func (c claims) isEndedBy(revocation time.Time) bool {
	if c.LastRevocation == nil {
		return c.NotBefore <= revocation.Unix()
	}
	return *c.LastRevocation < revocation.UnixMicro()
}

// parsedToken is a well-formed token. Its signature isn't verified yet.
type parsedToken struct {
	claims
	signed    string // the part that the signature covers
	signature []byte
}

// parseToken checks a token's syntax and claims, as far as that needs neither a key nor a
// clock.
func parseToken(token string) (t parsedToken, ok bool) {
	// Go's base64 decoder skips line breaks, so many different strings would decode to the
	// same token.
	if len(token) > maxTokenBytes || strings.Count(token, ".") != 2 || strings.ContainsAny(token, "\r\n") {
		return t, false
	}
	parts := strings.Split(token, ".")
	var head struct {
		Algorithm string `json:"alg"`
	}
	signature, err := tokenEncoding.DecodeString(parts[2])
	if err != nil || len(signature) != signatureBytes || !decodePart(parts[0], &head) || !decodePart(parts[1], &t.claims) {
		return t, false
	}
	t.signed, t.signature = token[:len(token)-len(parts[2])-1], signature
	return t, head.Algorithm == algorithm && t.Issuer == issuer && t.Audience == audience && t.User != ""
}

func decodePart(part string, into any) bool {
	text, err := tokenEncoding.DecodeString(part)
	return err == nil && json.Unmarshal(text, into) == nil
}

// contextHash returns Wazuh's digest of a valid authorization context: the BLAKE2b-128 of
// the context as Python's json.dumps serialises it.
func contextHash(authContext json.RawMessage) string {
	h, _ := blake2b.New(16, nil) // fails only for an invalid size or key
	s := jsontext.NewScanner([]byte(authContext), jsontext.Strict)
	h.Write(appendPythonJSON(nil, &s))
	return hex.EncodeToString(h.Sum(nil))
}

// appendPythonJSON consumes one value and appends it as Python writes it.
func appendPythonJSON(dst []byte, s *jsontext.Scanner[[]byte]) []byte {
	opening, closing := s.Peek(), byte(']')
	switch opening {
	case '"':
		return jsontext.AppendASCII(dst, s.String())
	case '{':
		closing = '}'
	case '[':
	default:
		return append(dst, pythonLiteral(string(s.Literal()))...)
	}
	dst = append(dst, opening)
	s.Enter(opening)
	for separator := ""; s.More(closing); separator = ", " {
		dst = append(dst, separator...)
		if opening == '{' {
			dst = append(jsontext.AppendASCII(dst, s.Key()), ": "...)
		}
		dst = appendPythonJSON(dst, s)
	}
	return append(dst, closing)
}

// pythonLiteral reformats a number with a fraction or an exponent as Python does. Other
// literals stay as they are.
func pythonLiteral(text string) string {
	f, err := strconv.ParseFloat(text, 64)
	if err != nil || !strings.ContainsAny(text, ".eE") {
		return text
	}
	if size := math.Abs(f); size >= 1e16 || size != 0 && size < 1e-4 {
		return strconv.FormatFloat(f, 'e', -1, 64)
	}
	if text = strconv.FormatFloat(f, 'f', -1, 64); !strings.Contains(text, ".") {
		text += ".0"
	}
	return text
}
