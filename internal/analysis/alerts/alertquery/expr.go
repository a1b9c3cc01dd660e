// Package alertquery is the language in which the web UI, the commands and the API search
// alerts (docs/reference/search.md#the-query-language). Parse reads a query, a Matcher tests
// lines of alerts.json against it, and AppendWords defines the words that an index must hold.
package alertquery

import (
	"fmt"
	"net/netip"
	"strings"

	"testudo/internal/platform/lazyregexp"
)

// Op is the kind of an Expr.
type Op uint8

// The first three kinds combine Expr.Args, and the others are conditions. A condition holds
// if any value of its field satisfies it.
const (
	And Op = iota // without Args, it matches every alert
	Or
	Not

	Words      // the value contains Parts as whole words, in any case
	Pattern    // the whole value equals Parts, in any case
	Exact      // the whole value equals Parts[0], byte for byte
	Range      // the value is a number from Min to Max
	Network    // the value is an address in Prefix; a text field only has to contain one
	HasAccount // one of the alert's accounts is Name in Domain, or is written as Parts
	InGroup    // the agent is in the group Parts[0] at present, or was at its removal
	OnNode     // the node Parts[0] raised the alert
)

// Expr is a parsed query, or a part of one.
type Expr struct {
	Op   Op
	Args []*Expr

	Field string // a path such as "data.srcip"; empty stands for every field that IsSearched

	// Parts holds the texts between the wildcards, so "a*" is "a" and "". For Words and
	// Pattern they are in the form that Normalise returns.
	Parts    []string
	Min, Max float64 // both included; infinite if open
	Prefix   netip.Prefix

	Name, Domain []string // of an account, in the form of Parts; Domain is nil for any or none
	IsOfUser     bool     // the query has the short name User here, whatever the Op
	NewName      string   // the short name that the query has here, if IsNewName
}

// Conditions calls f for each condition in e, from left to right.
func (e *Expr) Conditions(f func(*Expr)) {
	if e.Op > Not {
		f(e)
	}
	for _, arg := range e.Args {
		arg.Conditions(f)
	}
}

// Error is a mistake in a query.
type Error struct {
	Query      string
	Start, End int    // the bytes of Query that are wrong; equal if something is missing there
	Reason     string // what is wrong and what to do, in sentences
}

// Column returns the number of the character at which the mistake begins, from 1.
func (e *Error) Column() int { return len([]rune(e.Query[:e.Start])) + 1 }

func (e *Error) Error() string {
	return fmt.Sprintf("the query has a mistake at character %d: %s", e.Column(), e.Reason)
}

var plainText = lazyregexp.New(`^[\pL\pN_][\pL\pN_./@-]*$`)

// Quote returns text in a form that the language takes literally.
func Quote(text string) string {
	if plainText.MatchString(text) && !strings.Contains(text, "..") && !isKeyword(text) && !networkForm.MatchString(text) {
		return text
	}
	return `"` + strings.ReplaceAll(text, `"`, `""`) + `"`
}

// Term returns the condition that a field has exactly this value, such as rule.id:5710 or
// data.dstuser:=root. For User, it finds the account in any spelling.
func Term(field, value string) string {
	operator := ":="
	isNumber := value != "" && strings.Trim(value, "0123456789.") == "" && !IsText(field) // digits have no case
	if isNumber || field == User {
		operator = ":"
	}
	return Quote(field) + operator + Quote(value)
}

// All returns a query that requires each of the given queries. Empty ones are left out.
func All(queries ...string) string {
	var parts []string
	for _, q := range queries {
		if q = strings.TrimSpace(q); q != "" {
			parts = append(parts, q)
		}
	}
	for i, q := range parts {
		if e, err := Parse(q); len(parts) > 1 && err == nil && e.Op == Or && strings.ContainsAny(q, " \t\r\n()\"") {
			parts[i] = "(" + q + ")"
		}
	}
	return strings.Join(parts, " ")
}

// Parts returns a query for the alerts that contain each word of text, even inside a longer
// word. It reads no operators or fields from text.
func Parts(text string) string {
	words := strings.Fields(text)
	for i, word := range words {
		words[i] = "*" + Quote(word) + "*"
	}
	return strings.Join(words, " ")
}
