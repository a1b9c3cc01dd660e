package logtest

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"testudo/internal/analysis/author/explain"
	"testudo/internal/analysis/event"
	"testudo/internal/platform/jsontext"
	"testudo/internal/platform/unixsock"
)

// answerTime is the timeout for one request. It is long because the first request may
// have to load the ruleset.
const answerTime = time.Minute

// Client tests log lines in a single session, so that frequency rules can count them.
type Client struct {
	call  func(ctx context.Context, request []byte) ([]byte, error)
	token string
}

// Client returns a client that calls the server directly, without a socket.
func (s *Server) Client() *Client {
	return &Client{call: func(_ context.Context, request []byte) ([]byte, error) { return s.answer(request) }}
}

// Dial returns a client for the logtest socket of a Testudo or Wazuh node. It fails if
// nothing listens there.
func Dial(ctx context.Context, path string) (*Client, error) {
	if err := unixsock.Probe(ctx, path); err != nil {
		return nil, err
	}
	return NewClient(func(ctx context.Context, request []byte) ([]byte, error) { return Ask(ctx, path, request) }), nil
}

// NewClient returns a client that sends its requests with call.
func NewClient(call func(ctx context.Context, request []byte) ([]byte, error)) *Client {
	return &Client{call: call}
}

// Ask sends one request to the logtest socket at path.
func Ask(ctx context.Context, path string, request []byte) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, answerTime)
	defer cancel()
	return unixsock.Ask(ctx, path, unixsock.Limits{Read: answerTime, Message: maxReply, Reply: maxReply}, request)
}

// Answer is the server's reply for one log line.
type Answer struct {
	JSON string `json:"-"` // the whole answer, as valid UTF-8

	Error   int // non-zero if the request was rejected; Message gives the reason
	Message string
	Data    struct {
		Token       string
		Messages    []string
		Alert       bool
		Output      *Output      // nil if the line wasn't analysed
		Advice      event.Advice // of the XML rule
		Sigma       []explain.SigmaMatch
		Explanation *Explanation // nil if the server is Wazuh
	}
}

// Output holds selected fields of the alert that a line would raise.
type Output struct {
	Rule struct {
		ID, Description string
		Level           int
	}
	Decoder struct{ Name string }
	Data    map[string]json.RawMessage
}

// Try analyses a log line. The first call after Dial or Reset starts a session with the
// current ruleset files.
func (c *Client) Try(ctx context.Context, location, line string, q explain.Question) (*Answer, error) {
	option, err := json.Marshal(q)
	if err != nil {
		return nil, err
	}
	// Build the JSON by hand: encoding/json would replace bytes that aren't UTF-8.
	request := fmt.Appendf(nil, `{"command":"log_processing","parameters":{"log_format":"syslog","location":%s,"event":%s,"options":{"explain":%s}`,
		jsontext.AppendRaw(nil, location), jsontext.AppendRaw(nil, line), option)
	if c.token != "" {
		request = jsontext.AppendRaw(append(request, `,"token":`...), c.token)
	}
	return c.ask(ctx, append(request, "}}"...))
}

func (c *Client) ask(ctx context.Context, request []byte) (*Answer, error) {
	text, err := c.call(ctx, request)
	if err != nil {
		return nil, fmt.Errorf("ask the test socket: %w", err)
	}
	text = jsontext.RepairUTF8(text, 0) // Wazuh's server copies invalid bytes
	a := &Answer{JSON: string(text)}
	if err := json.Unmarshal(text, a); err != nil {
		return nil, fmt.Errorf("read the answer of the test socket: %w", err)
	}
	if a.Error == codeOK {
		c.token = a.Data.Token
	}
	return a, nil
}

// End ends the session. The answer has the correlations that fire at the end of their windows.
func (c *Client) End(ctx context.Context) (*Answer, error) {
	if c.token == "" {
		return new(Answer), nil
	}
	defer func() { c.token = "" }()
	return c.ask(ctx, fmt.Appendf(nil, `{"command":"remove_session","parameters":{"token":%s}}`, jsontext.AppendRaw(nil, c.token)))
}

// Reset is End without an answer. It works even if ctx is already cancelled.
func (c *Client) Reset(ctx context.Context) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
	defer cancel()
	_, _ = c.End(ctx) // ignore errors: an unused session times out anyway
}
