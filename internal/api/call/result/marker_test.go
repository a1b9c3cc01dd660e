package result

import (
	"encoding/json"
	"testing"

	"testudo/internal/installation/errcode"
)

func TestMarkers(t *testing.T) {
	for value, want := range map[string]struct{ marker, code bool }{
		`{"a":[{"__callable__":{}}]}`:                 {true, true},
		`{"__wazuh_result__"` + "\n" + ` :1}`:         {true, true},
		`{"a":"\\","__wazuh_exception__":1}`:          {true, true},
		`{"a":"\ud800","b":NaN,"__callable__":1}`:     {true, true},
		`{"\u005f\u005Funhandled_ex\u0063__":1}`:      {true, true},
		`{"__wazuh_datetime__":"2024-01-02"}`:         {true, false},
		`{"name":"__callable__","__CURSOR":"\u00e9"}`: {},
		`{"log":"{\"__callable__\": 1}"}`:             {},
		`{"___callable__":1}`:                         {},
	} {
		if got := HasTypeMarker([]byte(value)); got != want.marker {
			t.Errorf("HasTypeMarker(%s) = %v", value, got)
		}
		for _, r := range []Result{
			&Plain{Body: []byte(value)}, &Affected{Items: []json.RawMessage{[]byte("1"), []byte(value)}}, &Affected{Extra: Object{{"a", []byte(value)}}},
		} {
			if o := (Outcome{Result: r}); o.HasCode() != want.code || AnswerHasCode(o.JSON(), Limits{}) != want.code {
				t.Errorf("%s: want code %v", o.JSON(), want.code)
			}
		}
	}
}

// A code marker inside an error must be accepted, because Wazuh nodes put exceptions into
// an error's extra message.
func TestAnswerHasCode_AcceptsErrors(t *testing.T) {
	err := errcode.New(errcode.Unspecified, map[string]any{"__unhandled_exc__": map[string]any{"__class__": "OSError"}})
	failed := new(Affected)
	failed.Fail(err, TextID("001"))
	for _, o := range []Outcome{{Err: err}, {Result: failed}} {
		if AnswerHasCode(o.JSON(), Limits{}) {
			t.Errorf("%s is refused", o.JSON())
		}
	}
}

func BenchmarkHasCode(b *testing.B) {
	item := []byte(`{"os":{"arch":"x86_64","name":"Debian GNU/Linux","version":"12"},"id":"001","name":"web-01","node_name":"worker-1",` +
		`"dateAdd":{"__wazuh_datetime__":"2024-01-02T03:04:05+00:00"},"lastKeepAlive":{"__wazuh_datetime__":"2024-01-02T03:04:05+00:00"},` +
		`"status_code":0,"group_config_status":"synced","configSum":"ab73af41699f13fdd81903b5f23d8d00","version":"Wazuh v4.7.5"}`)
	o := Outcome{Result: &Plain{Body: item}}
	b.SetBytes(int64(len(item)))
	for b.Loop() {
		o.HasCode()
	}
}
