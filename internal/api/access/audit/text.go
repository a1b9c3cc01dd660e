package audit

import (
	"crypto/hmac"
	"crypto/sha256"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"testudo/internal/api/access/password"
	"testudo/internal/platform/lazyregexp"
	"testudo/internal/platform/logging"
)

// This file keeps secrets out of entries, and quotes users' texts.

// Pairs builds the Object of an entry, such as `user=analyst-1 reason="not in use"`.
type Pairs []string

// maxValue bounds one pair, so that a long value can't push the others out of an entry.
const maxValue = 1500

const masked = "***"

var (
	secretName  = lazyregexp.New(`(?i)(password|passphrase|secret|token|key|keys)$`)
	addressName = lazyregexp.New(`(?i)(url|repo|endpoint)$`)
	anyURL      = lazyregexp.New(`(?s)^[a-zA-Z0-9+.-]+://.*|[a-zA-Z0-9+.-]+://[^\s"]*`) // a whole text, or a word in one
	userInfo    = lazyregexp.New(`(?s)^([a-zA-Z0-9+.-]+://)?.*@`)
)

// Add adds a pair, unless it has no value or exists already. It masks the value if the name
// suggests a secret. It also masks the credentials and the query of a URL.
func (p *Pairs) Add(name string, values ...string) {
	text := strings.Join(values, ",")
	switch {
	case text == "":
		return
	case secretName.MatchString(name):
		text = masked
	case addressName.MatchString(name):
		text = withoutCredentials(text)
	case strings.Contains(text, "://"):
		text = anyURL.ReplaceAllStringFunc(text, withoutCredentials)
	}
	pair := word(logging.Shorten(name, maxName)) + "=" + word(logging.Shorten(text, maxValue))
	if !slices.Contains(*p, pair) {
		*p = append(*p, pair)
	}
}

func (p Pairs) String() string { return strings.Join(p, " ") }

// withoutCredentials masks a URL's user, password and query. It doesn't parse the URL, because a
// mistyped one has the same secrets.
func withoutCredentials(url string) string {
	base, query, hasQuery := strings.Cut(url, "?")
	if strings.Contains(query, "@") { // the question mark may be a part of the password
		return masked
	}
	base = userInfo.ReplaceAllString(base, "${1}"+masked+"@")
	if hasQuery {
		return base + "?" + masked
	}
	return base
}

// word quotes a text unless it is one plain word.
func word(text string) string {
	needsQuotes := func(r rune) bool { return !unicode.IsPrint(r) || strings.ContainsRune(` "=()`, r) }
	if strings.ContainsFunc(text, needsQuotes) {
		return strconv.Quote(text)
	}
	return text
}

// ClaimedName returns the user name of a failed login as logs may show it. People type their
// password into that field, so a name that looks like a password is masked, unless the user exists.
// Equal names get equal replacements while the node runs, which lets rules count the accounts.
func (l *Log) ClaimedName(name string) string {
	if l == nil || !couldBePassword(name) {
		return name
	}
	if l.cfg.IsUser != nil && l.cfg.IsUser(name) {
		return name
	}
	mac := hmac.New(sha256.New, []byte(l.nameKey))
	mac.Write([]byte(name))
	return fmt.Sprintf("%s%x", masked, mac.Sum(nil)[:2]) // too short to confirm a guess
}

var mailAddress = lazyregexp.New(`(?i)^[a-z0-9._+-]+@[a-z0-9.-]+\.[a-z]+$`)

func couldBePassword(text string) bool {
	has := func(class func(rune) bool) bool { return strings.ContainsFunc(text, class) }
	isMixed := has(unicode.IsLower) && has(unicode.IsUpper) && has(unicode.IsDigit)
	isPassphrase := len(text) >= password.MinPassphrase && !mailAddress.MatchString(text)
	return isPassphrase || isMixed && len(text) >= password.MinLength
}
