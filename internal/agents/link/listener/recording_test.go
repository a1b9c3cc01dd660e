package listener

import (
	"encoding/base64"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"testing"

	"testudo/internal/agents/link/envelope"
	"testudo/internal/testkit/recording"
)

// TestRefusals_Recording replays messages that Wazuh accepted or refused, each on its
// own connection. It compares three things with the recording: whether the connection
// is closed, the log and the events.
func TestRefusals_Recording(t *testing.T) {
	type step struct {
		What, Name string
		Keys       []string
		Sent       string `json:"sent_hex"`
		TCP        string
		Log        []string
		Socket     string
		Datagram   string
	}
	var steps = recording.Lines[step](t, "golden/agent/refusals.manager.jsonl")
	keys := strings.Join(steps[0].Keys, "\n") + "\n008 old-01 127.0.0.1 " + secret + "\n"
	n := start(t, keys, nil)
	first := n.dial("tcp", keys)
	first.sendWire([]byte(envelope.Ping))
	first.expect(envelope.Pong) // the pong shows that the listener has finished logging its start
	var events []string
	for _, s := range steps[1:] {
		if s.Socket == "queue/sockets/queue" && !strings.Contains(s.Datagram, "Agent stopped") { // skip this event: package control sends it, not the listener
			events = append(events, strings.TrimSuffix(s.Datagram, "\x00"))
		}
		if s.What != "case" {
			continue
		}
		t.Run(s.Name, func(t *testing.T) {
			wire, err := hex.DecodeString(s.Sent)
			if err != nil {
				t.Fatal(err)
			}
			before := len(n.log.String())
			c := n.dial("tcp", keys)
			c.sendWire(wire)
			closed := false
			c.sendWire([]byte(envelope.Ping))
			for {
				got, err := c.receive()
				if err != nil {
					closed = true
				}
				if err != nil || got == envelope.Pong {
					break
				}
			}
			c.conn.Close()
			if want := s.TCP == "closed"; closed != want {
				t.Errorf("closed is %v, want %v", closed, want)
			}
			checkLog(t, n.log.String()[before:], s.Log)
			for _, want := range events {
				if got := next(t, n.events); got != want {
					t.Errorf("event %.100q, want %.100q", got, want)
				}
			}
			events = nil
		})
	}
}

// checkLog checks that log contains Wazuh's recorded lines. It ignores socket numbers
// and the lines that package control writes.
func checkLog(t *testing.T, log string, want []string) {
	t.Helper()
	for _, line := range want {
		_, text, _ := strings.Cut(line, ": ")
		switch {
		case strings.HasPrefix(text, "Invalid message"), strings.HasPrefix(text, "Error getting version"), strings.HasPrefix(text, "Request control"):
			continue
		case strings.HasPrefix(text, "Decrypt the message fail"):
			text, _, _ = strings.Cut(text, " 1")
		}
		if !strings.Contains(log, text) {
			t.Errorf("the log lacks %q:\n%s", text, log)
		}
	}
	if len(want) == 0 && log != "" && !strings.Contains(log, `reason="zero byte"`) { // allow our line about a NUL byte, at which Wazuh truncates silently
		t.Errorf("the log has\n%s", log)
	}
}

// message is one message in a recording of real agent traffic.
type message struct {
	Dir, Prefix, Message string
	Length               int
	KeyID                string `json:"key_id"`
	Base64               string `json:"message_base64"`
	Undecodable, Clear   string
}

// text returns the message without its header (random number and counters).
func (m message) text(t *testing.T) string {
	t.Helper()
	text := m.Message
	if m.Base64 != "" {
		b, err := base64.StdEncoding.DecodeString(m.Base64)
		if err != nil {
			t.Fatal(err)
		}
		text = string(b)
	}
	return text[len("RRRRRGGGGGGGGGG:LLLL:"):]
}

// TestReplay sends the exact bytes of recorded agents to the listener. It then has the
// listener send the recorded replies, and checks that the agent receives them.
func TestReplay(t *testing.T) {
	type head struct {
		Keys        []string
		Connections []struct{ File, Kind string }
	}
	for _, name := range recording.Glob(t, "golden/agent/*.manager.jsonl") {
		h := recording.Lines[head](t, name)[0]
		for _, c := range h.Connections {
			t.Run(c.File, func(t *testing.T) {
				t.Parallel()
				replay(t, strings.Join(h.Keys, "\n")+"\n", c.Kind, "golden/agent/"+c.File)
			})
		}
	}
}

func replay(t *testing.T, keys, kind, file string) {
	messages := recording.Lines[message](t, file+".jsonl")
	n := start(t, keys, nil)
	c := n.dial(kind, keys)
	rest := recording.Read(t, file+".c2s.bin")
	id := ""
	for _, m := range messages {
		if m.Dir != "c2s" || m.Undecodable != "" {
			continue
		}
		wire := rest[:m.Length]
		if kind == "tcp" {
			wire = rest[frameHeader : frameHeader+m.Length]
			if size := binary.LittleEndian.Uint32(rest); int(size) != m.Length {
				t.Fatalf("a frame of %d bytes, recorded %d", size, m.Length)
			}
			rest = rest[frameHeader:]
		}
		rest = rest[m.Length:]
		c.sendWire(wire)
		if m.Clear != "" {
			c.expect(envelope.Pong)
			continue
		}
		if m.Prefix[0] != '!' { // expect a refusal: the message has no agent id, and no key matches our address
			c.expectClosed()
			return
		}
		id = strings.Split(m.Prefix, "!")[1]
		if !slices.ContainsFunc(strings.Split(keys, "\n"), func(l string) bool { return strings.HasPrefix(l, id+" ") }) {
			c.expectClosed()
			return
		}
		c.key, c.cipher = keyOf(t, keys, id), envelope.AES
		if !strings.HasSuffix(m.Prefix, "AES:") {
			c.cipher = envelope.Blowfish
		}
		checkReceived(t, n, c, id, m.text(t))
	}
	for i, m := range messages {
		if m.Dir != "s2c" || m.Clear != "" || id == "" {
			continue
		}
		if err := n.l.Send(id, []byte(m.text(t))); err != nil {
			t.Fatalf("message %d: %v", i, err)
		}
		c.expect(m.text(t))
	}
}

// checkReceived checks that text was delivered as a control message or an event.
func checkReceived(t *testing.T, n *node, c *client, id, text string) {
	t.Helper()
	if control, ok := strings.CutPrefix(text, "#!-"); ok {
		if got := next(t, n.controls); got != id+" "+control {
			t.Errorf("control message %q, want %q", got, control)
		}
		if strings.HasPrefix(control, "agent startup ") || strings.Contains(control, "\n") {
			c.expect("#!-agent ack ")
		}
		return
	}
	want := fmt.Sprintf("%s[%s]", text[:2], id)
	if got := next(t, n.events); !strings.HasPrefix(got, want) || !strings.HasSuffix(got, "->"+text[2:]) {
		t.Errorf("event %q, want %q", got, text)
	}
}
