package logtest

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"testudo/internal/analysis/cjson"
	"testudo/internal/analysis/explain"
	"testudo/internal/platform/unixsock"
)

// answerTime bounds one answer. The first one may have to load the ruleset.
const answerTime = time.Minute

// Client tries log lines in one session, so that rules can count them.
type Client struct {
	call  func(ctx context.Context, request []byte) ([]byte, error)
	token string
}

// Client returns a client that asks the server without a socket.
func (s *Server) Client() *Client {
	return &Client{call: func(_ context.Context, request []byte) ([]byte, error) { return s.answer(request) }}
}

// Dial returns a client of a node's or the original's test socket. It fails if
// nothing listens there.
func Dial(ctx context.Context, path string) (*Client, error) {
	if err := unixsock.Probe(ctx, path); err != nil {
		return nil, err
	}
	return &Client{call: func(ctx context.Context, request []byte) ([]byte, error) {
		ctx, cancel := context.WithTimeout(ctx, answerTime)
		defer cancel()
		return unixsock.Ask(ctx, path, unixsock.Limits{Read: answerTime, Message: maxReply, Reply: maxReply}, request)
	}}, nil
}

// Answer is the result of one log line.
type Answer struct {
	JSON string `json:"-"` // the whole answer, as valid UTF-8

	Error   int // not 0 if the request was refused; Message says why
	Message string
	Data    struct {
		Token       string
		Messages    []string
		Alert       bool
		Output      *Output      // nil if the line wasn't analysed
		Explanation *Explanation // nil from the original
	}
}

// Output is a part of the alert that a line would make.
type Output struct {
	Rule struct {
		ID, Description string
		Level           int
	}
	Decoder struct{ Name string }
	Data    map[string]json.RawMessage
}

// Try analyses a log line. The first line after Dial or Reset begins a session with
// the ruleset as it is in the files.
func (c *Client) Try(ctx context.Context, location, line string, q explain.Question) (*Answer, error) {
	option, err := json.Marshal(q)
	if err != nil {
		return nil, err
	}
	// Package json would replace the bytes of legacy code pages.
	request := fmt.Appendf(nil, `{"command":"log_processing","parameters":{"log_format":"syslog","location":%s,"event":%s,"options":{"explain":%s}`,
		cjson.AppendString(nil, location), cjson.AppendString(nil, line), option)
	if c.token != "" {
		request = cjson.AppendString(append(request, `,"token":`...), c.token)
	}
	text, err := c.call(ctx, append(request, "}}"...))
	if err != nil {
		return nil, fmt.Errorf("ask the test socket: %w", err)
	}
	a := &Answer{JSON: strings.ToValidUTF8(string(text), "\ufffd")}
	if err := json.Unmarshal(text, a); err != nil {
		return nil, fmt.Errorf("read the answer of the test socket: %w", err)
	}
	if a.Error == codeOK {
		c.token = a.Data.Token
	}
	return a, nil
}

// Reset ends the session, also if ctx has ended.
func (c *Client) Reset(ctx context.Context) {
	if c.token == "" {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
	defer cancel()
	request := fmt.Appendf(nil, `{"command":"remove_session","parameters":{"token":%s}}`, cjson.AppendString(nil, c.token))
	_, _ = c.call(ctx, request) // a session that stays ends by its timeout
	c.token = ""
}
