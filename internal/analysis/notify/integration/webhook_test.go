package integration

import (
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"testudo/internal/analysis/notify/forward"
	"testudo/internal/installation/config"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/freeport"
)

type request struct {
	*http.Request
	body string
}

// server records requests before it passes them to a handler.
type server struct {
	*httptest.Server
	requests chan request
}

func unstartedServer(t *testing.T, handler http.HandlerFunc) *server {
	s := &server{requests: make(chan request, 100)}
	s.Server = httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		s.requests <- (request{r, string(body)})
		if handler != nil {
			handler(w, r)
		}
	}))
	s.Config.ErrorLog = log.New(io.Discard, "", 0)
	t.Cleanup(s.Close)
	return s
}

func newServer(t *testing.T, handler http.HandlerFunc) *server {
	s := unstartedServer(t, handler)
	s.Start()
	return s
}

// newTLSServer also returns a file with the server's certificate.
func newTLSServer(t *testing.T, handler http.HandlerFunc) (*server, string) {
	s := unstartedServer(t, handler)
	s.StartTLS()
	return s, writeFile(t, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: s.Certificate().Raw})))
}

func writeFile(t *testing.T, text string) string {
	path := filepath.Join(t.TempDir(), "file")
	check.Must(t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

// posted returns the request with which an integration delivers an alert.
func posted(t *testing.T, c config.Integration, record string) request {
	t.Helper()
	s := newServer(t, nil)
	c.HookURL = config.Secret(s.URL) + c.HookURL
	check.Must(t, deliver(t, newDestination(t, c, newHome(t, nil)), record))
	return <-s.requests
}

func TestWebhook_Headers(t *testing.T) {
	got := posted(t, config.Integration{Name: "hook", HookURL: "/token", APIKey: "key", Webhook: &config.Webhook{
		Headers: []config.Secret{"x-a: 1", "X-A:2", "Host: other"}, HeaderFiles: []string{writeFile(t, "X-Key: k\n")},
	}}, record)
	h := got.Header
	summary := fmt.Sprintln(got.Method, got.Host, got.URL, h["Content-Type"], h["Authorization"], h["X-A"], h["X-Key"])
	if summary != "POST other /token [application/json] [Bearer key] [1 2] [k]\n" || got.body != record {
		t.Errorf("got %s%s", summary, got.body)
	}
}

func TestWebhook_Answers(t *testing.T) {
	const token = "t0ken-of-the-hook"
	for _, test := range []struct {
		name, body, want string
		codes            []int
	}{
		{"hook", "", "unavailable", []int{301, 302, 303, 307, 401, 402, 407, 408, 429, 503}},
		{"hook", "", "ambiguous", []int{403, 406, 500, 501, 502, 504, 520}},
		{"hook", "", "ambiguous rejected", []int{400, 404, 405, 409, 410, 413, 415, 421, 422, 431, 451}},
		{"splunk", `{"text":"Incorrect index","code":7}`, "ambiguous rejected", []int{400}},
		{"splunk", `{"text":"HEC is healthy","code":17}`, "ambiguous", []int{200}},
		{"slack", "channel_is_archived", "unavailable", []int{410}},
		{"slack", `{"ok":false}`, "ambiguous", []int{200}},
		{"teams", "Microsoft Teams endpoint returned HTTP error 429", "unavailable", []int{200}},
		{"shuffle", `{"success": false}`, "ambiguous", []int{200}},
		{"splunk", `{"text":"Success","code":0}`, "", []int{200}},
		{"splunk", `{"text":"HEC queue is approaching its capacity limit","code":24}`, "", []int{200}},
		{"hook", `{"ok":false}`, "", []int{200, 202, 204}},
	} {
		for _, code := range test.codes {
			s := newServer(t, func(w http.ResponseWriter, _ *http.Request) { http.Error(w, test.body+" "+token, code) })
			d := newDestination(t, config.Integration{Name: test.name, HookURL: config.Secret(s.URL + "/hooks/" + token)}, newHome(t, nil))
			err := deliver(t, d, record)
			if kind(err) != test.want || (err == nil) != (test.want == "") || !strings.HasPrefix(d.Answer(), fmt.Sprint(code)) ||
				err != nil && (strings.Contains(err.Error(), token) || !strings.Contains(err.Error(), test.body)) {
				t.Errorf("%s, %d: the answer is %q, the error %s: %v", test.name, code, d.Answer(), kind(err), err)
			}
		}
	}
}

func TestWebhook_AWrongTemplateLosesNoAlerts(t *testing.T) {
	s := newServer(t, func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusBadRequest) })
	_, err := send(t, config.Integration{Name: "hook", HookURL: config.Secret(s.URL), Webhook: &config.Webhook{Body: "{}", BodyLine: 1}}, nil)
	if kind(err) != "ambiguous rejected" {
		t.Errorf("the error is %s: %v", kind(err), err)
	}
}

func TestWebhook_NoAnswer(t *testing.T) {
	untrusted, _ := newTLSServer(t, nil)
	for name, test := range map[string]struct {
		url, kind, text string
		timeout         time.Duration
	}{
		"nobody listens":    {fmt.Sprint("http://127.0.0.1:", freeport.New(t)), "unavailable", "refused", 0},
		"an unknown CA":     {untrusted.URL, "unavailable", "<ca_file>", 0},
		"the server aborts": {newServer(t, func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }).URL, "ambiguous", "", 0},
		"the server hangs":  {newServer(t, func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }).URL, "", "<timeout>", 50 * time.Millisecond},
	} {
		_, err := send(t, config.Integration{Name: "hook", HookURL: config.Secret(test.url + "/token?key=token"), Timeout: test.timeout}, nil)
		if got := kind(err); got == "" || test.timeout == 0 && got != test.kind || strings.Contains(err.Error(), "token") || !strings.Contains(err.Error(), test.text) {
			t.Errorf("%s: the error is %s: %v", name, got, err)
		}
	}
}

func TestWebhook_Redirections(t *testing.T) {
	other := newServer(t, nil)
	redirect := func(w http.ResponseWriter, r *http.Request) {
		if to := map[string]string{"/here": "http://" + r.Host + "/new", "/away": other.URL, "/loop": "/loop"}[r.URL.Path]; to != "" {
			http.Redirect(w, r, to, http.StatusPermanentRedirect)
		}
	}
	s := newServer(t, redirect)
	secure, ca := newTLSServer(t, redirect)
	withUser := config.Secret(strings.Replace(s.URL, "//", "//user:secret@", 1))
	own := &config.Webhook{Headers: []config.Secret{"X-Key: secret"}, CAFile: ca}

	_, err := send(t, config.Integration{Name: "hook", HookURL: withUser + "/here", Webhook: own}, nil)
	check.Must(t, err)
	<-s.requests
	got := <-s.requests
	if _, password, _ := got.BasicAuth(); password != "secret" || got.Header.Get("X-Key") != "secret" || got.body != record {
		t.Errorf("the same server gets %v and %s", got.Header, got.body)
	}

	for _, key := range []config.Secret{"", "secret"} {
		_, err = send(t, config.Integration{Name: "hook", HookURL: withUser + "/away?secret", APIKey: key, Webhook: own}, nil)
		check.Must(t, err)
		if got = <-other.requests; got.Header["Authorization"] != nil || strings.Contains(fmt.Sprint(got.Header), "secret") || got.body != record {
			t.Errorf("another server gets %v and %s", got.Header, got.body)
		}
	}

	for want, c := range map[string]config.Integration{
		"too many times":          {Name: "hook", HookURL: withUser + "/loop"},
		"without TLS":             {Name: "hook", HookURL: config.Secret(secure.URL + "/away"), Webhook: own},
		"credentials in the body": {Name: "pagerduty", HookURL: withUser + "/away", APIKey: key},
		"to another host":         {Name: "hook", HookURL: withUser + "/away", Options: `{"token": "secret"}`},
	} {
		if _, err := send(t, c, nil); kind(err) != "unavailable" || !strings.Contains(err.Error(), want) || len(other.requests) > 0 {
			t.Errorf("want %q, got %s: %v", want, kind(err), err)
		}
	}
}

func TestIsSameServer(t *testing.T) {
	for to, want := range map[string]bool{"http://A:80/x": true, "https://a": true, "http://a:443": false, "https://a:8443": false, "http://b.a": false} {
		if isSameServer(parseURL("http://a", "http"), parseURL(to, "http", "https")) != want {
			t.Errorf("%s: want %t", to, want)
		}
	}
}

func TestWebhook_Proxy(t *testing.T) {
	target, proxy := newServer(t, nil), newServer(t, nil)
	set := &config.Webhook{ProxyFile: writeFile(t, strings.Replace(proxy.URL, "//", "//u:p@", 1))}
	_, err := send(t, config.Integration{Name: "hook", HookURL: config.Secret(target.URL + "/x"), Webhook: set}, nil)
	check.Must(t, err)
	if len(proxy.requests) != 1 {
		t.Fatal("the proxy got no request")
	}
	if got := <-proxy.requests; got.RequestURI != target.URL+"/x" || got.Header.Get("Proxy-Authorization") != "Basic dTpw" {
		t.Errorf("the proxy got %s with %v", got.RequestURI, got.Header)
	}
}

func TestWebhook_TunnelThroughAProxyWithTLS(t *testing.T) {
	target, ca := newTLSServer(t, nil) // the proxy has the same certificate
	proxy, _ := newTLSServer(t, func(w http.ResponseWriter, r *http.Request) {
		far, err := net.Dial("tcp", r.Host)
		if err != nil {
			return
		}
		defer far.Close()
		near, _, _ := http.NewResponseController(w).Hijack()
		defer near.Close()
		fmt.Fprint(near, "HTTP/1.1 200 OK\r\n\r\n")
		go func() { _, _ = io.Copy(near, far) }()
		_, _ = io.Copy(far, near)
	})
	set := &config.Webhook{Proxy: config.Secret(strings.Replace(proxy.URL, "//", "//u:p@", 1)), CAFile: ca}
	_, err := send(t, config.Integration{Name: "hook", HookURL: config.Secret(target.URL), APIKey: "key", Webhook: set}, nil)
	check.Must(t, err)
	if len(proxy.requests) != 1 {
		t.Fatal("the proxy got no request")
	}
	outer, inner := <-proxy.requests, <-target.requests
	if outer.Method != http.MethodConnect || outer.Header["Authorization"] != nil || inner.Header["Proxy-Authorization"] != nil || inner.body != record {
		t.Errorf("the proxy got %s %v, and the webhook %v", outer.Method, outer.Header, inner.Header)
	}
}

func TestWebhook_ReadsAReplacedKey(t *testing.T) {
	s, ca := newTLSServer(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "Bearer new" {
			w.WriteHeader(http.StatusUnauthorized)
		}
	})
	c := config.Integration{Name: "hook", HookURL: config.Secret(s.URL), APIKeyFile: writeFile(t, "old"), Webhook: &config.Webhook{CAFile: ca}}
	d := newDestination(t, c, newHome(t, nil))
	err := deliver(t, d, record)
	if d.Answer() != "401 Unauthorized" {
		t.Fatal(err)
	}
	check.Must(t, os.WriteFile(c.APIKeyFile, []byte("new\n"), 0o600))
	check.Must(t, deliver(t, d, record))
}

func TestWebhook_RetryAfter(t *testing.T) {
	for value, pause := range map[string]time.Duration{
		"30": 30 * time.Second, "soon": 0, "Wed, 01 Jan 2020 00:02:00 GMT": 2 * time.Minute,
	} {
		header := http.Header{"Retry-After": {value}, "Date": {"Wed, 01 Jan 2020 00:00:00 GMT"}}
		err := new(webhook).judge(&reply{code: http.StatusTooManyRequests, header: header})
		if !reflect.DeepEqual(err, forward.Unavailable(errors.Unwrap(err), pause)) {
			t.Errorf("%s: the error is %#v", value, err)
		}
	}
}

func TestDiscordPause(t *testing.T) {
	for _, test := range []struct{ path, retryAfter, remaining string }{
		{"/api/webhooks/1/a", "2000", ""}, {"/api/v6/webhooks/1/a", "2000", "0"}, {"/api/v10/webhooks/1/a", "2", ""},
		{"/api/webhooks/1/a", "2", "0"}, // if a later version becomes the default
	} {
		header := http.Header{
			"Retry-After":             {test.retryAfter},
			"X-Ratelimit-Remaining":   {test.remaining},
			"X-Ratelimit-Reset-After": {"2"},
		}
		w := webhook{service: services[config.TypeDiscord], url: parseURL("http://a"+test.path, "http")}
		if got := w.requestedPause(header); got != 2*time.Second {
			t.Errorf("%+v: %v", test, got)
		}
	}
}
