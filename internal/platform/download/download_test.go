package download

import (
	"compress/gzip"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"
)

func TestGet_Failures(t *testing.T) {
	redirect := func(to string) http.HandlerFunc {
		return func(w http.ResponseWriter, r *http.Request) {
			if r.Referer() != "" {
				t.Errorf("the request has the Referer %s", r.Referer())
			}
			w.Header().Set("Location", strings.Replace(to, "HOST", r.Host, 1))
			w.WriteHeader(http.StatusFound)
		}
	}
	for want, handler := range map[string]http.HandlerFunc{
		"404 Not Found": http.NotFound,
		"304":           func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusNotModified) },
		"cut off":       func(w http.ResponseWriter, _ *http.Request) { w.Header().Set("Content-Length", "9") },
		"longer than":   func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() },
		"too often":     redirect("/s3cret"),
		"unencrypted":   redirect("http://HOST/s3cret"),
		"Location":      redirect("/s3cret%zz"),
		"more than 100 bytes": func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Encoding", "gzip")
			packed := gzip.NewWriter(w)
			packed.Write(make([]byte, 101))
			packed.Close()
		},
	} {
		server := httptest.NewTLSServer(handler)
		c := Client{Transport: server.Client().Transport, MaxBytes: 100, Timeout: time.Minute}
		if want == "longer than" {
			c.Timeout = 50 * time.Millisecond
		}
		address := strings.Replace(server.URL, "//", "//s3cret:s3cret@", 1) + "/s3cret?s3cret"
		_, err := c.Get(t.Context(), address, Version{}, io.Discard)
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "s3cret") {
			t.Errorf("got %v, want %s", err, want)
		}
		server.Close()
	}
}

func TestGet_ConditionalThroughProxy(t *testing.T) {
	origin := httptest.NewServer(http.NotFoundHandler())
	defer origin.Close()
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		http.ServeContent(w, r, "", time.Unix(1e9, 0), strings.NewReader("text"))
	}))
	defer proxy.Close()
	address, _ := url.Parse(proxy.URL)
	c := Client{Transport: &http.Transport{Proxy: http.ProxyURL(address)}, MaxBytes: 4, Timeout: time.Minute}
	var got strings.Builder
	first, _ := c.Get(t.Context(), origin.URL, Version{}, &got)
	second, err := c.Get(t.Context(), origin.URL, first.Version, &got)
	if err != nil || got.String() != "text" || first.IsUnchanged || first.IsUnframed || !second.IsUnchanged {
		t.Errorf("got %q, %+v, %+v, %v", &got, first, second, err)
	}
}
