package integration

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"testudo/internal/analysis/notify/forward"
	"testudo/internal/installation/config"
	"testudo/internal/testkit/freeport"
)

func decode(t *testing.T, text string) (value any) {
	t.Helper()
	if err := json.Unmarshal([]byte(text), &value); err != nil {
		t.Errorf("%v: %s", err, text)
	}
	return value
}

func TestWebhook_Payloads(t *testing.T) {
	for _, test := range []struct {
		integration config.Integration
		want        string
	}{
		{config.Integration{Name: "custom-hook"}, record},
		{config.Integration{Name: "custom-hook", Options: `{"site": "hq"}`}, `{"site":"hq",` + record[1:]},
		{config.Integration{Name: "slack", Options: `{"pretext": "Look"}`}, `{"attachments":[{"color":"danger","pretext":"Look",
			"title":"It's &lt;bad&gt;","text":"a'b;c\\d $(e) &lt;!here&gt;","ts":"1797629882.0","fields":[
			{"title":"Agent","value":"(001) - web-01"},{"title":"Location","value":"auth.log"},{"title":"Rule ID","value":"5712 _(Level 10)_"}]}]}`},
	} {
		requests := make(chan [2]string, 1)
		server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			body, _ := io.ReadAll(r.Body)
			requests <- [2]string{strings.Join([]string{r.Method, r.URL.Path, r.Header.Get("Content-Type"), r.Header.Get("Authorization")}, " "), string(body)}
		}))
		test.integration.HookURL, test.integration.APIKey = config.Secret(server.URL+"/token"), "key"
		_, err := send(t, test.integration, nil)
		server.Close()
		if err != nil {
			t.Fatal(err)
		}
		got := <-requests
		if diff := cmp.Diff(decode(t, test.want), decode(t, got[1])); diff != "" || got[0] != "POST /token application/json Bearer key" {
			t.Errorf("%s: %s (-want +got):\n%s", test.integration.Name, got[0], diff)
		}
	}
}

func TestWebhook_Failures(t *testing.T) {
	answer := func(code int) http.HandlerFunc {
		return func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Location", "/elsewhere")
			http.Error(w, "no hook at "+r.URL.Path, code)
		}
	}
	limited := errors.New("an error with a limited number of retries")
	for name, test := range map[string]struct {
		handler http.HandlerFunc
		kind    error
	}{
		"nobody listens": {nil, unavailable},
		"too many":       {answer(http.StatusTooManyRequests), unavailable},
		"maintenance":    {answer(http.StatusServiceUnavailable), unavailable},
		"a crash":        {func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }, limited},
		"not found":      {answer(http.StatusNotFound), rejected},
		"a redirection":  {answer(http.StatusFound), rejected},
	} {
		t.Run(name, func(t *testing.T) {
			address := fmt.Sprintf("http://127.0.0.1:%d", freeport.New(t))
			if test.handler != nil {
				server := httptest.NewServer(test.handler)
				defer server.Close()
				address = server.URL
			}
			_, err := send(t, config.Integration{Name: "hook", HookURL: config.Secret(address + "/token?key=token")}, nil)
			if reflect.TypeOf(err) != reflect.TypeOf(test.kind) || strings.Contains(err.Error(), "token") {
				t.Errorf("error is %T: %v", err, err)
			}
		})
	}
}

func TestWebhook_Timeout(t *testing.T) {
	done := make(chan struct{})
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { <-done }))
	defer server.Close()
	defer close(done)
	_, err := send(t, config.Integration{Name: "hook", HookURL: config.Secret(server.URL), Timeout: 50 * time.Millisecond}, nil)
	if err == nil {
		t.Error("an unanswered request counts as delivered")
	}
}

func TestStatusError_RetryAfter(t *testing.T) {
	err := statusError(&http.Response{StatusCode: http.StatusTooManyRequests, Header: http.Header{"Retry-After": {"30"}}})
	if want := forward.Unavailable(errors.Unwrap(err), 30*time.Second); !reflect.DeepEqual(err, want) {
		t.Errorf("error is %#v", err)
	}
}
