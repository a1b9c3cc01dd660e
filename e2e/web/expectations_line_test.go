package web

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"testudo/internal/api/call/rbac"
	"testudo/internal/api/contract"
	"testudo/internal/testkit/apitest"
	"testudo/internal/testkit/recording"
)

// expectation is one request with its expected answer.
type expectation struct {
	ID      string // "MODULE-TEST.STAGE", followed by ".COMBINATION" for a parameterised test
	Method  string
	Path    string
	Params  map[string]any
	Headers map[string]string
	Body    *struct {
		JSON any
		Raw  *string
	}
	Expect struct {
		Status  any // a number, or a list of acceptable numbers
		JSON    any
		Headers map[string]string
	}
	Saves       map[string]string
	Verify      []verification
	DelayBefore float64 `json:"delay_before_s"`
	DelayAfter  float64 `json:"delay_after_s"`
	MaxRetries  int     `json:"max_retries"`
	Env         []string
	Role        string
	DependsOn   []string `json:"depends_on"`
	SourceFile  string   `json:"source_file"`
}

// verification names a function from checks, and the arguments to call it with.
type verification struct {
	Function string
	Args     map[string]any
	Saves    bool
}

// test returns the name of the line's test, which is its id up to the first dot.
func (l *expectation) test() string {
	test, _, _ := strings.Cut(l.ID, ".")
	return test
}

// accepts reports whether status is one of the HTTP statuses that the line expects.
func (l *expectation) accepts(status int) bool {
	return slices.Contains(asList(l.Expect.Status), any(json.Number(strconv.Itoa(status))))
}

// tag returns the tag of the line's operation.
func (l *expectation) tag() string {
	if op, _, err := contract.Match(l.Method, l.Path); err == nil {
		return op.Tag
	}
	return "(no operation)"
}

// expectationModule groups the lines that come from one source file.
type expectationModule struct {
	name  string // such as "agent_GET"
	lines []*expectation
}

// readModules reads a file of expectations, one per line. Unknown JSON members are an
// error.
func readModules(t *testing.T, path string) (modules []*expectationModule) {
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	byFile := map[string]*expectationModule{}
	number := 0
	for text := range bytes.Lines(text) {
		number++
		l := new(expectation)
		if err := decodeJSON(text, l); err != nil {
			t.Fatalf("%s:%d: %v", path, number, err)
		}
		if byFile[l.SourceFile] == nil {
			name, _, _ := strings.Cut(l.ID, "-")
			byFile[l.SourceFile] = &expectationModule{name: name}
			modules = append(modules, byFile[l.SourceFile])
		}
		byFile[l.SourceFile].lines = append(byFile[l.SourceFile].lines, l)
	}
	return modules
}

// decodeJSON decodes JSON strictly, and keeps the text of numbers.
func decodeJSON(text []byte, v any) error {
	d := json.NewDecoder(bytes.NewReader(text))
	d.DisallowUnknownFields()
	d.UseNumber()
	return d.Decode(v)
}

var (
	restrictedRole = regexp.MustCompile(`^testing\(rbac:(white|black):(\w+)\)$`)
	usesRuleset    = regexp.MustCompile(`^/(rules|decoders|lists|logtest)|/validation$|/(rules|decoders)$`)
)

// fixtureOptions returns the options for the cluster on which a module runs. To save time,
// Wazuh's ruleset is installed only for modules that query it.
func (m *expectationModule) fixtureOptions(t *testing.T) apitest.FixtureOptions {
	o := apitest.FixtureOptions{Users: apitest.Users{Extra: strings.Contains(m.name, "security")}}
	for _, l := range m.lines {
		if usesRuleset.MatchString(l.Path) && !strings.HasPrefix(l.Path, "/security") {
			o.Ruleset = recording.Path(t, "data/ruleset")
		}
		if role := restrictedRole.FindStringSubmatch(l.Role); role != nil && o.Users.Mode == "" {
			o.Users.Mode, o.Users.Policies = rbac.Mode(role[1]), readPolicies(t, role[1], role[2])
		}
	}
	return o
}

// readPolicies returns the policies of a restricted role.
func readPolicies(t *testing.T, mode, module string) []json.RawMessage {
	var all map[string]map[string][]json.RawMessage
	if err := json.Unmarshal(recording.Read(t, "spec/api-expectations-rbac.json"), &all); err != nil {
		t.Fatal(err)
	}
	policies, ok := all[mode][module]
	if !ok {
		t.Fatalf("there are no policies for the mode %s and the module %s", mode, module)
	}
	return policies
}

// targetOf returns the path and query, encoded as Python's library "requests" does.
func targetOf(path string, params map[string]any) string {
	if _, err := url.PathUnescape(path); err != nil {
		path = strings.ReplaceAll(path, "%", "%25")
	}
	query := url.Values{}
	for name, value := range params {
		for _, v := range asList(value) {
			switch v {
			case nil:
			case true:
				query.Add(name, "True")
			case false:
				query.Add(name, "False")
			default:
				query.Add(name, fmt.Sprint(v))
			}
		}
	}
	return strings.TrimSuffix(path+"?"+query.Encode(), "?")
}

// asList returns a list unchanged, and wraps any other value in a list.
func asList(v any) []any {
	if list, ok := v.([]any); ok {
		return list
	}
	return []any{v}
}
