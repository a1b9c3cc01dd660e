package apidocs

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"testudo/api"
	"testudo/internal/api/contract"
	"testudo/internal/testkit/long"
)

func get(target string) *httptest.ResponseRecorder {
	w := httptest.NewRecorder()
	Handler().ServeHTTP(w, httptest.NewRequest(http.MethodGet, "https://node:55000"+target, http.NoBody))
	return w
}

func TestPages(t *testing.T) {
	for _, c := range []struct {
		target      string
		status      int
		contentType string
		has         []string
		lacks       string
	}{
		{"/openapi.yaml", 200, "application/yaml", []string{api.OpenAPI}, ""},
		{"/ui/ui.css", 200, "text/css", []string{"prefers-color-scheme"}, ""},
		{"/ui/ui.js", 200, "text/javascript", []string{"use strict"}, ""},
		{"/ui/", 200, "text/html", []string{"Logging in", `href="/ui/listAgents"`, "deprecated"}, ""},
		{"/ui?q=RESTART+group", 200, "text/html", []string{"/ui/restartGroupAgents"}, "/ui/restartAgents"},
		{"/ui?q=agent:delete", 200, "text/html", []string{"/ui/deleteAgents"}, "/ui/listAgents"},
		{"/ui?q=%22><script>", 200, "text/html", []string{"No operation matches"}, "<script>"},
		{"/ui/listAgents", 200, "text/html", []string{"At most 100000.", "data.affected_items[].os.platform", "https://node:55000/agents", "<dt>1701</dt>"}, "`"},
		{"/ui/deleteAgents", 200, "text/html", []string{"/agents?agents_list=AGENTS_LIST&amp;status=STATUS"}, ""},
		{"/ui/createPolicy", 200, "text/html", []string{"policy.actions", "&#34;policy&#34;: {&#34;actions&#34;: []"}, ""},
		{"/ui/logIn", 200, "text/html", []string{"-u USER", "data-login"}, "$TOKEN"},
		{"/ui/nothing", 404, "text/html", []string{"No such operation"}, ""},
		{"/ui/assets/index.html", 404, "text/plain", nil, "{{"},
	} {
		w := get(c.target)
		if w.Code != c.status || !strings.HasPrefix(w.Header().Get("Content-Type"), c.contentType) || w.Header().Get("Content-Security-Policy") != policy {
			t.Errorf("%s: got %d, %v", c.target, w.Code, w.Header())
		}
		for _, text := range c.has {
			if !strings.Contains(w.Body.String(), text) {
				t.Errorf("%s lacks %.80q", c.target, text)
			}
		}
		if c.lacks != "" && strings.Contains(w.Body.String(), c.lacks) {
			t.Errorf("%s has %q", c.target, c.lacks)
		}
	}
}

func TestEveryOperationHasAPage(t *testing.T) {
	long.SkipUnderRace(t)
	index := get("/ui").Body.String()
	foreign := regexp.MustCompile(`(src|href|action)="(\w+:)?//|ZgotmplZ`)
	for _, op := range contract.All() {
		w := get("/ui/" + op.ID)
		if w.Code != http.StatusOK || !strings.Contains(index, `"/ui/`+op.ID+`"`) {
			t.Errorf("%s: status %d, or no link in the index", op, w.Code)
		}
		if found := foreign.FindString(w.Body.String()); found != "" {
			t.Errorf("%s: the page has %q", op, found)
		}
	}
}

// Every error number in the contract must have a message in package errcode.
func TestErrorNumbersHaveTexts(t *testing.T) {
	s, err := loadSite()
	if err != nil {
		t.Fatal(err)
	}
	var unknown []string
	for _, op := range s.reference.byID {
		for _, e := range slices.Concat(op.Errors, op.ItemErrors) {
			if strings.HasPrefix(e.Text, "Code ") {
				unknown = append(unknown, e.Number)
			}
		}
	}
	slices.Sort(unknown)
	if unknown != nil {
		t.Errorf("package errcode doesn't define %v", slices.Compact(unknown))
	}
}

func TestJSONEqualsYAML(t *testing.T) {
	var source, want, got any
	if err := yaml.Unmarshal([]byte(api.OpenAPI), &source); err != nil {
		t.Fatal(err)
	}
	encoded, err := json.Marshal(source)
	if err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(encoded, &want); err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(get("/openapi.json").Body.Bytes(), &got); err != nil {
		t.Fatal(err)
	}
	if !reflect.DeepEqual(got, want) {
		t.Error("/openapi.json differs from api/openapi.yaml")
	}
}
