// Package secretmask hides passwords, keys and tokens in command lines, logs and other free text.
//
// It recognises a secret by its context, such as "--password=" (forms.go) or the option -p of mysql
// (programs.go), or by its shape. It also looks inside JSON, auditd's arguments and hexadecimal, and
// PowerShell's encoded commands (encoded.go, json.go). A secret in an unknown form stays visible.
//
// Mask a text before you shorten it, because a secret that is cut off may no longer be recognised.
package secretmask

import (
	"cmp"
	"encoding/hex"
	"slices"
	"strings"
)

// Mask is the placeholder that is shown instead of a secret.
const Mask = "***"

// span holds the offsets of a secret in a text. It excludes end.
type span struct{ start, end int }

// Text replaces each secret in text with Mask, and keeps all other bytes. Valid JSON stays valid.
func Text(text string) string {
	return replace(text, search{match: findPlain}.in(text))
}

// HasMask reports whether text has a Mask in the place of a secret.
func HasMask(text string) bool {
	isMasked := func(s span) bool { return strings.Contains(text[s.start:s.end], Mask) }
	return strings.Contains(text, Mask) && slices.ContainsFunc(search{match: findPlain}.in(text), isMasked)
}

// findPlain returns the secrets in a text without any encoding.
func findPlain(text string) []span {
	const shortestToken = 20                                                // of those that have none of these separators
	if len(text) < shortestToken && !strings.ContainsAny(text, " \t=:-*") { // most names and values of a record
		return nil
	}
	return append(findForms(text), findOptions(text)...)
}

// replace masks the spans, which may overlap.
func replace(text string, spans []span) string {
	if len(spans) == 0 {
		return text
	}
	slices.SortFunc(spans, func(a, b span) int { return cmp.Compare(a.start, b.start) })
	var masked strings.Builder
	done := 0
	for i, s := range spans {
		if i == 0 || s.start > done {
			masked.WriteString(text[done:s.start])
			masked.WriteString(Mask)
		}
		done = max(done, s.end)
	}
	return masked.String() + text[done:]
}

// Limits for the secrets that a Masker looks for without their context.
const (
	minRepeated = 5 // bytes; a shorter secret is likely to be an ordinary word too
	maxRepeated = 64
)

// Masker masks the parts of one record. It also finds a secret where the record repeats it without its
// context, as in a decoded field or a title.
type Masker struct {
	hasSecrets bool
	repeated   []string
}

// NewMasker returns a Masker for a record, or nil if the record has no secret.
func NewMasker(record string) *Masker {
	m := new(Masker)
	search{match: findPlain, found: m.remember}.in(record)
	if !m.hasSecrets {
		return nil
	}
	return m
}

func (m *Masker) remember(secret string) {
	m.hasSecrets = true
	secret = strings.Trim(secret, `\"'`)
	if len(secret) < minRepeated {
		return
	}
	// auditd's hexadecimal is ambiguous in a decoded field, so a secret may have been decoded by mistake.
	for _, form := range []string{secret, strings.ToUpper(hex.EncodeToString([]byte(secret)))} {
		if len(m.repeated) < maxRepeated && !slices.Contains(m.repeated, form) {
			m.repeated = append(m.repeated, form)
		}
	}
}

// Text is like the function Text, but also masks the record's secrets wherever they are whole words.
func (m *Masker) Text(part string) string {
	match := func(text string) []span { return append(findPlain(text), m.findRepeated(text)...) }
	return replace(part, search{match: match}.in(part))
}

func (m *Masker) findRepeated(text string) (spans []span) {
	for _, secret := range m.repeated {
		for done := 0; ; {
			at := strings.Index(text[done:], secret)
			if at < 0 {
				break
			}
			s := span{done + at, done + at + len(secret)}
			startsWord := s.start == 0 || !isAlphanumeric(text[s.start-1])
			endsWord := s.end == len(text) || !isAlphanumeric(text[s.end])
			if startsWord && endsWord {
				spans = append(spans, s)
			}
			done = s.end
		}
	}
	return spans
}

func isAlphanumeric(c byte) bool {
	return '0' <= c && c <= '9' || 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z'
}

func isSpace(c byte) bool { return c == ' ' || '\t' <= c && c <= '\r' }
