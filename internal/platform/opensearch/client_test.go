package opensearch

import (
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"testudo/internal/platform/credential"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/indexertest"
)

const oneAction = `{"create":{"_index":"i","_id":"1"}}` + "\n{}\n"

func newClient(t *testing.T, o Options) *Client {
	c := New(o)
	t.Cleanup(c.Close)
	return c
}

// serve returns the URL of a server that always gives the same answer, and counts its requests.
func serve(t *testing.T, status int, body string) (url string, requests *atomic.Int32) {
	requests = new(atomic.Int32)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		requests.Add(1)
		w.Header().Set("Location", "/elsewhere")
		w.WriteHeader(status)
		fmt.Fprint(w, body)
	}))
	t.Cleanup(server.Close)
	return server.URL, requests
}

func TestClient_RotatesAndAvoidsFailedHosts(t *testing.T) {
	const created = `{"items":[{"create":{"status":201}}]}`
	for _, status := range []int{403, 404, 429, 503} {
		a, toA := serve(t, 200, created)
		b, toB := serve(t, 200, created)
		down, toDown := serve(t, status, "<html>")
		c := newClient(t, Options{Hosts: []string{a, down, b + "/"}})
		for range 9 {
			_, err := c.Bulk(t.Context(), []byte(oneAction), 1)
			check.Must(t, err)
		}
		if toA.Load() < 3 || toB.Load() < 3 || toDown.Load() != 1 {
			t.Errorf("status %d: the hosts got %d, %d and %d requests", status, toA.Load(), toDown.Load(), toB.Load())
		}
	}
}

func TestBulk_OnlyAnItemAcknowledges(t *testing.T) {
	for _, test := range []struct {
		status     int
		body, want string
	}{
		{200, "<html>Log in</html>", "isn't that of OpenSearch"},
		{200, `{"errors":false}`, "0 items for 1 actions"},
		{200, `{"items":[{"create":{"status":201}},{},{},{}]}`, "isn't that of OpenSearch"},
		{307, "", "307 Temporary Redirect"},
		{502, "<html>\n" + strings.Repeat("x", 9000), `502 Bad Gateway: "<html>\nxxx`},
		{403, `{"error":{"type":"security_exception","reason":"no permissions"}}`, `403 security_exception: "no permissions"`},
	} {
		url, requests := serve(t, test.status, test.body)
		_, err := newClient(t, Options{Hosts: []string{url}}).Bulk(t.Context(), []byte(oneAction), 1)
		if err == nil || !strings.Contains(err.Error(), test.want) || len(err.Error()) > 500 || requests.Load() != 1 {
			t.Errorf("%d %.40s: %v after %d requests", test.status, test.body, err, requests.Load())
		}
	}
}

func TestClient_Credentials(t *testing.T) {
	proxy := indexertest.NewProxy(t, indexertest.NewMock(t).URL)
	proxy.RequirePassword("node", "right one")
	proxy.RequireCertificate()
	file := filepath.Join(t.TempDir(), "password")
	o := Options{
		Hosts: []string{proxy.URL}, Username: "node", PasswordFile: file, PasswordVariable: "TEST_PASSWORD",
		TLS: credential.TLS{CAFiles: []string{proxy.CAFile}, Certificate: proxy.CertificateFile, Key: proxy.KeyFile},
	}
	expect := func(c *Client, want string) {
		t.Helper()
		got := "accepted"
		if _, err := c.Bulk(t.Context(), []byte(oneAction), 1); err != nil {
			got = err.Error() + " " + Remedy(err)
		}
		if !strings.Contains(got, want) || strings.Contains(got, "wrong one") {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	c := newClient(t, o)
	expect(c, file)
	check.Must(t, os.WriteFile(file, []byte("wrong one\n"), 0o600))
	expect(c, "indexer.password_file")
	check.Must(t, os.WriteFile(file, []byte("right one\r\n"), 0o600))
	expect(c, "accepted") // the same client has read the file again

	o.PasswordFile = ""
	expect(newClient(t, o), "needs both")
	t.Setenv("TEST_PASSWORD", "right one")
	expect(newClient(t, o), "accepted")
	ca, err := os.ReadFile(proxy.CAFile)
	check.Must(t, err, os.WriteFile(file+".pem", []byte("\ufeff"+strings.ReplaceAll(string(ca), "\n", "\r\n")), 0o600))
	for want, files := range map[string]credential.TLS{
		"accepted":                   {CAFiles: []string{file + ".pem"}, Certificate: proxy.CertificateFile, Key: proxy.KeyFile},
		"indexer.ca_files":           {Certificate: proxy.CertificateFile, Key: proxy.KeyFile},
		"no certificate in PEM":      {CAFiles: []string{file}},
		"a certificate and a key":    {Certificate: proxy.CertificateFile},
		"private key does not match": {Certificate: proxy.CAFile, Key: proxy.KeyFile},
	} {
		o.TLS = files
		expect(newClient(t, o), want)
	}
	expect(newClient(t, Options{}), "no host")
}

func TestRemedy_WrongSchemeOrPort(t *testing.T) {
	// answering returns the address of a server that sends text and hangs up.
	answering := func(text string) string {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		check.Must(t, err)
		t.Cleanup(func() { listener.Close() })
		go func() {
			for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
				_, _ = conn.Read(make([]byte, 1<<16))
				_, _ = conn.Write([]byte(text))
				conn.Close()
			}
		}()
		return listener.Addr().String()
	}
	proxy, _ := serve(t, http.StatusBadRequest, "The plain HTTP request was sent to HTTPS port")
	for host, want := range map[string]string{
		proxy:                     "needs https://",
		"http://" + answering(""): "needs https://",
		"https://" + answering("HTTP/1.1 400 Bad Request\r\n\r\n"): "write http://",
		"http://" + answering("This is not an HTTP port"):          "9200, not 9300",
		"https://" + answering("This is not an HTTP port"):         "9200, not 9300",
	} {
		err := newClient(t, Options{Hosts: []string{host}}).Do(t.Context(), http.MethodGet, "/", nil, nil)
		if err == nil || !strings.Contains(Remedy(err), want) {
			t.Errorf("%v: want the remedy %q", err, want)
		}
	}
}

func FuzzReadItems(f *testing.F) {
	f.Add(`{"errors":true,"items":[{"create":{"status":400,"error":{"type":"t","reason":"r","caused_by":{"reason":"c"}}}}]}`)
	f.Add(`{"items":[{"delete":{"status":404}}]}`)
	f.Add(`{"items":[{"index":{"status":500,"error":"text"}}]}`)
	f.Add(`{"items":[{"index":{"error":null}}]}`)
	f.Fuzz(func(t *testing.T, answer string) {
		items, err := readItems([]byte(answer), 1)
		if err != nil {
			return
		}
		if item := items[0]; item.Err == nil && item.Status/100 != 2 && item.Status != http.StatusNotFound ||
			item.Err != nil && strings.Contains(item.Err.Error(), "\n") {
			t.Errorf("%+v", item)
		}
	})
}
