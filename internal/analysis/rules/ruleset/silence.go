package ruleset

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"testudo/internal/platform/lazyregexp"
	"testudo/internal/platform/textfile"
)

// SilencePrefix begins the name of each silence's file. It sorts late, because rule files are loaded
// by name and a parent must come first.
const SilencePrefix = "zz_silenced_"

// SilenceGroup is the group of each XML silence.
const SilenceGroup = "silenced"

// HiddenSilence replaces the description of a silence for a user who may not read it.
const HiddenSilence = "A silence"

// IsSilence reports whether a file has the name of a silence.
func IsSilence(file string) bool {
	isRuleFile := IsSigma(file) || strings.EqualFold(path.Ext(file), ".xml")
	return strings.HasPrefix(path.Base(file), SilencePrefix) && isRuleFile
}

// Terms are the times of a silence. They are stored in a comment of its file, which Wazuh and earlier
// releases skip (docs/internals/formats.md#files-of-silences).
type Terms struct {
	Created   time.Time `json:"created"`
	OrEarlier bool      `json:"or_earlier,omitempty"` // Created is only an upper bound
	Expires   time.Time `json:"expires,omitzero"`     // zero for never
}

// termsComment matches the comment in XML or YAML. It must begin a line, so a reason or a value can't imitate it.
var termsComment = lazyregexp.New(`(?m)^[\x{feff} \t]*(?:<!--\s*testudo:silence\s([^>]*)-->\r?|#[ \t]*testudo:silence[ \t](.*))\n?`)

// TermsError is a mistake in the comment that holds a silence's terms.
type TermsError struct {
	Line  int // where the comment begins
	Cause error
}

func (e *TermsError) Error() string { return e.Cause.Error() }

// ReadTerms returns the terms in the content of a silence's file, or zero terms if it has none.
// An unknown word is an error, because it may be a misspelt expiry.
func ReadTerms(content string) (Terms, *TermsError) {
	text, _, _ := textfile.Decode([]byte(content)) // the parsers of rules report a damaged file
	text = textfile.UnixLines(text)
	var t Terms
	for _, comment := range termsComment.FindAllStringSubmatch(text, -1) {
		for word := range strings.FieldsSeq(comment[1] + comment[2]) {
			if err := t.readWord(word); err != nil {
				line := textfile.LineAt(text, strings.Index(text, comment[0]))
				return t, &TermsError{Line: line, Cause: err}
			}
		}
	}
	return t, nil
}

func (t *Terms) readWord(word string) (err error) {
	key, value, _ := strings.Cut(word, "=")
	switch {
	case word == "format=1":
	case key == "format":
		err = fmt.Errorf("its comment has the format %.40q, and this release reads only format 1", value)
	case word == "or-earlier":
		t.OrEarlier = true
	case key == "created":
		t.Created, err = parseTermsTime("time of creation", value)
	case key == "expires" && !t.Expires.IsZero():
		err = errors.New("it has two expiries; remove one")
	case key == "expires":
		t.Expires, err = parseTermsTime("expiry", value)
	default:
		err = fmt.Errorf("its comment has the unknown word %.40q; write an expiry as expires=%s", word, exampleTime)
	}
	return err
}

const exampleTime = "2030-01-31T12:00:00Z"

func parseTermsTime(meaning, value string) (time.Time, error) {
	at, err := time.Parse(time.RFC3339, value)
	if err != nil || at.IsZero() {
		return at, fmt.Errorf("its %s %.40q isn't a time such as %s", meaning, value, exampleTime)
	}
	return at, nil
}

// WriteInto returns the text of the named silence with these terms in place of its own.
func (t Terms) WriteInto(name, text string) string {
	words := "testudo:silence format=1"
	if !t.Created.IsZero() {
		words += " created=" + t.Created.UTC().Format(time.RFC3339)
	}
	if t.OrEarlier {
		words += " or-earlier"
	}
	if !t.Expires.IsZero() {
		words += " expires=" + t.Expires.UTC().Format(time.RFC3339)
	}
	text = strings.TrimPrefix(text, "\ufeff")
	text = termsComment.ReplaceAllString(text, "")
	if IsSigma(name) {
		return "# " + words + "\n" + text
	}
	return "<!-- " + words + " -->\n" + text
}

// HasExpiredAt reports whether the silence is over at the given time.
func (t Terms) HasExpiredAt(now time.Time) bool { return !t.Expires.IsZero() && !now.Before(t.Expires) }

// ExpiresBefore reports whether the silence expires before limit. The zero limit means never.
func (t Terms) ExpiresBefore(limit time.Time) bool {
	return !t.Expires.IsZero() && (limit.IsZero() || t.Expires.Before(limit))
}

// Validity is the period in which a ruleset has the right silences. A zero time is no limit.
type Validity struct {
	Lapsed  time.Time // the latest expiry among the silences that the ruleset leaves out
	Expires time.Time // the earliest expiry among the silences in force
}

// HasExpired reports whether the ruleset must be compiled again: a silence is over, or is in force
// again because the clock was set back.
func (v Validity) HasExpired() bool {
	now := time.Now()
	return Terms{Expires: v.Expires}.HasExpiredAt(now) || now.Before(v.Lapsed)
}

// withoutExpired returns the source without its expired silences. It also leaves out a silence with
// malformed terms, which could otherwise hide alerts for ever.
func (s *Source) withoutExpired(now time.Time) (_ *Source, valid Validity, warnings []*Problem) {
	isOver := func(f File) bool {
		if !IsSilence(f.Name) {
			return false
		}
		t, err := ReadTerms(string(f.Text))
		switch {
		case err != nil:
			warnings = append(warnings, &Problem{
				File:    f.Name,
				Line:    err.Line,
				Warning: true,
				OwnText: true,
				Text:    "The silence is left out, because " + err.Error() + ".",
			})
			return true
		case t.HasExpiredAt(now):
			if t.Expires.After(valid.Lapsed) {
				valid.Lapsed = t.Expires
			}
			return true
		case t.ExpiresBefore(valid.Expires):
			valid.Expires = t.Expires
		}
		return false
	}
	used := *s
	used.Rules = slices.DeleteFunc(slices.Clone(s.Rules), isOver)
	used.Sigma = slices.DeleteFunc(slices.Clone(s.Sigma), isOver)
	return &used, valid, warnings
}
