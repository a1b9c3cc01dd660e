// Package opensearch is a small client of OpenSearch: JSON requests, and _bulk with an
// answer for each item. It doesn't ask for the server's version, because Wazuh's indexer
// reports a false one.
package opensearch

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"testudo/internal/platform/credential"
)

const (
	connectTime    = 5 * time.Second
	requestTime    = 90 * time.Second // an update of a mapping can stall a request for a minute
	restTime       = 30 * time.Second // a host that has failed is asked last for this long
	maxAnswerBytes = 64 << 20
)

// Options says where the servers are, and how to log in.
type Options struct {
	Hosts            []string // URLs of the nodes of one cluster
	Username         string
	PasswordFile     string
	PasswordVariable string // the environment variable that is used if there is no PasswordFile
	TLS              credential.TLS
}

// Client sends requests to the hosts in turn. It is safe for concurrent use.
//
// It reads the password and the certificates when it first needs them, and again after a
// failure, so that a renewed file takes effect without a restart.
type Client struct {
	o Options

	mu       sync.Mutex
	session  *session // nil until the credentials have been read
	turn     int
	failedAt map[string]time.Time // by host
}

// session holds the connections that were made with one reading of the credentials.
type session struct {
	transport *http.Transport
	password  string
}

// New returns a client. It doesn't connect yet.
func New(o Options) *Client { return &Client{o: o, failedAt: map[string]time.Time{}} }

// Close closes the idle connections. The client remains usable.
func (c *Client) Close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.session != nil {
		c.session.transport.CloseIdleConnections()
		c.session = nil
	}
}

// Do sends body as JSON, and decodes the answer into answer. Either may be nil. path begins
// with a slash. A status other than 2xx is returned as an *Error.
//
// If a host fails, Do asks the next one, so the request must be safe to repeat.
func (c *Client) Do(ctx context.Context, method, path string, body, answer any) (err error) {
	r := request{method: method, path: path, header: http.Header{"Content-Type": {"application/json"}}}
	if body != nil {
		if r.body, err = json.Marshal(body); err != nil {
			return err
		}
	}
	return c.send(ctx, r, func(text []byte) error {
		if answer == nil {
			return nil
		}
		return json.Unmarshal(text, answer)
	})
}

type request struct {
	method, path string
	header       http.Header
	body         []byte
}

// send tries each host until one gives an answer that is about the request.
func (c *Client) send(ctx context.Context, r request, decode func(answer []byte) error) error {
	s, hosts, err := c.begin()
	for _, host := range hosts {
		if err = c.ask(ctx, s, host, r, decode); err == nil {
			return nil
		}
		err = fmt.Errorf("%s: %w", host, err)
		if ctx.Err() != nil || r.isAnsweredBy(err) {
			return err
		}
		c.mu.Lock()
		c.failedAt[host] = time.Now()
		c.mu.Unlock()
	}
	c.Close()
	return err
}

// isAnsweredBy reports whether every host would answer r with err. That isn't so if a proxy
// has answered, or if the host is overloaded or doesn't know the user yet.
func (r request) isAnsweredBy(err error) bool {
	e, ok := errors.AsType[*Error](err)
	if !ok || e.Status/100 != 4 || e.Status == http.StatusUnauthorized || e.Status == http.StatusTooManyRequests {
		return false
	}
	isEmptyList := r.method == http.MethodGet && e.Status == http.StatusNotFound && e.Reason == ""
	return e.Type != "" || isEmptyList || e.Status == http.StatusRequestEntityTooLarge
}

// begin returns the session, and the hosts in the order in which to try them.
func (c *Client) begin() (_ *session, hosts []string, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.session == nil {
		if c.session, err = c.o.open(); err != nil {
			return nil, nil, err
		}
	}
	c.turn = (c.turn + 1) % len(c.o.Hosts)
	var resting []string
	for _, host := range slices.Concat(c.o.Hosts[c.turn:], c.o.Hosts[:c.turn]) {
		if time.Since(c.failedAt[host]) < restTime {
			resting = append(resting, host)
		} else {
			hosts = append(hosts, host)
		}
	}
	return c.session, append(hosts, resting...), nil
}

// Check returns an error if there is no host, or the password or a certificate can't be
// read. It doesn't connect.
func (o *Options) Check() error {
	_, err := o.open()
	return err
}

func (o *Options) open() (s *session, err error) {
	if len(o.Hosts) == 0 {
		return nil, errors.New("no host is configured")
	}
	s = &session{password: os.Getenv(o.PasswordVariable), transport: &http.Transport{
		Proxy: http.ProxyFromEnvironment, DialContext: (&net.Dialer{Timeout: connectTime}).DialContext,
		TLSHandshakeTimeout: 2 * connectTime, MaxIdleConnsPerHost: 8, IdleConnTimeout: restTime,
	}}
	if o.PasswordFile != "" {
		if s.password, err = credential.ReadSecret(o.PasswordFile); err != nil {
			return nil, fmt.Errorf("read the password: %w", err)
		}
	}
	if (o.Username == "") != (s.password == "") {
		return nil, errors.New("a login needs both a user name and a password")
	}
	if slices.ContainsFunc(o.Hosts, func(host string) bool { return strings.HasPrefix(host, "https:") }) {
		if s.transport.TLSClientConfig, err = o.TLS.Config(); err != nil {
			return nil, err
		}
	}
	return s, nil
}

func (c *Client) ask(ctx context.Context, s *session, host string, r request, decode func([]byte) error) error {
	ctx, cancel := context.WithTimeoutCause(ctx, requestTime, fmt.Errorf("no answer within %v", requestTime))
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, r.method, strings.TrimRight(host, "/")+r.path, bytes.NewReader(r.body))
	if err != nil {
		return err
	}
	req.Header = r.header.Clone()
	if c.o.Username != "" {
		req.SetBasicAuth(c.o.Username, s.password)
	}
	// Follow no redirection: it could turn a POST into a GET, or lead to another host.
	client := http.Client{Transport: s.transport, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	response, err := client.Do(req)
	if wrapped, ok := errors.AsType[*url.Error](err); ok {
		return wrapped.Err // without the URL, which the caller adds
	} else if err != nil {
		return err
	}
	defer response.Body.Close()
	answer, err := io.ReadAll(io.LimitReader(response.Body, maxAnswerBytes))
	if response.StatusCode/100 != 2 {
		return answerError(response.StatusCode, answer)
	}
	if err != nil {
		return fmt.Errorf("read the answer: %w", err)
	}
	if err := decode(answer); err != nil {
		return fmt.Errorf("the answer isn't that of OpenSearch: %w", err)
	}
	return nil
}
