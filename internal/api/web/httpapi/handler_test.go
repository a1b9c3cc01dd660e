package httpapi

import (
	"encoding/base64"
	"net/http"
	"strings"
	"testing"

	"testudo/internal/installation/layout"
)

func basic(credentials string) string {
	return "Authorization: Basic " + base64.StdEncoding.EncodeToString([]byte(credentials))
}

func TestRequests(t *testing.T) {
	f := start(t, "", nil)
	const login = "POST /security/user/authenticate"
	for proto, change := range protocols {
		c := f.client(change)
		for _, test := range []struct {
			request, header string
			status          int
			text            string
		}{
			{"GET /agents", asAnn, 200, "ann ran GET /agents"},
			{"GET /agents/", asAnn, 200, "ann ran GET /agents"},
			{"GET /%61gents/%3001/key", asAnn, 200, "agent_id:001"},
			{"GET /agents", "Authorization: bEARER good-ann", 200, "ann ran"},
			{"GET /Agents", asAnn, 404, `{"title": "Not Found", "detail": "404: Not Found"}` + "\n"},
			{"GET /lists/files/..%2F..%2Fa", asAnn, 400, "can't contain a slash"},
			{"GET /nothing", "", 404, "404: Not Found"},
			{"GET //example.org/x", "", 404, "404: Not Found"},
			{"PATCH /agents", "", 405, `{"title": "Method Not Allowed", "detail": "405: Method Not Allowed"}`},
			{"OPTIONS /agents", "Origin: https://a.example", 405, "405"},
			{"HEAD /agents", asAnn, 405, ""},
			{"GET /agents", "", 401, `{"title": "Unauthorized", "detail": "No authorization token provided"}`},
			{"GET /agents", "Authorization: Bearer", 401, "No authorization token provided"},
			{"GET /agents", basic("ann:sésame"), 401, "No authorization token provided"},
			{"GET /agents", "Authorization: Bearer forged", 401, "Invalid token"},
			{"GET /agents", "Authorization: Bearer no-master", 500, `"error": 3023`},
			{login, basic("ann:sésame"), 200, "ann ran " + login},
			{login, basic("ann:s\xe9same"), 200, "ann ran " + login},
			{login, basic("ann:wrong"), 401, "Invalid credentials"},
			{login, asAnn, 401, "Invalid credentials"},
			{login, "", 401, "Invalid credentials"},
			{"DELETE /security/user/authenticate", basic("ann:sésame"), 401, "No authorization token provided"},
			{"GET /", asAnn, 200, "ann ran GET /"},
			{"GET /", "Accept: text/html", 200, "the page"},
			{"GET /agents?panic", asAnn, 500, `"title": "Internal Server Error"`},
			{"GET /agents", asAnn, 200, "ann ran"},
		} {
			t.Run(proto+" "+test.request, func(t *testing.T) {
				if r := c.do(test.request, nil, test.header).want(t, test.status, test.text); r.proto != proto {
					t.Errorf("the protocol is %s", r.proto)
				}
			})
		}
	}
}

func TestHeaders(t *testing.T) {
	c := start(t, plainHTTP, nil).client(nil)
	good, bad := c.do("GET /agents", nil, asAnn).header, c.do("PATCH /agents", nil).header
	if good.Get("X-Frame-Options") != "DENY" || !strings.Contains(good.Get("Cache-Control"), "no-store") || good.Get("Server") != "" {
		t.Errorf("headers of a success: %v", good)
	}
	if bad.Get("Content-Type") != "application/problem+json; charset=utf-8" || bad.Get("X-Frame-Options")+bad.Get("Allow") != "" {
		t.Errorf("headers of an error: %v", bad)
	}
	if to := c.do("GET //agents//001/key?pretty=true", nil).want(t, 308, "").header.Get("Location"); to != "/agents/001/key?pretty=true" {
		t.Errorf("doubled slashes lead to %q", to)
	}
}

func TestReferenceNeedsNoToken(t *testing.T) {
	c := start(t, plainHTTP+"access: {max_request_per_minute: 1}", nil).client(nil)
	for _, path := range []string{"/ui", "/ui/", "/openapi.yaml", "/openapi.json"} {
		if r := c.do("GET "+path, nil); r.err != nil || strings.Contains(r.header.Get("Content-Type"), "problem") {
			t.Errorf("%s went to the API: %d %s (%v)", path, r.status, r.body, r.err)
		}
	}
}

func TestRequestsPerMinute(t *testing.T) {
	f := start(t, plainHTTP+"access: {max_request_per_minute: 3}", nil)
	c := f.client(nil)
	for range 3 {
		c.do("GET /nothing", nil, "Authorization: Bearer forged").want(t, 404, "")
	}
	c.do("GET /agents", nil).want(t, 429, `"error": 6001`)
	for range 3 { // the anonymous client hasn't used up Ann's limit, although they share an address
		c.do("GET /agents", nil, asAnn).want(t, 200, "")
	}
	for range 3 {
		if r := c.do("GET /agents", nil, asAnn).want(t, 429, `"error": 6001`); r.header.Get("Retry-After") == "" {
			t.Error("no Retry-After")
		}
	}
	c.do("GET /agents", nil, asBob).want(t, 200, "")
	c.do("GET /page/nodes", nil).want(t, 200, "the page")
	f.stop()
	if lines := f.read(layout.APILog); strings.Count(lines, ": 429\n") != 2 {
		t.Errorf("want the first refusal of each client in\n%s", lines)
	}
}

func TestEventsPerMinute(t *testing.T) {
	for settings, want := range map[string]int{"": http.StatusTooManyRequests, "access: {max_request_per_minute: 0}": http.StatusOK} {
		c := start(t, plainHTTP+settings, nil).client(nil)
		for range eventsPerMinute {
			c.do("POST /events", nil, asAnn).want(t, 200, "")
		}
		r := c.do("POST /events/", nil, asAnn).want(t, want, "")
		if want != http.StatusOK {
			r.want(t, want, `"error": 6005`)
		}
		c.do("GET /agents", nil, asAnn).want(t, 200, "")
		c.do("POST /events", nil, asBob).want(t, 200, "")
	}
}

func TestRefusalsAreAudited(t *testing.T) {
	f := start(t, plainHTTP+"max_upload_size: 4\naccess: {max_request_per_minute: 2}", nil)
	c := f.client(nil)
	c.do("GET /agents?password=x", nil).want(t, 401, "")
	c.do("POST /groups", strings.NewReader("12345"), asAnn).want(t, 413, "size 4 exceeded, actual body size 5")
	f.auth.blocked.Store(true)
	c.do("GET /groups", nil).want(t, 403, `"error": 6000`)
	c.do("GET /groups", nil, asAnn).want(t, 200, "")
	c.do("GET /groups", nil, asAnn).want(t, 429, "")
	for _, want := range []string{
		`"address":"127.0.0.1","action":"GET /agents","status":401}`,
		`"user":"ann","address":"127.0.0.1","action":"POST /groups","status":413}`,
		`"status":403,"code":6000}`, `"status":429,"code":6001}`,
	} {
		if lines := f.read(layout.AuditLog); strings.Count(lines, want) != 1 {
			t.Errorf("want %s once in\n%s", want, lines)
		}
	}
}

func TestCORS(t *testing.T) {
	const origin, other = "Origin: https://a.example", "Origin: https://b.example"
	const get, headers = "Access-Control-Request-Method: GET", "Access-Control-Request-Headers: "
	open := start(t, plainHTTP+"cors: {enabled: yes}", nil).client(nil)
	narrow := start(t, plainHTTP+`cors: {enabled: yes, source_route: "https://A.example", allow_credentials: yes,
  allow_headers: [Authorization], expose_headers: Retry-After}`, nil).client(nil)
	for name, test := range map[string]struct {
		client  *client
		request string
		headers []string
		status  int
		want    map[string]string // expected headers, without the prefix "Access-Control-"
	}{
		"an answer":      {open, "GET /agents", []string{origin, asAnn}, 200, map[string]string{"Allow-Origin": "https://a.example", "Allow-Credentials": ""}},
		"an error":       {open, "GET /agents", []string{origin}, 401, map[string]string{"Expose-Headers": "Content-Length,Content-Type"}},
		"no origin":      {open, "GET /agents", []string{asAnn}, 200, map[string]string{"Allow-Origin": ""}},
		"the page":       {open, "GET /page/nodes", []string{origin}, 200, map[string]string{"Allow-Origin": ""}},
		"preflight":      {open, "OPTIONS /agents", []string{origin, get, headers + "x-a, x-b"}, 200, map[string]string{"Allow-Methods": "GET", "Allow-Headers": "X-A,X-B"}},
		"another method": {open, "OPTIONS /agents", []string{origin, "Access-Control-Request-Method: DELETE"}, 200, map[string]string{"Allow-Methods": "DELETE"}},
		"no such method": {open, "OPTIONS /agents", []string{origin, "Access-Control-Request-Method: PATCH"}, 403, map[string]string{"Allow-Methods": ""}},
		"no such path":   {open, "OPTIONS /nothing", []string{origin, get}, 404, nil},
		"its origin":     {narrow, "GET /agents", []string{origin}, 401, map[string]string{"Allow-Credentials": "true", "Expose-Headers": "retry-after"}},
		"another origin": {narrow, "GET /agents", []string{other, asAnn}, 200, map[string]string{"Allow-Origin": ""}},
		"refused origin": {narrow, "OPTIONS /agents", []string{other, get}, 403, map[string]string{"Allow-Origin": ""}},
		"listed header":  {narrow, "OPTIONS /agents", []string{origin, get, headers + "authorization"}, 200, nil},
		"another header": {narrow, "OPTIONS /agents", []string{origin, get, headers + "x-a"}, 403, nil},
	} {
		t.Run(name, func(t *testing.T) {
			r := test.client.do(test.request, nil, test.headers...).want(t, test.status, "")
			for name, want := range test.want {
				if got := r.header.Get("Access-Control-" + name); got != want {
					t.Errorf("%s is %q, want %q", name, got, want)
				}
			}
		})
	}
}

// BenchmarkRequest measures a client and the server together, with the access log.
func BenchmarkRequest(b *testing.B) {
	c := start(b, "access: {max_request_per_minute: 0}", nil).client(onlyHTTP1)
	b.ReportAllocs()
	for b.Loop() {
		c.do("GET /agents?limit=500&sort=-name", nil, asAnn).want(b, 200, "")
	}
}
