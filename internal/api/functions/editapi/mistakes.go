package editapi

import (
	"context"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"testudo/internal/analysis/author/rulecheck"
	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/lazyregexp"
)

// Mistake is a mistake in a text.
type Mistake struct {
	Line    int    `json:"line"` // 0 if it isn't in one line of this text
	Text    string `json:"text"`
	Refuses bool   `json:"refuses"` // the master wouldn't store the text
}

// maxMistakes bounds the findings about one text.
const maxMistakes = 100

type checkArgs struct {
	pathArgs
	Text string `json:"text" required:"true"`
}

func (a *API) getMistakes(ctx context.Context, c *dapi.Call, args checkArgs) (result.Result, error) {
	f, err := parsePath(args.Path)
	if err != nil {
		return nil, err
	}
	if err := a.checkChange(c, f, f.create); err != nil {
		return nil, err
	}
	err = checkPlain(args.Text)
	if err == nil {
		err = a.storeOf(f).CheckText(ctx, f.path, args.Text)
	}
	switch {
	case err != nil:
		return result.Data([]Mistake{refusalOf(err)})
	case f.kind == groups:
		return result.Data(agentConfWarnings(args.Text))
	}
	return result.Data(a.findings(c, f, args.Text))
}

// findings returns the warnings about a text. They don't prevent a save.
func (a *API) findings(c *dapi.Call, f file, text string) []Mistake {
	mistakes := []Mistake{}
	all := a.cfg.Findings(f.path, []byte(text))
	for _, finding := range all[:min(len(all), maxMistakes)] {
		if m := mistakeOf(c, f, finding); !slices.Contains(mistakes, m) {
			mistakes = append(mistakes, m)
		}
	}
	if more := len(all) - maxMistakes; more > 0 {
		mistakes = append(mistakes, Mistake{Text: fmt.Sprintf("There are %d more findings.", more)})
	}
	return mistakes
}

// mistakeOf words a finding for the user who edits f.
func mistakeOf(c *dapi.Call, f file, finding *rulecheck.Finding) Mistake {
	text := strings.TrimSpace(finding.Text + " " + finding.Advice)
	isCaused := slices.ContainsFunc(finding.Causes, func(p rulecheck.Place) bool { return p.File == f.path })
	isReadable := mayRead(c, finding.File)
	switch {
	case finding.File == f.path:
		return Mistake{Line: finding.Line, Text: text}
	case isCaused && isReadable:
		return Mistake{Text: finding.String() + ": " + text}
	case isCaused:
		return Mistake{Text: fmt.Sprintf("The text causes the finding %s in another file.", finding.Name)}
	case isReadable:
		return Mistake{Text: "Another file keeps the ruleset from loading. " + finding.String() + ": " + text}
	}
	return Mistake{Text: "Another file, which you may not read, keeps the ruleset from loading. Tell an administrator."}
}

// mayRead reports whether the user may read a file of the ruleset.
func mayRead(c *dapi.Call, name string) bool {
	if ruleset.IsSilence(name) {
		return MayQuote(c.Permissions, name)
	}
	if f, err := parsePath(name); err == nil {
		return f.require(c, f.read) == nil
	}
	other := file{name: path.Base(name)} // its directory doesn't tell its kind
	return other.require(c, rules.read, decoders.read) == nil
}

// otherFilePrefix begins the error of an upload that breaks another file.
const otherFilePrefix = "with this content, "

// lineNumber matches the line number in an upload's error, which is plain text, as in Wazuh.
var lineNumber = lazyregexp.New(`\bline (\d{1,9})\b`)

// refusalOf converts an upload's error to a Mistake.
func refusalOf(err error) Mistake {
	m := Mistake{Text: err.Error(), Refuses: true}
	if f, ok := errcode.As(err); ok {
		m.Text = f.Message()
	}
	place := lineNumber.FindStringSubmatch(m.Text)
	if place == nil || strings.Contains(m.Text, otherFilePrefix) {
		return m
	}
	m.Line, _ = strconv.Atoi(place[1]) // the pattern admits only digits
	if _, reason, ok := strings.Cut(m.Text, ": "+place[0]+": "); ok {
		m.Text = reason
	}
	return m
}
