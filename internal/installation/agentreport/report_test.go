package agentreport

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"testudo/internal/installation/agent"
)

func TestParseObject(t *testing.T) {
	o, err := ParseObject([]byte(`{"later": 1, "syncreq_status": null,
		"syncreq": [{"labels": [{"key": "k"}, {}, {"key": "\"", "value": "v"}], "name": "a", "id": 7}, {"id": 8, "ip": null}],
		"syncreq_keepalive": [{"id": 9, "version": "v", "status_code": 4}]}`))
	const list = `[{"name":"a","id":7,"labels":[{"id":7,"key":"k","value":""},{"id":7,"key":"\"","value":"v"}]},{"ip":null,"id":8,"labels":[]}]`
	updates := []Update{{ID: 9, IsKeepalive: true, Status: agent.Active, Version: "v"}}
	if err != nil || string(Join(o.Rows)) != list || !slices.Equal(o.Updates, updates) || o.Members != 4 {
		t.Fatalf("rows %s, updates %+v, %d members, error %v", Join(o.Rows), o.Updates, o.Members, err)
	}
	rows, err := Split([]byte(list))
	if err != nil || !slices.Equal(IDs(rows), []agent.ID{7, 8}) || string(Join(rows)) != list ||
		!rows[0].HasName || !rows[0].HasLabels || rows[1].HasName || rows[1].HasLabels {
		t.Errorf("split into %+v, error %v", rows, err)
	}
}

func TestParseObject_Refuses(t *testing.T) {
	for _, text := range []string{
		``, `[]`, `{} x`, `{"syncreq": {}}`, `{"syncreq": [1]}`, `{"syncreq": [{}]}`, `{"syncreq": [{"id": "1"}]}`,
		`{"syncreq": [{"id": 1, "labels": [{"key": 1}]}]}`, `{"syncreq_keepalive": [{}]}`,
		`{"syncreq_status": [{"id": 1}]}`, `{"syncreq_status": [{"id": 1, "connection_status": "away"}]}`,
	} {
		if _, err := ParseObject([]byte(text)); err == nil {
			t.Errorf("%s was accepted", text)
		}
	}
	many := `{"syncreq_keepalive": [` + strings.Repeat(`{"id":1},`, MaxAgents) + `{"id":1}]}`
	if _, err := ParseObject([]byte(many)); !errors.Is(err, ErrTooMany) {
		t.Errorf("too many agents: %v", err)
	}
}

func TestToObject(t *testing.T) {
	got := ToObject([][]byte{[]byte(`[]`), []byte("[{\"name\":\"\xff\"}]"), []byte(`[]`), []byte(`[{"id":2}]`)})
	if want := "{\"syncreq\": [{\"name\":\"\uFFFD\"},{\"id\":2}]}"; string(got) != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// FuzzParseObject checks that the rows of any report that ParseObject accepts can be joined
// into a valid list with the same agents.
func FuzzParseObject(f *testing.F) {
	f.Add(`{"syncreq": [{"id": 1, "name": "a", "labels": [{"key": "k", "value": "v"}]}], "syncreq_keepalive": [{"id": 2}]}`)
	f.Fuzz(func(t *testing.T, text string) {
		o, err := ParseObject([]byte(text))
		if err != nil {
			return
		}
		rows, err := Split(Join(o.Rows))
		if err != nil || !slices.Equal(IDs(rows), IDs(o.Rows)) {
			t.Errorf("list %s, error %v", Join(o.Rows), err)
		}
	})
}
