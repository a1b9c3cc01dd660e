package httpapi

import (
	"encoding/json"
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"testudo/internal/api/access/audit"
	"testudo/internal/installation/layout"
)

var (
	loggedTime    = regexp.MustCompile(`\d{4}/\d\d/\d\d \d\d:\d\d:\d\d`)
	loggedSeconds = regexp.MustCompile(`\d+\.\d{3}s`)
)

// logged stops the server and returns the content of a log file, with timestamps and
// durations replaced by fixed text.
func (f *fixture) logged(name string) string {
	f.stop()
	return loggedSeconds.ReplaceAllString(loggedTime.ReplaceAllString(f.read(name), "TIME"), "0.000s")
}

func TestAccessLog(t *testing.T) {
	f := start(t, plainHTTP+"logs: {format: 'plain,json'}", nil)
	c := f.client(nil)
	c.do("POST /security/users?password=hunter2&q=a%3Db&q=c", strings.NewReader(`{"username":"é","Password":"hunter2"}`), asAnn)
	c.do("POST /agents/insert", strings.NewReader(`{"force":{"key":["hunter2"]},"list":[1,null]}`), asAnn)
	c.do("POST /events", strings.NewReader(`{"events": ["a", "b"]}`), asAnn)
	c.do(upload, strings.NewReader(`<key>hunter2</key>`), asAnn)
	c.do("POST /groups", strings.NewReader(`{"a": "`+strings.Repeat("x", maxLoggedBody)+`"}`), asAnn)
	c.do("POST /security/user/authenticate", nil, basic("a b\n:hunter2"))
	c.do("GET /a%0A%22b", nil, "Authorization: Bearer hunter2")
	c.do("GET /page/nodes", nil)
	plain, encoded := f.logged(layout.APILog), f.logged(layout.APIJSON)
	for _, want := range []string{
		`ann 127.0.0.1 "POST /security/users" with parameters {"password": "****", "q": "a=b"} and body {"username": "\u00e9", "Password": "****"} done in 0.000s: 200`,
		`ann 127.0.0.1 "POST /agents/insert" with parameters {} and body {"force": {"key": "****"}, "list": [1, null]} done in 0.000s: 200`,
		`ann 127.0.0.1 "POST /events" with parameters {} and body {"events": 2} done in 0.000s: 200`,
		`ann 127.0.0.1 "PUT /manager/configuration" with parameters {} and body {} done in 0.000s: 200`,
		`ann 127.0.0.1 "POST /groups" with parameters {} and body {"omitted_bytes": 16393} done in 0.000s: 200`,
		`a%20b\n 127.0.0.1 "POST /security/user/authenticate" with parameters {} and body {} done in 0.000s: 401`,
		`unknown_user 127.0.0.1 "GET /a\n%22b" with parameters {} and body {} done in 0.000s: 404`,
	} {
		if !strings.Contains(plain, "\nTIME INFO: "+want+"\n") {
			t.Errorf("no line %s in\n%s", want, plain)
		}
	}
	const want = `{"timestamp": "TIME", "levelname": "INFO", "data": {"type": "request", "payload": {"user": "ann", "ip": "127.0.0.1", "http_method": "POST", ` +
		`"uri": "POST /events", "parameters": {}, "body": {"events": 2}, "time": "0.000s", "status_code": 200}}}`
	if !strings.Contains(encoded, want) || strings.Contains(plain+encoded, "hunter2") || strings.Contains(plain, "/page/") {
		t.Errorf("%s%s", plain, encoded)
	}
	for line := range strings.Lines(encoded) {
		if !json.Valid([]byte(line)) {
			t.Errorf("not JSON: %s", line)
		}
	}
}

func TestAccessLog_Levels(t *testing.T) {
	for level, want := range map[string]string{
		"warning": "", "anything": `{"events": 1}`, "debug": `{"events": ["a"]}`, "debug2": `"Authorization": "****"`,
	} {
		f := start(t, plainHTTP+"logs: {level: "+level+"}", nil)
		f.client(nil).do("POST /events", strings.NewReader(`{"events":["a"]}`), asAnn).want(t, 200, "")
		if got := f.logged(layout.APILog); !strings.Contains(got, want) || (got == "") != (want == "") || strings.Contains(got, "good-ann") {
			t.Errorf("level %s:\n%s", level, got)
		}
	}
}

func TestAccessLog_RotatesBySize(t *testing.T) {
	f := start(t, plainHTTP+"logs: {max_size: {enabled: yes, size: 1024K}}", nil)
	c := f.client(nil)
	body := `{"a": "` + strings.Repeat("x", 16000) + `"}`
	for range 140 {
		c.do("POST /groups", strings.NewReader(body), asAnn).want(t, 200, "")
	}
	f.wait("two files are archived", func() bool {
		archives, _ := fs.Glob(os.DirFS(filepath.Join(f.cfg.Dir, audit.ArchiveDir)), "*/*/api.log-*_*.gz")
		return len(archives) == 2
	})
	if size := len(f.logged(layout.APILog)); size > 1<<20 {
		t.Errorf("the log has %d bytes", size)
	}
}

// FuzzMask checks that a request appears in the log as one line of valid JSON.
func FuzzMask(f *testing.F) {
	f.Add("a=%zz&password=x&&=", `{"a": [1, {"password": "x"}, "\ud800\n"], "b": {}}`)
	f.Add("\xff=\n", "{\"\xff\": 1e999}")
	f.Fuzz(func(t *testing.T, query, body string) {
		c := &call{r: &http.Request{URL: &url.URL{Path: "/groups"}}, body: []byte(body)}
		for _, text := range [][]byte{appendQuery(nil, query), appendBody(nil, c, false)} {
			if !json.Valid(text) || strings.ContainsAny(string(text), "\r\n") {
				t.Errorf("logged %q", text)
			}
		}
	})
}
