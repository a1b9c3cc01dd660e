package web

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"testudo/internal/testkit/apitest"
)

// The transport for downloads allows only loopback addresses. The test calls its Proxy
// function directly, and sends nothing.
func TestDownloads_StayOnLoopback(t *testing.T) {
	for url, allowed := range map[string]bool{"http://127.0.0.1:1/": true, "https://repository.invalid/": false, "http://192.0.2.1/": false} {
		_, err := apitest.Downloads.Proxy(httptest.NewRequest(http.MethodGet, url, http.NoBody))
		if (err == nil) != allowed {
			t.Errorf("%s: %v", url, err)
		}
	}
}
