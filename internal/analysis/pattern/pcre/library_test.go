package pcre

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"testudo/internal/testkit/long"
	"testudo/internal/testkit/need"
)

// question is a pattern with some texts.
type question struct {
	pattern string
	texts   []string
}

// askLibrary returns the answers of the system's libpcre2, as testdata/libpcre2.py
// describes them. It turns off automatic possessification, which in release 10.42 loses
// matches of patterns such as .+\R and a(?R)?b+.
func askLibrary(t *testing.T, questions []question) (answers [][][]int) {
	t.Helper()
	var input bytes.Buffer
	for _, q := range append(questions, question{pattern: `(?(VERSION=10.42)|(*F))`, texts: []string{""}}) {
		fmt.Fprintf(&input, "%x", "(*NO_AUTO_POSSESS)"+q.pattern)
		for _, text := range q.texts {
			fmt.Fprintf(&input, ",%x", text)
		}
		input.WriteByte('\n')
	}
	script := exec.CommandContext(t.Context(), need.Python.Require(t), "testdata/libpcre2.py")
	script.Stdin = &input
	output, err := script.Output()
	if err != nil {
		need.Python.Skip(t, "it can't use libpcre2-8.so.0")
	}
	for line := range bytes.Lines(output) {
		var a [][]int
		if err := json.Unmarshal(line, &a); err != nil {
			t.Fatal(err)
		}
		answers = append(answers, a)
	}
	if answers[len(questions)][0][0] < 0 {
		need.Python.Skip(t, "its libpcre2 isn't release 10.42")
	}
	return answers
}

// compareWithLibrary checks that each pattern that libpcre2 accepts compiles, and gives the
// same results.
func compareWithLibrary(t *testing.T, questions []question) {
	t.Helper()
	failures := 0
	for i, answers := range askLibrary(t, questions)[:len(questions)] {
		if answers == nil {
			continue
		}
		if err := compareAnswers(questions[i], answers); err != nil {
			t.Errorf("%q: %v", questions[i].pattern, err)
			failures++
			if failures == 20 {
				return
			}
		}
	}
}

func compareAnswers(q question, answers [][]int) error {
	r, err := Compile(q.pattern)
	if err != nil {
		return err
	}
	for i, text := range q.texts {
		end, groups, ok := r.Find(text, nil, nil)
		if answers[i][0] < -1 || end == GaveUp {
			continue // one of the two has reached a limit
		}
		wantEnd, want := none, []string(nil)
		if at := answers[i][1:]; len(at) > 0 {
			wantEnd, want = at[1]-1, submatches(text, at)
		}
		if !ok {
			end = none
		}
		switch quickEnd, _ := r.End(text, nil); {
		case end != wantEnd || !slices.Equal(groups, want):
			return fmt.Errorf("in %.60q: got %d %.20q, want %d %.20q", text, end, groups, wantEnd, want)
		case r.Match(text) != ok || ok && quickEnd != end:
			return fmt.Errorf("in %.60q: Match or End disagrees with Find", text)
		case ok && slices.ContainsFunc(r.Needs(), func(literals []string) bool { return !containsOne(text, literals) }):
			return errors.New("a matching text lacks the pattern's literals")
		}
	}
	return nil
}

func TestFind_CasesAsLibrary(t *testing.T) {
	long.SkipUnderRace(t)
	questions := make([]question, len(findCases))
	for i, tc := range findCases {
		questions[i] = question{tc.pattern, []string{tc.text}}
	}
	compareWithLibrary(t, questions)
}

// grammar generates patterns and texts from lists of parts, separated by blanks.
type grammar struct {
	starts, atoms, opens, counts, letters string
	length                                int // of a text, at most
}

const (
	plainAtoms  = `a a b b c ab abc A . [ab] [^a] \w \W \d \s \b \B ^ $ \z \Z \n (?i) (?m) (?s) \R`
	plainOpens  = `( ( (?: (?: (?i:`
	lookOpens   = ` (?= (?! (?> (?<= (?<! (?|`
	plainCounts = `_ _ _ _ _ _ * + ? *? +? ?? {2} {1,3} {0,2}? {2,}`
	allCounts   = plainCounts + ` *+ ++ ?+ {1,2}+`
)

var grammars = map[string]grammar{
	"regular":     {`_ _ (?m) (?i)`, plainAtoms, plainOpens, plainCounts, `a a b b c A 1 - \n`, 12},
	"look-around": {`_ (a|b)? (.)`, plainAtoms + ` \1 \1 \2 \K \g-1`, plainOpens + lookOpens, allCounts, `a a b b c A - \n`, 12},
	"long texts": {`_ _ (?m)`, plainAtoms + ` 1 1 ca1 [ab]{9} [^1]{70} [^1]{300,} .{0,90}1 1.{0,40}1`, plainOpens + ` (?= (?<!`, plainCounts,
		strings.Repeat(`aaa bbb ab - `, 40) + `c 1 \n`, 900},
	"word lists": {`_ _ (?i) \b ^`, `a|b ab|a|abc b|ab|bc|a \bab|\ba|\bc [ab]c|[ab]|bb|ac abc|Ab|aB|abcc .a|b|.b|| a b c $ ` +
		strings.Repeat(`.*ab|a+c|.*?B|a+b|ca|.+-|`, 6) + `c`, plainOpens + ` (?<=`, `_ _ _ _ + ?`, `a b c A B -`, 10},
	"subroutines": {`(a|b(?1)?) (?<n>ab?) (?J)(?<n>a)?(?<n>b)? (?(DEFINE)(?<n>a+|b))`, `a b c . (?1) (?1) (?2) (?&n) \g<-1> (?+1) a(?R)?b \1 \2 \k<n> $`,
		plainOpens + lookOpens + ` (?(1) (?(<n>) (?(R) (?(R1) (?(?=a) (?(?<!b) (?(?!(a)) (?* (?<*`, allCounts, `a a b b c`, 8},
	"verbs": {`(b)? (a(*THEN)b|a(*PRUNE)c|b)? (a+(*ACCEPT)b|b+(*COMMIT)c|.(*SKIP)a)??`, `a a b b c . . (?1) (*ACCEPT) (*F) (*COMMIT) (*PRUNE) (*SKIP) (*:m) (*SKIP:m)`,
		plainOpens + ` (?= (?! (?> (?(?=a) (*napla:`, plainCounts, `a a b b c`, 8},
	"(*THEN)": {`_ (a(*THEN)b)?`, `a a b b c . . (*THEN) (*THEN) (*PRUNE) (*F)`, plainOpens + ` (?>`, plainCounts, `a a b b c`, 8},
	"Unicode": {`(*UTF) (*UTF)(?i) (*UTF)(*UCP) (*UTF)(*UCP)(?i) (*UCP)(?i) (?i)`,
		`a k ä Я σ . \w \W \d \s \S \h \V \b \B \R \X \pL \p{Lu} \P{Ll} \p{Greek} [ä-я] [^äk] [\x{3a3}\d] [[:alpha:]] [[:^lower:]] [[:punct:]] [[:graph:]] \1`,
		plainOpens + lookOpens + ` (*sr:`, allCounts, "a K ä Ä я Я σ ς Σ \u212a ٣ 1 € 𝄞 \u2028 \u3000 - \\n", 8},
	"newlines": {`(*CR) (*CRLF) (*ANYCRLF) (*ANY)(?m) (*CRLF)(?m) (*ANYCRLF)(?m) (*NUL)(?m) (*BSR_ANYCRLF) (*NOTEMPTY) (*NOTEMPTY_ATSTART)`,
		`a . . \N ^ $ \Z \R \n \r \K`, plainOpens, plainCounts, `a \r \n \r\n \v \0`, 6},
	"syntax": {`_ _ (?x) (?xx) (*UTF) (a)`, `a b - - [ [ [^ ] ] ( ) (? (?# \Q \E \ \d \8 \1 \12 \g \k \x \x4 \c \o \N { } {1} {,2} 1 , ^ : < > ' # \s + ? i x P = [:digit:] [[:<:]] (?C1) \040`,
		``, `_`, `a b - ] [ ^ 1 8 \s g { \n`, 4},
}

var blanksAndLineEnds = strings.NewReplacer(`\n`, "\n", `\r`, "\r", `\v`, "\v", `\0`, "\x00", `\s`, " ")

func pick(r *rand.Rand, list string) string {
	words := strings.Split(list, " ")
	return strings.TrimPrefix(words[r.IntN(len(words))], "_")
}

func (g *grammar) pattern(r *rand.Rand, depth int) string {
	var text strings.Builder
	for range 1 + r.IntN(3) {
		switch kind := r.IntN(10); {
		case depth > 0 && g.opens == "":
			text.WriteString(g.pattern(r, depth-1))
		case depth > 0 && kind < 2:
			text.WriteString(pick(r, g.opens) + g.pattern(r, depth-1) + ")")
		case depth > 0 && kind < 4:
			text.WriteString(pick(r, g.opens) + g.pattern(r, depth-1) + "|" + g.pattern(r, depth-1) + ")")
		default:
			text.WriteString(pick(r, g.atoms))
		}
		text.WriteString(pick(r, g.counts))
	}
	return text.String()
}

// question generates a pattern and its texts. It turns off the library's shortcuts to the
// start of a match, which change the results of a few patterns.
func (g *grammar) question(r *rand.Rand) question {
	q := question{pattern: "(*NO_START_OPT)" + pick(r, g.starts) + g.pattern(r, 2)}
	if g.opens == "" {
		q.pattern = strings.ReplaceAll(q.pattern, `\s`, " ")
	}
	letters := strings.Split(g.letters, " ")
	for range 8 {
		var text strings.Builder
		for range r.IntN(g.length + 1) {
			text.WriteString(letters[r.IntN(len(letters))])
		}
		q.texts = append(q.texts, blanksAndLineEnds.Replace(text.String()))
	}
	return q
}

func TestFind_GeneratedAsLibrary(t *testing.T) {
	long.SkipUnderRace(t)
	var questions []question
	for _, g := range grammars {
		r := rand.New(rand.NewPCG(1, 2))
		for range long.Pick(300, 10_000) / (1 + g.length/30) {
			questions = append(questions, g.question(r))
		}
	}
	compareWithLibrary(t, questions)
}
