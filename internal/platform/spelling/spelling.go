// Package spelling suggests the intended name for a mistyped one.
package spelling

import (
	"slices"
	"sort"
	"strings"
)

// maxSuggestions is the maximum number of names that Closest returns.
const maxSuggestions = 3

// Closest returns the known names that are nearest to word, in alphabetical order. It
// returns nothing if no name is near enough to be a likely typing error. It ignores
// letter case, and also matches names that begin with word.
func Closest(word string, known []string) []string {
	word = strings.ToLower(word)
	allowed := min((len(word)+1)/3, 2)
	best := allowed + 1 // start with the worst acceptable rank, which a mere prefix match gets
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
	sort.Strings(found)
	found = slices.Compact(found)
	return found[:min(len(found), maxSuggestions)]
}

// Suggest returns "; did you mean NAME?" to append to an error message, or "" if no
// known name is similar to word.
func Suggest(word string, known []string) string { return Question(Closest(word, known)) }

// Question returns "; did you mean A or B?", or "" if names is empty.
func Question(names []string) string {
	if len(names) == 0 {
		return ""
	}
	return "; did you mean " + strings.Join(names, " or ") + "?"
}

// Distance returns the edit distance between a and b: the number of bytes to insert,
// delete, replace or swap with a neighbour. It returns limit+1 for any distance above
// limit.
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

// SuggestAmong returns a spelling suggestion for the first of words that isn't in
// known, or "" if there is none.
func SuggestAmong(known []string, words ...string) string {
	for _, word := range words {
		if !slices.Contains(known, word) {
			return Suggest(word, known)
		}
	}
	return ""
}
