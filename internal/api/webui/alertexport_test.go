package webui

import (
	"bufio"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"testudo/internal/api/call/rbac"
	"testudo/internal/api/functions/alertsearch"
)

func TestCSVCells_KeepText(t *testing.T) {
	cells := csvCells(&alertsearch.Row{JSON: `{"full_log":"a;=1\n@b;\"+c; -d"}`})
	if got, want := cells[len(cells)-2:], []string{"a;'=1\n'@b;\"'+c; -d", `{"full_log":"a\u003b=1\n@b\u003b\"+c\u003b -d"}`}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestExportsAreBounded(t *testing.T) {
	var h Handler
	h.exports.Store(maxExports)
	r := &request{Request: httptest.NewRequestWithContext(t.Context(), http.MethodGet, exportPath+"?format=csv", nil)}
	r.who.Permissions = must(rbac.Parse(nil))
	err := must(h.exportAlerts(r)).download(httptest.NewRecorder())
	if err == nil || h.explain(err).Status != http.StatusTooManyRequests || h.exports.Load() != maxExports {
		t.Errorf("got %v, and %d exports are running", err, h.exports.Load())
	}
}

func TestExport_NodeFailsHalfway(t *testing.T) {
	const gap = `{"error":"INCOMPLETE: The alerts of b are missing. It left."}` + "\n"
	const note = `{"error":"INCOMPLETE: Some alerts may be missing. From the indexer."}` + "\n"
	pages := map[string]*alertsearch.Result{
		"":  {Rows: []alertsearch.Row{{JSON: "1"}}, Older: "2"},
		"2": {Rows: []alertsearch.Row{{JSON: "2"}}, Older: "3", Gaps: []alertsearch.Gap{{Node: "b", Reason: "It left."}}},
		"3": {Rows: []alertsearch.Row{{JSON: "3"}}, Notes: []string{"From the indexer."}},
	}
	for acceptsGaps, want := range map[bool]string{true: "1\n2\n3\n" + gap + note, false: "1\n" + gap + `{"error":"INCOMPLETE: The export broke off here."}` + "\n"} {
		e := &export{format: exportFormats["jsonl"], noun: "alert", acceptsGaps: acceptsGaps, search: func(q alertsearch.Query) (*alertsearch.Result, error) { return pages[q.Cursor], nil }}
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			if err := e.send(w, "a.jsonl"); err != nil {
				t.Error(err)
			}
		}))
		t.Cleanup(server.Close)
		answer, err := server.Client().Do(must(http.NewRequestWithContext(t.Context(), http.MethodGet, server.URL, nil)))
		if err != nil {
			t.Fatal(err)
		}
		got, err := io.ReadAll(answer.Body)
		_ = answer.Body.Close()
		if string(got) != want || (err == nil) != acceptsGaps {
			t.Errorf("got %q and the error %v, want %q", got, err, want)
		}
	}
}

func TestExport_EscapesControlCharacters(t *testing.T) {
	for name, format := range exportFormats {
		var file strings.Builder
		w := bufio.NewWriter(&file)
		format.alert(w, &alertsearch.Row{JSON: "{\"full_log\":\"\\u001b\u009b\u202e\"}"})
		format.warning(w, "\x1b\u009b")
		w.Flush()
		if strings.ContainsAny(file.String(), "\x1b\u009b\u202e") || !strings.Contains(file.String(), `\u001b\u009b\u202e`) {
			t.Errorf("%s: %q", name, file.String())
		}
	}
}
