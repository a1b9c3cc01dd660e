package localcluster

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"

	"testudo/api/client"
)

// APIClient calls an API over HTTP/1.1 with keep-alive, with one connection for each
// concurrent call. Unlike package client, it doesn't keep or decode answers, so that a
// benchmark measures the node.
type APIClient struct {
	URL   string
	Token string // sent by Get and Post

	transport *http.Transport
}

// maxIdleConnections is set above the number of clients in any benchmark.
const maxIdleConnections = 1 << 16

// NewAPIClient returns a client with the URL and TLS settings of cfg. The caller must call
// Close.
func NewAPIClient(cfg client.Config) (*APIClient, error) {
	trust, err := cfg.TLS()
	if err != nil {
		return nil, err
	}
	transport := &http.Transport{TLSClientConfig: trust, MaxIdleConnsPerHost: maxIdleConnections}
	return &APIClient{URL: strings.TrimSuffix(cfg.URL, "/"), transport: transport}, nil
}

// Close closes the client's connections.
func (c *APIClient) Close() { c.transport.CloseIdleConnections() }

// LogIn returns a new token.
func (c *APIClient) LogIn(ctx context.Context, user, password string) (token string, err error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, c.URL+"/security/user/authenticate?raw=true", nil)
	if err != nil {
		return "", err
	}
	r.SetBasicAuth(user, password)
	var body bytes.Buffer
	err = c.send(r, &body)
	return body.String(), err
}

// Get requests target, a path with an optional query string, and copies the response body
// to w. Any status other than 200 is an error.
func (c *APIClient) Get(ctx context.Context, target string, w io.Writer) error {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, c.URL+target, nil)
	if err != nil {
		return err
	}
	r.Header.Set("Authorization", "Bearer "+c.Token)
	return c.send(r, w)
}

// Post sends a text to target. Any status other than 200 is an error.
func (c *APIClient) Post(ctx context.Context, target, text string) error {
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, c.URL+target, strings.NewReader(text))
	if err != nil {
		return err
	}
	r.Header.Set("Authorization", "Bearer "+c.Token)
	return c.send(r, io.Discard)
}

func (c *APIClient) send(r *http.Request, w io.Writer) error {
	response, err := c.transport.RoundTrip(r)
	if err != nil {
		return fmt.Errorf("%s %s: %w", r.Method, r.URL.Path, err)
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		text, _ := io.ReadAll(io.LimitReader(response.Body, 300)) // ignore a read error: the status code is reported anyway
		return fmt.Errorf("%s %s: status %d: %s", r.Method, r.URL.Path, response.StatusCode, bytes.TrimSpace(text))
	}
	_, err = io.Copy(w, response.Body)
	return err
}
