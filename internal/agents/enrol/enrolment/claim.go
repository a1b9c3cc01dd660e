package enrolment

import (
	"bytes"
	"strings"
)

// Claim holds what a request line says about its sender. Nothing in it is validated, and it never
// holds the password.
type Claim struct {
	Name, Version, Groups, Address, KeyHash string

	HasPassword bool
}

// ParseClaim reads a request line that ParseLine may have refused. ok is false if the line isn't a request, or a
// field is unterminated.
func ParseClaim(line []byte) (c Claim, ok bool) {
	const nameField = "OSSEC A:'"
	text, _, _ := bytes.Cut(line, []byte{0})
	l := lineReader{string(text)}
	c.HasPassword = l.skip("OSSEC PASS: ")
	if c.HasPassword {
		at := strings.LastIndex(l.rest, " "+nameField) // a password may contain any text
		if at < 0 {
			return Claim{}, false
		}
		l.rest = l.rest[at+1:]
	}
	if !l.skip(nameField) {
		return Claim{}, false
	}
	if c.Name, l.rest, ok = strings.Cut(l.rest, "'"); !ok {
		return Claim{}, false
	}

	for _, field := range []struct {
		into         *string
		prefix, ends string
		size         int
	}{
		{&c.Version, " V:", "'", maxVersion},
		{&c.Groups, " G:", "'", maxGroups},
		{&c.Address, " IP:", "' ", maxAddress},
		{&c.KeyHash, " K:", "'", hashSize},
	} {
		var err error
		if *field.into, _, err = l.part(field.prefix, "", field.size, field.ends); err != nil {
			return Claim{}, false
		}
	}
	return c, true
}
