package dbsync

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/module"
)

// fakeNode is a fake module.Database and module.Sender that records its calls.
type fakeNode struct {
	answer string
	err    error
	calls  []string
}

func (n *fakeNode) Post(_ context.Context, request string) error {
	n.calls = append(n.calls, "post "+request)
	return n.err
}

func (n *fakeNode) Query(_ context.Context, request string) (string, error) {
	n.calls = append(n.calls, "query "+request)
	return n.answer, n.err
}

func (n *fakeNode) Send(to module.Socket, message string) {
	n.calls = append(n.calls, string(to)+" "+message)
}

// decode decodes a message and returns the text of the error, or "" if there is none.
func (n *fakeNode) decode(t *testing.T, location, text string) string {
	t.Helper()
	e := new(event.Event)
	if err := e.Parse("5:"+location+":"+text, time.Time{}, "vm"); err != nil {
		t.Fatal(err)
	}
	toRules, err := New(module.Env{Database: n, Sender: n}).Decode(t.Context(), e)
	if toRules {
		t.Error("the message goes on to the rules")
	}
	if err != nil {
		return err.Error()
	}
	return ""
}

func messageOf(component, kind, data string) string {
	return fmt.Sprintf(`{"component": %q, "type": %q, "data": %s}`, component, kind, data)
}

const (
	fromAgent = "[001] (web-01) any->syscheck"
	sentRange = `{"id":1,"begin":"/a","checksum":"c","end":"/m","tail":"/n"}`
	bareRange = `{"id":1,"begin":"/a","end":"/m"}`
)

func TestDecode(t *testing.T) {
	const check, query = "integrity_check_left", " integrity_check_left " + sentRange
	tests := []struct {
		name, location, message, answer string
		want                            []string
		err                             string
	}{
		{
			name: "row", message: messageOf("syscollector_ports", "state", `{"agent_id": "002", "n": 1.0}`),
			want: []string{`post agent 001 syscollector_ports save2 {"agent_id":"002","n":1}`},
		},
		{name: "clear", message: messageOf("fim_file", "integrity_clear", `{"id":1}`), answer: "ok ", want: []string{`query agent 001 fim_file integrity_clear {"id":1}`}},
		{name: "equal range", message: messageOf("fim_file", check, sentRange), answer: "ok ", want: []string{"query agent 001 fim_file" + query}},
		{
			name: "different range", message: messageOf("fim_registry_key", check, sentRange), answer: "ok checksum_fail",
			want: []string{"query agent 001 fim_registry_key" + query, "queue/alerts/ar (msg_to_agent) [] N!S 001 fim_registry_key dbsync checksum_fail " + bareRange},
		},
		{
			name: "this node's files", location: "syscheck", message: messageOf("fim_file", check, sentRange), answer: "ok no_data",
			want: []string{"query agent 000 fim_file" + query, "queue/sockets/syscheck fim_file dbsync no_data " + bareRange},
		},
		{
			name: "this node's inventory", location: "syscollector", message: messageOf("syscollector_osinfo", check, sentRange), answer: "ok no_data",
			want: []string{"query agent 000 syscollector_osinfo" + query, "queue/sockets/wmodules syscollector_osinfo dbsync no_data " + bareRange},
		},
		{
			name: "this node has no registry", location: "syscheck", message: messageOf("fim_registry", check, sentRange), answer: "ok no_data",
			want: []string{"query agent 000 fim_registry" + query}, err: "dbsync: unknown location 'fim_registry'",
		},
		{
			name: "refused", message: messageOf("fim_file", check, sentRange), answer: "err Agent not found",
			want: []string{"query agent 001 fim_file" + query}, err: "dbsync: Bad response from database: Agent not found",
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			n := &fakeNode{answer: test.answer}
			if err := n.decode(t, cmp.Or(test.location, fromAgent), test.message); err != test.err || !slices.Equal(n.calls, test.want) {
				t.Errorf("got %q, error %q\nwant %q, error %q", n.calls, err, test.want, test.err)
			}
		})
	}
}

func TestDecode_Malformed(t *testing.T) {
	tests := []struct{ name, message, want string }{
		{"no JSON", `{x`, "Cannot parse JSON"},
		{"nested too deeply", messageOf("fim_file", "state", strings.Repeat("[", 30000)+strings.Repeat("]", 30000)), "Cannot parse JSON"},
		{"no object", `["component"]`, "cannot get component member"},
		{"type is a number", `{"component":"fim_file","type":5,"data":{}}`, "cannot get type member"},
		{"no data", `{"component":"fim_file","type":"state"}`, "cannot get data member"},
		{"data is text", messageOf("fim_file", "state", `"x"`), "cannot get data member"},
		{"unknown type", messageOf("fim_file", "cleandb", "{}"), "Wrong message type 'cleandb' received from agent 001"},
		{"type with spaces", messageOf("fim_file", "integrity_check_a b", "{}"), "Wrong message type"},
		{"component is another command", messageOf("remove", "state", "{}"), "unknown component"},
		{"component with SQL", messageOf("sql DELETE FROM sca_check --", "state", "{}"), "unknown component"},
		{"component with another verb", messageOf("fim_file delete", "state", "{}"), "unknown component"},
		{"component with another target", messageOf("syscollector_ports 002", "integrity_check_global", "{}"), "unknown component"},
		{"grows beyond a request", messageOf("fim_file", "state", `{"a":"`+strings.Repeat("\x01", 20000)+`"}`), "input is too long"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			n := &fakeNode{answer: "ok no_data"}
			if err := n.decode(t, fromAgent, test.message); !strings.Contains(err, test.want) || n.calls != nil {
				t.Errorf("got %q, error %q; want only the error %q", n.calls, err, test.want)
			}
		})
	}
}

func TestDecode_DatabaseFails(t *testing.T) {
	for _, kind := range []string{"state", "integrity_check_global"} {
		n := &fakeNode{answer: "ok no_data", err: errors.New("closed")}
		if err := n.decode(t, fromAgent, messageOf("fim_file", kind, "{}")); !strings.HasSuffix(err, "closed") || len(n.calls) != 1 {
			t.Errorf("%s: got %q, error %q; want one request and its error", kind, n.calls, err)
		}
	}
}

// If the database lacks the table, Decode must return no error and send no reply. A reply
// would make the agent send rows that can't be stored.
func TestDecode_DatabaseLacksTheTable(t *testing.T) {
	n := &fakeNode{answer: "err Invalid Syscollector query syntax, near 'syscollector_users'"}
	err := n.decode(t, "[001] (web) any->syscollector", `{"component":"syscollector_users","type":"integrity_check_global","data":{"id":1}}`)
	if want := []string{`query agent 001 syscollector_users integrity_check_global {"id":1}`}; err != "" || !slices.Equal(n.calls, want) {
		t.Errorf("error %q, calls %q", err, n.calls)
	}
}
