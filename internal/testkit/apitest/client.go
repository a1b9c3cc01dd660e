package apitest

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"io"
	"net/http"
	"strings"
	"testing"
)

// The administrator that every test cluster has.
const (
	Admin         = "wazuh"
	AdminPassword = "wazuh"
)

// CertificateFile is the path of the API's certificate in a home.
const CertificateFile = "api/configuration/ssl/server.crt"

// Client calls the API of one node. Its methods end the test if a request gets no answer.
type Client struct {
	URL   string
	HTTP  *http.Client // trusts the node's certificate, and follows no redirects
	Token string       // sent as a bearer token, unless it is empty

	t testing.TB
}

// Answer is a complete HTTP response.
type Answer struct {
	Status int
	Header http.Header
	Body   []byte

	t testing.TB
}

// TLS returns a client configuration that trusts only the node's certificate.
func (n *Node) TLS() *tls.Config {
	n.cluster.t.Helper()
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM([]byte(n.Read(CertificateFile))) {
		n.cluster.t.Fatalf("%s of %s holds no certificate", CertificateFile, n.Name)
	}
	return &tls.Config{RootCAs: roots, ServerName: "localhost", MinVersion: tls.VersionTLS12}
}

// Client returns a client without a token.
func (n *Node) Client() *Client {
	t := n.cluster.t
	t.Helper()
	transport := &http.Transport{TLSClientConfig: n.TLS()}
	t.Cleanup(transport.CloseIdleConnections)
	stay := func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	return &Client{URL: n.URL, HTTP: &http.Client{Transport: transport, Timeout: patience, CheckRedirect: stay}, t: t}
}

// Admin returns a client that has logged in as Admin.
func (n *Node) Admin() *Client {
	n.cluster.t.Helper()
	c := n.Client()
	c.Login(Admin, AdminPassword)
	return c
}

// Login gets a token for a user, and keeps it for later requests.
func (c *Client) Login(user, password string) {
	c.t.Helper()
	r := c.NewRequest(http.MethodPost, "/security/user/authenticate?raw=true", "")
	r.SetBasicAuth(user, password)
	a := c.Send(r)
	if a.Status != http.StatusOK {
		c.t.Fatalf("login of %s: %d %s", user, a.Status, a.Body)
	}
	c.Token = string(a.Body)
}

// NewRequest returns a request with the client's token. target is a path with its query.
func (c *Client) NewRequest(method, target, body string) *http.Request {
	c.t.Helper()
	r, err := http.NewRequestWithContext(c.t.Context(), method, c.URL+target, strings.NewReader(body))
	if err != nil {
		c.t.Fatal(err)
	}
	if c.Token != "" {
		r.Header.Set("Authorization", "Bearer "+c.Token)
	}
	return r
}

// Send sends a request and reads the whole answer.
func (c *Client) Send(r *http.Request) Answer {
	c.t.Helper()
	response, err := c.HTTP.Do(r)
	if err != nil {
		c.t.Fatal(err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		c.t.Fatalf("%s %s: %v", r.Method, r.URL.Path, err)
	}
	return Answer{Status: response.StatusCode, Header: response.Header, Body: body, t: c.t}
}

// Do sends a request. A body that isn't empty is sent as JSON.
func (c *Client) Do(method, target, body string) Answer {
	c.t.Helper()
	r := c.NewRequest(method, target, body)
	if body != "" {
		r.Header.Set("Content-Type", "application/json")
	}
	return c.Send(r)
}

// Get sends a GET request.
func (c *Client) Get(target string) Answer {
	c.t.Helper()
	return c.Do(http.MethodGet, target, "")
}

// Must is like Do, but ends the test unless the status is 200 and no item has failed.
func (c *Client) Must(method, target, body string) Answer {
	c.t.Helper()
	a := c.Do(method, target, body)
	var envelope struct{ Error int }
	if a.Status != http.StatusOK || json.Unmarshal(a.Body, &envelope) != nil || envelope.Error != 0 {
		c.t.Fatalf("%s %s: %d %s", method, target, a.Status, a.Body)
	}
	return a
}

// Decode decodes the JSON body into v.
func (a Answer) Decode(v any) {
	a.t.Helper()
	if err := json.Unmarshal(a.Body, v); err != nil {
		a.t.Fatalf("answer %d %s: %v", a.Status, a.Body, err)
	}
}

// Items returns the affected items of an answer.
func Items[T any](a Answer) []T {
	a.t.Helper()
	var envelope struct {
		Data struct {
			Items []T `json:"affected_items"`
		}
	}
	a.Decode(&envelope)
	return envelope.Data.Items
}
