// Package moduletest tests the decoders of messages from agents' modules against a scripted
// database.
package moduletest

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/module"
)

// Unreachable is a special value for Node.Answers: it makes the request fail with an error.
const Unreachable = "the database is unreachable"

// Node is a fake database and sender for a decoder. It records the decoder's calls.
type Node struct {
	// Answers maps requests, without "agent 001 ", to their replies. The default is "ok".
	Answers map[string]string
	// Traffic has a line for each call: "query REQUEST", "post REQUEST" or "send SOCKET
	// MESSAGE". Requests for agent 001 lack the prefix "agent 001 ".
	Traffic []string
}

// Env returns the environment for a decoder.
func (n *Node) Env() module.Env {
	return module.Env{Database: n, Sender: n, Log: slog.New(slog.DiscardHandler)}
}

// Query implements module.Database.
func (n *Node) Query(_ context.Context, request string) (string, error) {
	return n.answer("query", request)
}

// Post implements module.Database.
func (n *Node) Post(_ context.Context, request string) error {
	_, err := n.answer("post", request)
	return err
}

func (n *Node) answer(call, request string) (string, error) {
	request = strings.TrimPrefix(request, "agent 001 ")
	n.Traffic = append(n.Traffic, call+" "+request)
	switch answer := n.Answers[request]; answer {
	case "":
		return "ok", nil
	case Unreachable:
		return "", errors.New(answer)
	default:
		return answer, nil
	}
}

// Send implements module.Sender.
func (n *Node) Send(to module.Socket, message string) {
	n.Traffic = append(n.Traffic, "send "+string(to)+" "+message)
}

// Case is a message and its expected outcome.
type Case struct {
	Name    string
	Header  string // "KIND:LOCATION:", if it differs from that of the other cases
	Text    string
	Answers map[string]string // see Node

	Traffic []string // the expected calls; see Node.Traffic
	Fields  []string // "NAME=VALUE" for each dynamic field that isn't empty; ignored if Ends is set
	Ends    bool     // the decoder must end the analysis, so that no rule sees the event
	Err     string   // a substring of the expected error; "" for no error
}

// Run checks each case with a new decoder. Each message is header ("KIND:LOCATION:")
// followed by the case's text.
func Run(t *testing.T, header string, newDecoder func(module.Env) module.Decoder, cases []Case) {
	t.Helper()
	for _, c := range cases {
		t.Run(c.Name, func(t *testing.T) {
			node := new(Node)
			node.Check(t, newDecoder(node.Env()), header, c)
		})
	}
}

// Check checks one case with a decoder that uses n.
func (n *Node) Check(t *testing.T, d module.Decoder, header string, c Case) {
	t.Helper()
	if c.Header != "" {
		header = c.Header
	}
	n.Answers, n.Traffic = c.Answers, nil
	e := Parse(t, header+c.Text)
	toRules, err := d.Decode(t.Context(), e)
	if (err != nil) != (c.Err != "") || err != nil && !strings.Contains(err.Error(), c.Err) {
		t.Errorf("got the error %v, want %q", err, c.Err)
	}
	if toRules == c.Ends {
		t.Errorf("toRules is %v", toRules)
	}
	if !slices.Equal(n.Traffic, c.Traffic) {
		t.Errorf("traffic:\ngot  %q\nwant %q", n.Traffic, c.Traffic)
	}
	var fields []string
	for _, f := range e.Dynamic {
		if f.Value != "" {
			fields = append(fields, f.Name+"="+f.Value)
		}
	}
	if !slices.Equal(fields, c.Fields) && !c.Ends {
		t.Errorf("fields:\ngot  %q\nwant %q", fields, c.Fields)
	}
}

// Parse returns the event of a message, "KIND:LOCATION:TEXT".
func Parse(t *testing.T, message string) *event.Event {
	t.Helper()
	e := new(event.Event)
	if err := e.Parse(message, time.Unix(1_800_000_000, 0), "manager"); err != nil {
		t.Fatal(err)
	}
	return e
}
