package fleet

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net/http"
	"os"
)

// APIClient calls an API over HTTP/1.1 with keep-alive, with one connection for each
// concurrent call. Unlike package client, it doesn't keep or decode answers, so that a
// benchmark measures the node.
type APIClient struct {
	URL   string
	Token string // sent by Get

	transport *http.Transport
}

// maxIdleConnections exceeds the number of clients in any benchmark.
const maxIdleConnections = 1 << 16

// NewAPIClient returns a client for the API at url, which trusts the certificates in a
// PEM file. The caller must call Close.
func NewAPIClient(url, caFile string) (*APIClient, error) {
	trust := &tls.Config{MinVersion: tls.VersionTLS12}
	if caFile != "" {
		pem, err := os.ReadFile(caFile)
		if err != nil {
			return nil, err
		}
		if trust.RootCAs = x509.NewCertPool(); !trust.RootCAs.AppendCertsFromPEM(pem) {
			return nil, fmt.Errorf("%s has no PEM certificate", caFile)
		}
	}
	return &APIClient{URL: url, transport: &http.Transport{TLSClientConfig: trust, MaxIdleConnsPerHost: maxIdleConnections}}, nil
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

// Get copies the answer for a path and its query to w. Any status other than 200 is an
// error.
func (c *APIClient) Get(ctx context.Context, target string, w io.Writer) error {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, c.URL+target, nil)
	if err != nil {
		return err
	}
	r.Header.Set("Authorization", "Bearer "+c.Token)
	return c.send(r, w)
}

func (c *APIClient) send(r *http.Request, w io.Writer) error {
	response, err := c.transport.RoundTrip(r)
	if err != nil {
		return fmt.Errorf("%s %s: %w", r.Method, r.URL.Path, err)
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		text, _ := io.ReadAll(io.LimitReader(response.Body, 300)) // the status matters more
		return fmt.Errorf("%s %s: status %d: %s", r.Method, r.URL.Path, response.StatusCode, bytes.TrimSpace(text))
	}
	_, err = io.Copy(w, response.Body)
	return err
}
