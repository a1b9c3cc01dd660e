package agentreport

import (
	"encoding/json"
	"testing"
)

func TestAttribute(t *testing.T) {
	for list, want := range map[string]string{
		`[{"id": 7, "node_name": "other", "name": "web"}]`:             `[{"id":7,"node_name":"w1","name":"web"}]`,
		`[{"id": 7, "node_name": "unknown"}]`:                          `[{"id":7,"node_name":"unknown"}]`,
		`[{"id": 0, "id": 7, "NODE_NAME": "a", "node_name\u0000": 1}]`: `[{"id":7}]`,
		`[{"id": 7, "labels": [{}, 1, {"id": 0, "key": "k"}]}]`:        `[{"id":7,"labels":[{"id":7,"id": 0, "key": "k"}]}]`,
		`[{"id": 7}, {"id": 0}]`:                                       "",
	} {
		if got, err := Attribute([]byte(list), "w1"); string(got) != want || (err != nil) != (want == "") {
			t.Errorf("%s: got %s, %v; want %s", list, got, err, want)
		}
	}
}

func FuzzAttribute(f *testing.F) {
	f.Add(`[{"id": 7, "node_name": "other", "labels": [{"id": 0, "key": "k"}]}]`)
	f.Fuzz(func(t *testing.T, list string) {
		got, err := Attribute([]byte(list), "w1")
		var rows []struct {
			ID   int
			Node string `json:"node_name"`
		}
		if err != nil || json.Unmarshal(got, &rows) != nil {
			return
		}
		for _, row := range rows {
			if row.ID <= 0 || row.Node != "w1" && row.Node != "unknown" && row.Node != "" {
				t.Errorf("%s became %s", list, got)
			}
		}
	})
}
