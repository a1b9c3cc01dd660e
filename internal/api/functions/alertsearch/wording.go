package alertsearch

import (
	"bytes"
	"net/netip"
	"slices"
	"strings"

	"testudo/internal/platform/lazyregexp"
	"testudo/internal/platform/logging"
)

// omission takes the place of words that not all alerts are known to share.
const omission = "…"

// examplePrefix marks a description that may not fit all alerts. Nodes of release 0.4 send
// earlierExamplePrefix.
const (
	examplePrefix        = "Among others: "
	earlierExamplePrefix = "e.g. "
)

var (
	variable    = lazyregexp.New(`\$\([^)]*\)`) // in a rule's description
	addressLike = lazyregexp.New(`\d{1,3}(\.\d{1,3}){3}|[[:xdigit:]]*(:[[:xdigit:]]*)+:[[:xdigit:]]+|[[:xdigit:]:]+::`)
)

// commonText returns the words that two descriptions share, with "…" in place of the others.
func commonText(a, b string) string {
	if a == b {
		return a
	}
	left, right := wordsOf(a), wordsOf(b)
	shared := make([][]int, len(left)+1) // the length of the longest common subsequence of left[i:] and right[j:]
	shared[len(left)] = make([]int, len(right)+1)
	for i := range slices.Backward(left) {
		shared[i] = make([]int, len(right)+1)
		for j := range slices.Backward(right) {
			shared[i][j] = max(shared[i+1][j], shared[i][j+1])
			if left[i] == right[j] {
				shared[i][j] = shared[i+1][j+1] + 1
			}
		}
	}
	var words []string
	for i, j := 0, 0; i < len(left) || j < len(right); {
		word := omission
		switch {
		case i == len(left) || j == len(right):
			i, j = len(left), len(right)
		case left[i] == right[j]:
			word = left[i]
			i++
			j++
		case shared[i+1][j] >= shared[i][j+1]:
			i++
		default:
			j++
		}
		words = append(words, word)
	}
	return joinWords(words)
}

// wordsOf splits a description. It shortens it first, because another node may have sent it.
func wordsOf(text string) []string { return strings.Fields(logging.Shorten(text, maxDescription)) }

// joinWords joins words, and reduces each run of words that contain an omission to one omission.
func joinWords(words []string) string {
	for i, word := range words {
		if strings.Contains(word, omission) {
			words[i] = omission
		}
	}
	areOmissions := func(a, b string) bool { return a == omission && b == omission }
	return strings.Join(slices.CompactFunc(words, areOmissions), " ")
}

// generalise returns a row's description without the values of its event, so that it also fits the
// rule's unread alerts. If the rule is gone or has changed, it omits all that may be such a value.
func (s *Store) generalise(row *Row) string {
	if text, ok := s.ruleWording(row.Rule, row.Description); ok {
		return text
	}
	text := row.Description
	longestFirst := func(a, b string) int { return len(b) - len(a) }
	for _, value := range slices.SortedFunc(slices.Values(row.quoted), longestFirst) {
		text = omit(text, value)
	}
	return omitAddresses(text)
}

// ruleWording returns a rule's description without its variables, if the rule yields description.
func (s *Store) ruleWording(rule int, description string) (string, bool) {
	written := s.cfg.Description(rule)
	fixed := strings.Split(variable.ReplaceAllString(written, omission), omission)
	if len(fixed) == 1 {
		return written, written == description
	}
	for _, part := range fixed {
		_, rest, found := strings.Cut(description, part)
		if !found && !strings.HasSuffix(description, omission) {
			return "", false
		}
		if found {
			description = rest
		}
	}
	return joinWords(wordsOf(strings.Join(fixed, omission))), true
}

// WithoutVariables returns a rule's description with "…" in place of variables such as $(srcip).
func WithoutVariables(description string) string {
	return joinWords(strings.Fields(variable.ReplaceAllString(description, omission)))
}

// isQuoted reports whether a description may have taken a value from the field at path.
func isQuoted(description string, path, value []byte) bool {
	return len(value) > 0 && !bytes.HasPrefix(path, []byte("rule.")) && !bytes.HasPrefix(path, []byte("decoder.")) &&
		len(value) <= len(description) && strings.Contains(description, string(value))
}

// omit replaces value in text, except inside a longer word.
func omit(text, value string) string {
	isInWord := func(i int) bool {
		if i < 0 || i >= len(text) {
			return false
		}
		c := text[i]
		return '0' <= c && c <= '9' || 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z'
	}
	var out strings.Builder
	for i := 0; i < len(text); {
		if strings.HasPrefix(text[i:], value) && !isInWord(i-1) && !isInWord(i+len(value)) {
			out.WriteString(omission)
			i += len(value)
			continue
		}
		out.WriteByte(text[i])
		i++
	}
	return out.String()
}

func omitAddresses(text string) string {
	text = addressLike.ReplaceAllStringFunc(text, func(found string) string {
		if _, err := netip.ParseAddr(found); err != nil {
			return found
		}
		return omission
	})
	return joinWords(wordsOf(text))
}

// asExample marks one alert's description as an example of count alerts, and removes its addresses.
func asExample(description string, count int) string {
	if count == 1 || description == "" {
		return description
	}
	return examplePrefix + omitAddresses(unmarked(description))
}

// unmarked returns a description without the mark of an example.
func unmarked(description string) string {
	return strings.TrimPrefix(strings.TrimPrefix(description, examplePrefix), earlierExamplePrefix)
}

// isReadable reports whether the shared words of some descriptions still say what happened: they
// must be more than half of the words of one of them.
func isReadable(shared, description string) bool {
	return 2*countWords(shared) > countWords(description)
}

func countWords(text string) int {
	return len(slices.DeleteFunc(wordsOf(text), func(word string) bool { return word == omission }))
}

// OneOfSeveral marks one alert's description as the title of several alerts. A marked one stays as it is.
func OneOfSeveral(description string) string {
	const mark = " (Others may differ.)"
	return strings.TrimSuffix(description, mark) + mark
}

// commonLabel merges two labels of a rule: it returns their shared words, or else a as an example.
func commonLabel(a, b string) string {
	shared := commonText(a, b)
	hasExample := unmarked(a) != a || unmarked(b) != b
	if hasExample || !isReadable(shared, a) {
		return asExample(a, 2)
	}
	return shared
}
