package rulexml

import (
	"fmt"
	"slices"
	"strings"

	"testudo/internal/analysis/pattern/match"
	"testudo/internal/platform/sorted"
	"testudo/internal/platform/spelling"
)

// Suggest returns a sentence with the known word that was probably meant, or fallback if no
// known word is similar.
func Suggest(word string, known []string, fallback string) string {
	trimmed := strings.TrimSpace(word)
	if trimmed != word && slices.Contains(known, trimmed) {
		return "Remove the spaces and line breaks around the value."
	}
	if similar := spelling.Closest(trimmed, known); similar != nil {
		return "Did you mean " + strings.Join(similar, " or ") + "?"
	}
	return fallback
}

// OneOf is like Suggest, and lists all known words if none is similar.
func OneOf(word string, known ...string) string {
	return Suggest(word, known, "Write one of: "+strings.Join(sorted.Strings(slices.Values(known)), ", ")+".")
}

// PatternAdvice returns the reason why a pattern doesn't compile, with a remedy for the common
// mistakes. err is the error of match.Compile.
func PatternAdvice(language match.Language, pattern string, err error) string {
	advice := fmt.Sprintf("Correct the pattern (%s): %v.", language, err)
	compiles := func(language match.Language, pattern string) bool {
		_, err := match.Compile(language, pattern)
		return err == nil
	}
	switch {
	case strings.Contains(pattern, `(?\<`) || strings.Contains(pattern, "(?&lt;"):
		return advice + " Write the < of a look-behind or a named group without an escape."
	case language != match.PCRE2 && compiles(match.PCRE2, pattern):
		return advice + ` If it is a PCRE2 pattern, add type="pcre2".`
	case compiles(language, strings.ReplaceAll(pattern, `\`, `\\`)):
		return advice + ` For a backslash, as in a Windows path, write \\.`
	}
	return advice
}
