package fakeagent

import (
	"bytes"
	"strings"
	"time"

	"testudo/internal/agents/link/envelope"
)

// ack is the node's reply to a start-up message or a keep-alive.
const ack = "agent ack "

// handle processes one message from the node.
func (l *link) handle(m envelope.Message) error {
	text, control := m.IsControl()
	if !control {
		if l.push != nil {
			l.push.add(m.Text)
		}
		return nil
	}
	verb, rest, _ := bytes.Cut(text, []byte(" "))
	switch string(verb) {
	case "agent":
		if sent := l.keepaliveAt.Swap(0); string(text) == ack && sent != 0 {
			l.a.c.Watcher.Acknowledged(time.Duration(time.Now().UnixNano() - sent))
		}
	case "req":
		l.answer(string(rest))
	case "up":
		l.push = newPush(string(rest))
	case "close":
		if sums := l.push.applyTo(l.a.shared.Load()); sums != nil {
			l.a.shared.Store(sums)
		}
		l.push = nil
	case "force_reconnect":
		l.a.out.end(reconnect)
	case "execd":
		l.a.firewall.run(rest, l.a.shared.Load().commands)
		if bytes.Contains(rest, []byte("restart-wazuh")) || bytes.Contains(rest, []byte("restart-ossec")) {
			l.a.out.end(restart)
		}
		fallthrough
	default:
		if l.a.c.Command != nil {
			l.a.c.Command(string(text))
		}
	}
	return nil
}

// answer replies to a request of the form "COUNTER TARGET TEXT".
func (l *link) answer(request string) {
	counter, request, _ := strings.Cut(request, " ")
	target, text, _ := strings.Cut(request, " ")
	if target == "ack" && text == "" {
		return // not a request, but the node's acknowledgement of our UDP answer
	}
	if l.udp {
		l.a.out.addControl([]byte("#!-req " + counter + " ack"))
	}
	answer := ""
	if l.a.c.Answer != nil {
		answer = l.a.c.Answer(target, text)
	}
	if answer == "" {
		answer = defaultAnswer(target, text)
	}
	l.a.out.addControl([]byte("#!-req " + counter + " " + answer))
	if target == "com" && text == "restart" {
		l.a.out.end(restart)
	}
}

// defaultAnswer returns the reply of an agent whose modules aren't running.
func defaultAnswer(target, text string) string {
	switch {
	case target == "com" && (text == "restart" || strings.HasPrefix(text, "lock_restart ")):
		return "ok "
	case target == "agent", target == "com":
		return "err Could not get requested section"
	}
	return "err No such file or directory"
}
