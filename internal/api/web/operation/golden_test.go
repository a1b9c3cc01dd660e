package operation

import (
	"bytes"
	"encoding/json"
	"errors"
	"regexp"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"testudo/internal/api/call/result"
	"testudo/internal/testkit/recording"
)

var dateAndTime = regexp.MustCompile(`(\d{4}-\d\d-\d\d)T(\d\d)`)

// withSpace puts a space between each date and its time, as the recording does.
func withSpace(text []byte) []byte { return dateAndTime.ReplaceAll(text, []byte("$1 $2")) }

// TestRender_AsRecorded renders the recorded results of Wazuh nodes, and compares them with
// the responses of Wazuh's API. The "remediation" texts aren't compared, because we write
// our own.
func TestRender_AsRecorded(t *testing.T) {
	type exchange struct {
		Reply    json.RawMessage
		Rendered json.RawMessage
	}
	r, checked := New(Config{}), 0
	for _, name := range recording.Glob(t, "golden/dapi/*.jsonl") {
		for i, x := range recording.Lines[exchange](t, name) {
			o, err := result.Decode(x.Reply, result.Limits{})
			if err != nil || o.Result == nil || x.Rendered == nil || bytes.Count(x.Reply, []byte(`"HOME/queue/sockets/remote"`)) > 1 {
				continue // also skips a reply in which replacing the home paths made two nodes' errors identical
			}
			checked++
			a, err := r.render(o.Result, false)
			if err != nil {
				t.Fatalf("%s:%d: %v", name, i+1, err)
			}
			var got, want any
			if err := errors.Join(json.Unmarshal(withSpace(a.Bytes()), &got), json.Unmarshal(withSpace(x.Rendered), &want)); err != nil {
				t.Fatalf("%s:%d: %v", name, i+1, err)
			}
			ownText := cmpopts.IgnoreMapEntries(func(name string, _ any) bool { return name == "remediation" })
			if d := cmp.Diff(want, got, ownText); d != "" {
				t.Errorf("%s:%d (-recorded +ours):\n%s", name, i+1, d)
			}
		}
	}
	if checked < 100 {
		t.Errorf("only %d results are on record", checked)
	}
}
