package enrolment

import (
	"bytes"
	"net/netip"
	"strconv"
	"strings"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/wazuhversion"
)

// LineOptions holds the node's settings that affect how request lines are parsed.
type LineOptions struct {
	WantPassword bool
	Password     agent.Secret
	UseSourceIP  bool                  // default to the peer's address instead of "any"
	Release      *wazuhversion.Current // the manager's release
	AllowHigher  bool                  // agents may be newer than the manager
}

// ParseLine parses an agent's request and validates it in the order given in
// docs/internals/enrolment-messages.md#order-of-checks. The error is a *Refusal.
func ParseLine(line []byte, peer netip.Addr, o LineOptions) (Request, error) {
	text, _, _ := bytes.Cut(line, []byte{0})
	l := lineReader{string(text)}
	if o.WantPassword && !l.password(o.Password) {
		return Request{}, refusal(TextInvalidPassword)
	}
	var r Request
	var err error
	if r.Name, err = l.name(o.Release.Get()); err != nil {
		return Request{}, err
	}
	if r.Version, err = l.version(o); err != nil {
		return Request{}, err
	}
	if r.Groups, err = l.groups(); err != nil {
		return Request{}, err
	}
	if r.Address, err = l.address(peer, o.UseSourceIP); err != nil {
		return Request{}, err
	}
	if r.KeyHash, _, err = l.part(" K:", "key", hashSize, "'"); err != nil {
		return Request{}, err
	}
	return r, nil
}

// lineReader holds the unread part of a request line.
type lineReader struct{ rest string }

func (l *lineReader) skip(text string) bool {
	rest, ok := strings.CutPrefix(l.rest, text)
	l.rest = rest
	return ok
}

// password consumes the password and reports whether it equals want. An agent sends the
// first line of its password file verbatim, so a byte-order mark and a CR are allowed
// around it.
func (l *lineReader) password(want agent.Secret) bool {
	if want.Reveal() == "" {
		return false
	}
	return (l.skip("OSSEC PASS: \ufeff") || l.skip("OSSEC PASS: ")) && l.skip(want.Reveal()) && (l.skip(" ") || l.skip("\r "))
}

func (l *lineReader) name(own wazuhversion.Release) (string, error) {
	if !l.skip("OSSEC A:'") {
		return "", refusal(TextInvalidRequest)
	}
	name, rest, ok := strings.Cut(l.rest, "'")
	if !ok {
		return "", refusal(TextInvalidRequest)
	}
	l.rest = rest
	if own.RefusesHiddenNames() && strings.HasPrefix(name, ".") {
		return "", InvalidName(name)
	}
	return name, CheckName(name)
}

// part consumes an optional quoted field such as V:'4.7.5'. The value stops before the
// first of the characters listed in ends, or after size bytes. If no closing quote
// follows, part returns the refusal "Unterminated <word> field".
func (l *lineReader) part(prefix, word string, size int, ends string) (value string, present bool, err error) {
	if !strings.HasPrefix(l.rest, prefix) {
		return "", false, nil
	}
	value = l.rest[len(prefix):]
	if strings.HasPrefix(value, "'") {
		value = value[1:]
		if end := strings.IndexAny(value, ends); end >= 0 {
			value = value[:end]
		}
		value = value[:min(len(value), size)]
	} else {
		value = "" // the opening quote is missing: like Wazuh, skip one byte and expect the closing quote
	}
	end := len(prefix) + 1 + len(value)
	if end >= len(l.rest) || l.rest[end] != '\'' {
		return "", true, refusal("Unterminated ", word, " field")
	}
	l.rest = l.rest[end+1:]
	return value, true, nil
}

func (l *lineReader) version(o LineOptions) (string, error) {
	version, present, err := l.part(" V:", "version", maxVersion, "'")
	if err == nil && present && !o.AllowHigher && IsTooNew(version, o.Release.Get()) {
		err = refusal(TextTooNew)
	}
	return version, err
}

func (l *lineReader) groups() ([]string, error) {
	text, present, err := l.part(" G:", "group", maxGroups, "'")
	if err != nil || !present {
		return nil, err
	}
	return CheckGroups(text)
}

func (l *lineReader) address(peer netip.Addr, ofPeer bool) (string, error) {
	text, present, err := l.part(" IP:", "IP", maxAddress, "' ")
	switch {
	case err != nil:
		return "", err
	case !present && !ofPeer:
		return AnyAddress, nil
	case !present, strings.HasPrefix(text, AddressOfPeer):
		return PeerAddress(peer), nil
	}
	a, err := ParseAddress(text)
	if err != nil {
		return "", InvalidAddress(text)
	}
	return a.Requested, nil
}

// IsTooNew reports whether an agent's version, such as "v4.8.0", is too new for a manager
// of the given release that doesn't set allow_higher_versions. It compares only the major
// and minor numbers, and treats a missing or malformed number as 0.
func IsTooNew(version string, own wazuhversion.Release) bool {
	major, minor := versionNumbers(version)
	return own.ChecksAgentVersions() && !own.Since(major, minor, 0)
}

// maxVersionCompared is how many bytes of a version string IsTooNew examines.
const maxVersionCompared = 9

func versionNumbers(text string) (major, minor int) {
	text = text[:min(len(text), maxVersionCompared)]
	if _, behind, ok := strings.Cut(text, "v"); ok {
		text = behind
	}
	parts := strings.FieldsFunc(text, func(r rune) bool { return r == '.' })
	if len(parts) > 0 {
		major = leadingNumber(parts[0])
	}
	if len(parts) > 1 {
		minor = leadingNumber(parts[1])
	}
	return major, minor
}

// leadingNumber returns the integer at the start of text, or 0 if there is none.
func leadingNumber(text string) int {
	text = strings.TrimLeft(text, " \t\n\v\f\r")
	size := 0
	for size < len(text) && (isDigit(text[size], 10) || size == 0 && (text[0] == '-' || text[0] == '+')) {
		size++
	}
	n, err := strconv.Atoi(text[:size])
	if err != nil {
		return 0
	}
	return n
}
