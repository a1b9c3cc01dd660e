// Package spelling suggests the intended name for a mistyped one.
package spelling

import (
	"slices"
	"strings"
)

// maxSuggestions is the number of names that Closest returns at most.
const maxSuggestions = 3

// Closest returns the known names that are nearest to word, in alphabetical order. It
// returns nothing if no name is near enough to be a likely typing error. It ignores
// letter case, and also matches names that begin with word.
func Closest(word string, known []string) []string {
	word = strings.ToLower(word)
	allowed := min((len(word)+1)/3, 2)
	best := allowed + 1 // the rank of a name that only begins with word
	var found []string
	for _, name := range known {
		lower := strings.ToLower(name)
		rank := Distance(word, lower, allowed)
		if rank > best || rank > allowed && (len(word) < 2 || !strings.HasPrefix(lower, word)) {
			continue
		}
		if rank < best {
			best, found = rank, nil
		}
		found = append(found, name)
	}
	slices.Sort(found)
	found = slices.Compact(found)
	return found[:min(len(found), maxSuggestions)]
}

// Suggest returns "; did you mean NAME?" for the end of an error message, or "" if
// no known name is near word.
func Suggest(word string, known []string) string { return Question(Closest(word, known)) }

// Question returns "; did you mean A or B?", or "" without names.
func Question(names []string) string {
	if len(names) == 0 {
		return ""
	}
	return "; did you mean " + strings.Join(names, " or ") + "?"
}

// Distance counts the bytes to insert, delete, replace or swap with a neighbour to
// turn a into b. It returns limit+1 for every distance above limit.
func Distance(a, b string, limit int) int {
	for a != "" && b != "" && a[0] == b[0] {
		a, b = a[1:], b[1:]
	}
	if a == "" || b == "" || limit == 0 {
		return min(len(a)+len(b), limit+1)
	}
	rest := min(Distance(a[1:], b, limit-1), Distance(a, b[1:], limit-1), Distance(a[1:], b[1:], limit-1))
	if len(a) > 1 && len(b) > 1 && a[0] == b[1] && a[1] == b[0] {
		rest = min(rest, Distance(a[2:], b[2:], limit-1))
	}
	return 1 + rest
}
