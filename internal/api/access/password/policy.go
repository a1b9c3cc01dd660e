package password

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"testudo/internal/installation/errcode"
)

// MaxLength is the length of the longest password, in characters.
const MaxLength = 1000

// Requirements completes the sentence "A password needs".
const Requirements = "15 to 1,000 characters, or at least 8 with a lower-case letter, an upper-case letter, a digit and a symbol"

// CheckNew returns errcode.PasswordLength or errcode.WeakPassword if the API doesn't
// accept text as a new password.
func CheckNew(text string) error {
	length := utf8.RuneCountInString(text)
	if length < MinLength || length > MaxLength {
		return errcode.New(errcode.PasswordLength, nil)
	}
	has := func(first, last rune) bool {
		return strings.ContainsFunc(text, func(r rune) bool { return r >= first && r <= last })
	}
	isSymbol := func(r rune) bool { return r > unicode.MaxASCII || !unicode.IsLetter(r) && !unicode.IsDigit(r) }
	isMixed := has('a', 'z') && has('A', 'Z') && has('0', '9') && strings.ContainsFunc(text, isSymbol)
	isStrong := length >= MinPassphrase || isMixed
	if !isStrong || strings.Contains(text, "\n") {
		return errcode.New(errcode.WeakPassword, nil)
	}
	return nil
}
