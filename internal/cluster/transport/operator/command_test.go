package operator

import (
	"context"
	"encoding/json"
	"maps"
	"testing"
)

// FuzzHandler checks that a request arrives unchanged, and that no error quotes it.
func FuzzHandler(f *testing.F) {
	type members = map[string]string
	echo := Command[members, members]{Name: "t_echo"}
	handle := Handle(echo, func(_ context.Context, m members) (members, error) { return m, nil })
	f.Add([]byte(`{"key": "secret"}`))
	f.Add([]byte(`{"key": secret}`))
	f.Fuzz(func(t *testing.T, payload []byte) {
		var request members
		if json.Unmarshal(payload, &request) != nil {
			if _, err := handle(t.Context(), payload); err == nil || err.Error() != "t_echo: the request isn't valid JSON" {
				t.Errorf("got %v", err)
			}
			return
		}
		if answer, err := Call(t.Context(), handle, echo, request); err != nil || !maps.Equal(answer, request) {
			t.Errorf("got %v, %v", answer, err)
		}
	})
}
