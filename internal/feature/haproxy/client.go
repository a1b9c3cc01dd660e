package haproxy

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"testudo/internal/installation/certificate"
	"testudo/internal/installation/config"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/logging"
)

const (
	requestTimeout  = 30 * time.Second // long, because a commit waits for HAProxy to reload
	detachedTimeout = 3 * time.Second
	maxAnswer       = 8 << 20
)

// client talks to the Data Plane API during one round.
type client struct {
	settings *config.HAProxy
	http     http.Client
	base     string // scheme, host and port
	major    int    // version of the API: 2 or 3
	version  int64  // version of HAProxy's configuration when the round began
}

// statusError is an answer whose status isn't 2xx.
type statusError struct {
	code    int
	message string
}

func (e *statusError) Error() string {
	return fmt.Sprintf("status %d %q", e.code, logging.Cut(e.message))
}

// statusOf returns the status of the answer that caused err, or 0.
func statusOf(err error) int {
	if refusal, ok := errors.AsType[*statusError](err); ok {
		return refusal.code
	}
	return 0
}

// Check returns an error if the settings are incomplete, or name TLS files that can't be
// used. Relative paths start at home.
func Check(home string, s *config.HAProxy) error {
	_, err := loadTLS(home, s)
	return err
}

func loadTLS(home string, s *config.HAProxy) (*tls.Config, error) {
	if missing := s.Missing(); missing != nil {
		return nil, errors.New("<haproxy_helper> has no " + strings.Join(missing, ", "))
	}
	c := &tls.Config{RootCAs: x509.NewCertPool(), MinVersion: tls.VersionTLS12}
	if s.Protocol != "https" {
		return c, nil
	}
	roots, err := certificate.ReadChain(home, s.Certificate)
	if err != nil {
		return nil, fmt.Errorf("<haproxy_cert>: %w", err)
	}
	for _, root := range roots {
		c.RootCAs.AddCert(root)
	}
	if s.ClientCertificate != "" {
		pair, err := certificate.ReadEncryptedPair(home, s.ClientCertificate, cmp.Or(s.ClientKey, s.ClientCertificate), s.ClientPassword.Reveal())
		if err != nil {
			return nil, fmt.Errorf("<client_cert>: %w", err)
		}
		c.Certificates = []tls.Certificate{pair}
	}
	return c, nil
}

// connect returns a client that knows the versions of the API and of the configuration. It
// reads the TLS files anew, so that renewed ones need no restart. The caller must close
// the client's idle connections.
func connect(ctx context.Context, cfg *Config) (*client, error) {
	s := cfg.Settings
	secure, err := loadTLS(cfg.Home, s)
	if err != nil {
		return nil, problem{errcode.ProxyConfig, err, "correct the file, or <haproxy_helper> in etc/ossec.conf and restart the node"}
	}
	c := &client{settings: s, base: apiURL(s), http: http.Client{
		Transport: &http.Transport{DialContext: cfg.Dial, TLSClientConfig: secure, MaxResponseHeaderBytes: 64 << 10},
		Timeout:   requestTimeout, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}
	for c.major = 2; c.major <= 3; c.major++ {
		if err = c.call(ctx, http.MethodGet, "configuration/version", nil, &c.version); err == nil {
			return c, nil
		}
		if statusOf(err) != http.StatusNotFound {
			break
		}
	}
	c.http.CloseIdleConnections()
	if c.major > 3 {
		err = problem{errcode.ProxySpecification, errors.New("it has neither /v2 nor /v3"), checkAddress}
	}
	return nil, err
}

func apiURL(s *config.HAProxy) string {
	return s.Protocol + "://" + net.JoinHostPort(strings.Trim(s.Address, "[]"), strconv.Itoa(s.Port))
}

// call sends one request. body and answer may be nil.
func (c *client) call(ctx context.Context, method, path string, body, answer any) error {
	name, _, _ := strings.Cut(method+" "+path, "?")
	fail := func(code errcode.Code, err error, remedy string) error {
		return problem{code, fmt.Errorf("%s: %w", name, err), remedy}
	}
	text, isText := answer.(*plainText)
	code, data, err := c.send(ctx, method, path, body)
	switch {
	case err != nil:
		return fail(errcode.ProxyUnreachable, err, checkAddress)
	case code == http.StatusUnauthorized:
		return fail(errcode.ProxyCredentials, &statusError{code, http.StatusText(code)}, "correct <haproxy_user> and <haproxy_password>, and restart the node")
	case code/100 != 2:
		var refusal struct{ Message string }
		_ = json.Unmarshal(data, &refusal) // on error, the status code alone is enough
		return fail(errcode.ProxyRefused, &statusError{code, refusal.Message}, checkProxy)
	case len(data) > maxAnswer:
		err = fmt.Errorf("more than %d bytes", maxAnswer)
	case isText:
		*text = plainText(data)
	case answer != nil:
		err = json.Unmarshal(data, answer)
	}
	if err != nil {
		return fail(errcode.ProxyResponse, err, checkAddress)
	}
	return nil
}

func (c *client) send(ctx context.Context, method, path string, body any) (code int, data []byte, err error) {
	kind := "application/json"
	if text, ok := body.(plainText); ok {
		kind, data = "text/plain", []byte(text)
	} else if body != nil {
		if data, err = json.Marshal(body); err != nil {
			return 0, nil, err
		}
	}
	request, err := http.NewRequestWithContext(ctx, method, fmt.Sprintf("%s/v%d/services/haproxy/%s", c.base, c.major, path), bytes.NewReader(data))
	if err != nil {
		return 0, nil, err
	}
	request.SetBasicAuth(c.settings.User, c.settings.Password.Reveal())
	request.Header.Set("Content-Type", kind)
	response, err := c.http.Do(request)
	if err != nil {
		return 0, nil, errors.Unwrap(err) // leave out the URL
	}
	defer response.Body.Close()
	data, err = io.ReadAll(io.LimitReader(response.Body, maxAnswer+1))
	return response.StatusCode, data, err
}

// read fetches a part of the configuration. With version 2 of the API, it unwraps the
// reply's "data" member.
func (c *client) read(ctx context.Context, path string, into any) error {
	if c.major == 2 {
		into = &struct{ Data any }{into}
	}
	return c.call(ctx, http.MethodGet, path, nil, into)
}

// child returns the API path of a resource in a backend or a frontend, such as a server.
// The argument area is "configuration" or "runtime".
func (c *client) child(area, parentKind, parent, rest string) string {
	if c.major == 2 {
		return area + "/" + rest + "?" + parentKind + "=" + url.QueryEscape(parent)
	}
	return area + "/" + parentKind + "s/" + url.PathEscape(parent) + "/" + rest
}

// servers returns the path of the backend's servers, or of one of them.
func (c *client) servers(area, name string) string {
	return c.child(area, "backend", c.settings.Backend, strings.TrimSuffix("servers/"+url.PathEscape(name), "/"))
}

// setState changes a server's administrative state, which needs no reload.
func (c *client) setState(ctx context.Context, name, state string) error {
	return c.call(ctx, http.MethodPut, c.servers("runtime", name), object{"admin_state": state}, nil)
}

// detach returns a context for requests that must finish even if the master role ends.
func detach(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.WithoutCancel(ctx), detachedTimeout)
}

type object = map[string]any

// edit is one change of HAProxy's configuration.
type edit struct {
	method, path string
	body         any
}

// commit applies the edits in one transaction, so HAProxy reloads only once. It fails if
// someone has changed the configuration since the round began.
func (c *client) commit(ctx context.Context, edits []edit) (err error) {
	var transaction struct{ ID string }
	if err := c.call(ctx, http.MethodPost, fmt.Sprint("transactions?version=", c.version), nil, &transaction); err != nil {
		return err
	}
	if transaction.ID == "" {
		return problem{errcode.ProxyResponse, errors.New("a transaction without an id"), checkAddress}
	}
	own := "transactions/" + url.PathEscape(transaction.ID)
	committing := false
	defer func() {
		// Delete our transaction after a failure, because the API allows only a few open
		// ones. Keep it if its commit may still be running: deleting it then can leave the
		// configuration changed and HAProxy not reloaded.
		if err != nil && (!committing || statusOf(err) != 0) {
			ctx, cancel := detach(ctx)
			defer cancel()
			_ = c.call(ctx, http.MethodDelete, own, nil, nil) // fails if the API has already dropped it
		}
	}()
	for _, e := range edits {
		e = c.inherit(ctx, transaction.ID, e)
		separator := "?"
		if strings.Contains(e.path, "?") {
			separator = "&"
		}
		if err := c.call(ctx, e.method, e.path+separator+"transaction_id="+url.QueryEscape(transaction.ID), e.body, nil); err != nil {
			return err
		}
	}
	committing = true
	return c.call(ctx, http.MethodPut, own+"?force_reload=true", nil, nil)
}
