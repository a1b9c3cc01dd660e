package terminal

import "testudo/internal/platform/lazyregexp"

var shellSpecial = lazyregexp.New(`[^\w/.+:@%,\x{80}-\x{10FFFF}-]`)

// EscapeArg escapes a word of a suggested command for a shell. It uses backslashes instead of
// quotes, because the command is itself enclosed in quotes.
func EscapeArg(word string) string { return shellSpecial.ReplaceAllString(word, `\$0`) }
