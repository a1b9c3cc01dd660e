package silencedraft

import (
	"encoding/json"
	"errors"
	"regexp/syntax"
	"strconv"
	"strings"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/analysis/rules/rulexml"
	"testudo/internal/analysis/rules/sigma"
	"testudo/internal/platform/lazyregexp"
	"testudo/internal/platform/sorted"
)

// Summary says what a saved silence silences, and why.
type Summary struct {
	Rule       int         `json:"rule"`
	Conditions []Condition `json:"conditions"`
	Reason     string      `json:"reason"`
	Author     string      `json:"author"`
}

// Condition is one test of a silence.
type Condition struct {
	Field     string `json:"field"`
	Value     string `json:"value"`
	IsPattern bool   `json:"is_pattern,omitempty"`
}

// The fields of conditions that say where an event comes from.
const (
	AgentName = "agent"
	AgentID   = "agent ID"
	Location  = "location"
	HostName  = "hostname"
)

// String returns the condition for people, such as "srcip is 192.0.2.1".
func (c Condition) String() string {
	if c.IsPattern {
		return c.Field + " matches " + c.Value
	}
	return c.Field + " is " + c.Value
}

var errEdited = errors.New("its file was edited into another form; read the file to see what it does")

// Read summarises the file of a silence. It parses the rule or filter itself, so it also reads the
// files of Testudo 0.3, and edited values. It fails if a summary would leave something out.
func Read(f File) (Summary, error) {
	if ruleset.IsSigma(f.Name) {
		return readFilter(f)
	}
	return readRule(f)
}

var titleForm = lazyregexp.New(`^Silences rule (\d+): (?:(.*) )?\(by (.*)\)$`)

// readTitle fills in the reason and the author, and returns the rule that the title names, or 0.
func (s *Summary) readTitle(title string) (rule int) {
	parts := titleForm.FindStringSubmatch(title)
	if parts == nil {
		s.Reason = title
		return 0
	}
	s.Reason, s.Author = parts[2], parts[3]
	rule, _ = strconv.Atoi(parts[1]) // the pattern admits only digits
	return rule
}

// originals undoes lookalikes.
var originals = strings.NewReplacer("‹", "<", "›", ">", "＄", "$")

func readRule(f File) (s Summary, err error) {
	roots, err := rulexml.Parse(f.Name, []byte(f.Text))
	if err != nil || len(roots) != 1 || len(roots[0].Children) != 1 {
		return Summary{}, errEdited
	}
	for _, e := range roots[0].Children[0].Children {
		switch negate, _ := e.Attr("negate"); {
		case negate == "yes":
			return Summary{}, errEdited
		case e.Is("if_sid"):
			s.Rule, _ = strconv.Atoi(strings.TrimSpace(e.Text)) // 0 is refused below
		case e.Is("description"):
			s.readTitle(originals.Replace(e.Text))
		case !e.Is("options"):
			s.Conditions = append(s.Conditions, readElement(e))
		}
	}
	if s.Rule == 0 {
		return Summary{}, errEdited
	}
	return s, nil
}

var (
	agentForm = lazyregexp.New(`^\^\\\((.*)\\\)$`)
	exactForm = lazyregexp.New(`^\^(.*?)(?: \*)?\\z$`)
	startForm = lazyregexp.New(`^\^\(\?=(.*?)(?:\\z)?\)$`)
)

// readElement reverses addOrigin, fieldCondition and testInLog.
func readElement(e *rulexml.Element) Condition {
	field := strings.ToLower(e.Name)
	switch field {
	case "srcip", "dstip":
		return Condition{Field: field, Value: e.Text}
	case "field":
		field, _ = e.Attr("name")
		if field == event.HostField {
			field = HostName
		}
	case Location:
		if name, ok := literalIn(agentForm.FindStringSubmatch(e.Text)); ok {
			return Condition{Field: AgentName, Value: name}
		}
	case "regex":
		if start, ok := literalIn(startForm.FindStringSubmatch(e.Text)); ok {
			return Condition{Field: "the log's start", Value: start}
		}
	}
	return readPattern(field, e.Text)
}

func readPattern(field, pattern string) Condition {
	if value, ok := literalIn(exactForm.FindStringSubmatch(pattern)); ok {
		return Condition{Field: field, Value: value}
	}
	return Condition{Field: field, Value: pattern, IsPattern: true}
}

// literalIn parses the first submatch as a pattern, and returns its text if the pattern is a literal.
func literalIn(submatches []string) (_ string, ok bool) {
	if submatches == nil {
		return "", false
	}
	parsed, err := syntax.Parse(submatches[1], syntax.Perl)
	if err != nil || parsed.Op != syntax.OpLiteral || parsed.Flags&syntax.FoldCase != 0 {
		return "", false
	}
	bytes := make([]byte, len(parsed.Rune))
	for i, r := range parsed.Rune {
		bytes[i] = byte(r)
	}
	if literal(string(bytes)) == submatches[1] { // in XML, an escape stands for a byte
		return string(bytes), true
	}
	return string(parsed.Rune), true
}

// originFields maps the filters' fields for an event's origin to their names in a Condition.
var originFields = map[string]string{"_agent": AgentID, "_location": Location, "_host": HostName, "_hostname": HostName}

var withoutEscapes = strings.NewReplacer(`\\`, `\`, `\*`, "*", `\?`, "?")

func readFilter(f File) (s Summary, _ error) {
	documents, broken := sigma.JSON(sigma.File{Text: []byte(f.Text)})
	if broken != nil || len(documents) != 1 {
		return s, errEdited
	}
	var d struct {
		Title  string
		Filter struct {
			Silenced  map[string]string
			Condition string
		}
	}
	if json.Unmarshal(documents[0], &d) != nil || d.Filter.Condition != "silenced" {
		return s, errEdited
	}

	s.Rule = s.readTitle(d.Title)
	for _, key := range sorted.Keys(d.Filter.Silenced) {
		value := d.Filter.Silenced[key]
		field, modifier, _ := strings.Cut(key, "|")
		if origin, ok := originFields[field]; ok {
			field = origin
		}
		switch plain := withoutEscapes.Replace(value); {
		case modifier == "re":
			s.Conditions = append(s.Conditions, readPattern(field, value))
		case modifier == "cased" && wildcards.Replace(plain) == value:
			s.Conditions = append(s.Conditions, Condition{Field: field, Value: plain})
		default:
			return Summary{}, errEdited
		}
	}
	return s, nil
}
