package web

import (
	"fmt"
	"maps"
	"net/http"
	"runtime"
	"slices"
	"strings"
	"testing"

	"testudo/internal/api/contract"
	"testudo/internal/testkit/apitest"
	"testudo/internal/testkit/long"
)

// bombSize is the approximate size in bytes of the large documents from xmlBombs.
const bombSize = 256 << 10

// xmlBombs returns malicious documents that try to exhaust a parser or make it read a file.
// Each is derived from the document valid, in which TEXT marks where text may be inserted.
func xmlBombs(valid, file string) map[string]string {
	laughs := `<!ENTITY e0 "laugh">`
	for i := 1; i < 12; i++ {
		laughs += fmt.Sprintf(`<!ENTITY e%d "%s">`, i, strings.Repeat(fmt.Sprintf("&e%d;", i-1), 10))
	}
	var attributes, variables, definitions strings.Builder
	for i := 0; attributes.Len() < bombSize; i++ {
		fmt.Fprintf(&attributes, ` a%d="b"`, i)
	}
	for i := 0; definitions.Len() < bombSize/2; i++ {
		fmt.Fprintf(&definitions, `<var name="v%d">a</var>`, i)
	}
	variables.WriteString(`<var name="v0">laugh</var>`)
	for i := 1; i < 12; i++ {
		fmt.Fprintf(&variables, `<var name="v%d">%s</var>`, i, strings.Repeat(fmt.Sprintf("$v%d ", i-1), 10))
	}
	with := func(text string) string { return strings.Replace(valid, "TEXT", text, 1) }
	return map[string]string{
		"nested entities":   "<!DOCTYPE a [" + laughs + "]>" + with("&e11;"),
		"repeated entity":   `<!DOCTYPE a [<!ENTITY e "` + strings.Repeat("a", bombSize/2) + `">]>` + with(strings.Repeat("&e;", bombSize/6)),
		"external entity":   `<!DOCTYPE a [<!ENTITY e SYSTEM "file://` + file + `">]>` + with("&e;"),
		"external subset":   `<!DOCTYPE a SYSTEM "file://` + file + `">` + valid,
		"inclusion":         with(`<xi:include xmlns:xi="http://www.w3.org/2001/XInclude" parse="text" href="../../../outside/canary"/>`),
		"nested variables":  variables.String() + with("$v11"),
		"repeated variable": `<var name="v">` + strings.Repeat("a", 20_000) + "</var>" + with(strings.Repeat("$v ", 6000)),
		"many variables":    definitions.String() + `<var name="last">a</var>` + with(strings.Repeat("<a>$last</a>", bombSize/24)),
		"deep nesting":      with(strings.Repeat("<a>", bombSize/7) + strings.Repeat("</a>", bombSize/7)),
		"unclosed nesting":  with(strings.Repeat("<a>", bombSize/3)),
		"many attributes":   with("<a" + attributes.String() + "/>"),
		"many elements":     with(strings.Repeat("<a/>", bombSize/4)),
	}
}

// allocated returns how many bytes the process has allocated so far.
func allocated() uint64 {
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return stats.TotalAlloc
}

// Malicious XML must not use excessive memory or time. The time limit is the API's request
// timeout, whose status 500 fails the test. The test isn't parallel, because it measures
// the allocations of the whole process.
func TestBadInput_XMLBombs(t *testing.T) {
	long.Only(t, "measures the memory of the process, so no other test can run meanwhile")
	const mostBytes = 1500 * bombSize // generous, since the nodes load the whole ruleset about ten times in all
	w := startTarget(t, apitest.Users{})
	outside, check := w.plantCanaries()
	s := w.logIn(w.Nodes[1], apitest.User, apitest.UserPassword) // use a worker, so that most uploads also travel to another node
	for _, op := range operations() {
		if op.Body == nil || op.Body.Type != contract.String {
			continue
		}
		valid := s.valid(op)
		if !strings.Contains(valid.body, "TEXT") {
			valid.body += "<ossec_config><labels><label key=\"a\">TEXT</label></labels></ossec_config>\n"
		}
		bombs := xmlBombs(valid.body, outside+"/canary")
		for _, note := range slices.Sorted(maps.Keys(bombs)) {
			if w.skips(5) {
				continue
			}
			r, before := valid.withBody(bombs[note]).noted(note), allocated()
			a := s.doBad(r)
			read := contract.Find(http.MethodGet, op.Path) // nil for a mere check
			if a.Error == 0 && read != nil {               // the upload was accepted, so also read it back, which parses it again
				a = s.doBad(s.valid(read).noted("after " + note))
			}
			if used := allocated() - before; used > mostBytes || len(a.Body) > 10*bombSize {
				s.fail(r, a, fmt.Sprintf("it took %d MiB for an answer of %d KiB", used>>20, len(a.Body)>>10))
			}
			if strings.Contains(string(a.Body), canary) {
				s.fail(r, a, "the answer shows a canary")
			}
		}
	}
	check()
}

// markers are the JSON member names that make a Wazuh node decode an object as a function
// call or as another special type.
var markers = []string{
	`"__callable__"`, `"__wazuh_exception__"`, `"__wazuh_result__"`, `"__unhandled_exc__"`, `"__wazuh_datetime__"`, `"\u005f_callable_\u005F"`,
}

func TestBadInput_TypeMarkers(t *testing.T) {
	t.Parallel()
	w := startTarget(t, apitest.Users{})
	w.addOperator()
	sessions := []*apiSession{w.logIn(w.Nodes[0], operator, operatorPassword), w.logIn(w.Nodes[1], operator, operatorPassword)}
	before := w.steadyState()
	for _, s := range sessions {
		for _, op := range operations() {
			if op.Body == nil || op.Body.Type != contract.Object {
				continue
			}
			for _, r := range withMarkers(s.valid(op)) {
				if w.skips(5) {
					continue
				}
				if a := s.send(r); a.Status != http.StatusBadRequest || !strings.Contains(string(a.Body), "cluster protocol reserves") {
					s.fail(r, a, "not refused for its marker")
				}
			}
		}
	}
	if changed := stateChanges(before, w.state()); changed != nil {
		t.Errorf("the requests have changed %q", changed)
	}
}

// withMarkers returns requests with a type marker in the body or in one of its objects.
func withMarkers(valid apiRequest) (all []apiRequest) {
	for _, marker := range markers {
		marked := marker + `:{"__name__":"nothing","__module__":"nowhere"}`
		all = append(all, valid.withBody("{"+marked+","+valid.body[1:]).noted(marker))
		for _, m := range membersOf(valid.op) {
			if m.Type == contract.Object || m.Type == "" {
				all = append(all, valid.withMember(append(slices.Clone(m.path), "more"), "[{"+marked+"}]").noted(marker+" in "+m.Name))
			}
		}
	}
	return all
}
