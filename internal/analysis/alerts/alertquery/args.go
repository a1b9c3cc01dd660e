package alertquery

import (
	"fmt"
	"slices"
	"strings"
)

// Join returns the query that a command's arguments form. A single argument is the query itself.
// Of several, each is one condition. The shell has removed the quotes around an argument with
// spaces, so plain words become a phrase again.
func Join(args []string) (string, error) {
	if len(args) == 1 {
		return args[0], nil
	}
	parts := slices.Clone(args)
	for i, arg := range args {
		words := strings.Fields(arg)
		plain := slices.DeleteFunc(slices.Clone(words), func(word string) bool {
			isOperator := slices.Contains([]string{"and", "or", "not"}, strings.ToLower(word))
			return strings.ContainsAny(word, ":*") || isOperator
		})
		switch {
		case len(words) == 0: // an unset variable must not widen the search
			return "", fmt.Errorf("argument %d of the query is empty", i+1)
		case len(words) == 1:
		case len(plain) == 0 || strings.ContainsAny(arg, `"()`):
			if parsed, err := Parse(arg); err == nil && len(parsed.Args) > 1 {
				parts[i] = "(" + arg + ")"
			}
		case len(plain) == len(words):
			parts[i] = Quote(arg)
		default:
			return "", fmt.Errorf(`'%s' can be a phrase or several conditions; write '"%[1]s"' or '(%[1]s)', or 'FIELD:"a value with spaces"'`, arg)
		}
	}
	return strings.Join(parts, " "), nil
}

// Mark returns two lines: the part of the query around the mistake, and carets under the mistake.
func (e *Error) Mark() (line, carets string) {
	const context = 60 // characters on each side
	before := []rune(e.Query[:e.Start])
	wrong := []rune(e.Query[e.Start:e.End])
	after := []rune(e.Query[e.End:])
	if len(before) > context {
		before = append([]rune("…"), before[len(before)-context:]...)
	}
	if len(wrong) > context {
		wrong, after = wrong[:context], []rune("…")
	} else if len(after) > context {
		after = append(after[:context], '…')
	}
	toSpaces := strings.NewReplacer("\t", " ", "\r", " ", "\n", " ")
	line = toSpaces.Replace(string(before) + string(wrong) + string(after))
	return line, strings.Repeat(" ", len(before)) + strings.Repeat("^", max(len(wrong), 1))
}
