package response

import (
	"encoding/json"
	"strings"
	"testing"

	"testudo/internal/analysis/event"
)

func TestRespond_FileForAnOldAgent(t *testing.T) {
	n, a := nodeWith("Wazuh v3.13.0"), alertOf("001", "")
	a.Event.Decoder = &event.Decoder{Name: "syscheck_new_entry"}
	a.Event.Dynamic = []event.DynamicField{{Name: "file", Value: `/tmp/$(a)\;b`}}
	a.Event.Static.Set(event.SrcIP, "::ffff:192.0.2.1")
	a.Event.Static.Set(event.DstUser, "root")
	n.responder(at(local)).Respond(t.Context(), a)
	if want := `block60 root 192.0.2.1 1700000000.42 7 /var/log/x /tmp/\$\(a\)\;b `; len(n.sent) != 1 || !strings.Contains(n.sent[0], want) {
		t.Errorf("sent %q, want %q in it", n.sent, want)
	}
}

// A long alert must be shortened field by field, so that the command stays valid JSON.
// Wazuh just truncates the command, and the response then doesn't run.
func TestRespond_ShortensALongAlert(t *testing.T) {
	n, a := nodeWith(), alertOf("000", strings.Repeat("x", 40000))
	a.Event.Static.Set(event.URL, strings.Repeat("y", 40000))
	n.responder(at(server)).Respond(t.Context(), a)
	want := "queue/alerts/execq " + command(strings.Repeat("x", maxText)+strings.Repeat("y", maxText))
	if len(n.sent) != 1 || n.sent[0] != want || len(a.Event.Full) != 40000 {
		t.Errorf("sent %.200q; the event has %d bytes", n.sent, len(a.Event.Full))
	}
}

func TestRespond_ShortensAnAlertOfEscapes(t *testing.T) {
	n, a := nodeWith(), alertOf("000", strings.Repeat("\x01", maxText))
	a.Render = func(e *event.Event, _ *event.Verdict, _ int64) []byte {
		text, _ := json.Marshal(map[string]string{"full_log": e.Full, "url": e.Full, "previous_output": e.Full})
		return text
	}
	r := n.responder(at(server))
	r.Respond(t.Context(), a)
	if r.Stats() != (Stats{Sent: 1}) {
		t.Errorf("counters: %+v", r.Stats())
	}
}

func TestRespond_ShortensAnAlertOfManyFields(t *testing.T) {
	n, a := nodeWith(), alertOf("000", "x")
	a.Event.Dynamic = make([]event.DynamicField, event.MaxFields)
	a.Render = func(e *event.Event, _ *event.Verdict, _ int64) []byte {
		text, _ := json.Marshal(e.Dynamic)
		return text
	}
	r := n.responder(at(server))
	r.Respond(t.Context(), a)
	if r.Stats() != (Stats{Sent: 1}) {
		t.Errorf("counters: %+v", r.Stats())
	}
}
