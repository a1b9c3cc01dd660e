package errcode

import (
	"encoding/json"
	"strings"
	"testing"

	"testudo/internal/testkit/recording"
)

// TestMessage_AsRecorded compares our message for each error with the one that real
// Wazuh nodes sent for it, either in "dapi_errors" or in the "failed_items" of an API
// response.
func TestMessage_AsRecorded(t *testing.T) {
	type exchange struct {
		Reply    any `json:"reply"`
		Rendered any `json:"rendered"`
	}
	spoken := map[Code]bool{}
	for _, name := range recording.Glob(t, "golden/dapi/*.jsonl") {
		for _, x := range recording.Lines[exchange](t, name) {
			for _, e := range errorsIn(x.Reply) {
				for _, said := range recordedTexts(e, x.Rendered) {
					spoken[e.Code] = true
					if e.Message() != said {
						t.Errorf("%d: %q, recorded %q", e.Code, e.Message(), said)
					}
				}
				if e.Code.Class() != e.Class && !variableClass[e.Code] {
					t.Errorf("%d: class %s, recorded %s", e.Code, e.Code.Class(), e.Class)
				}
			}
		}
	}
	if len(spoken) < 25 {
		t.Errorf("the texts of only %d numbers are on record", len(spoken))
	}
}

// variableClass lists the error numbers whose class varies with the place that raises
// them. For example, 3022 and 4000 change class when a missing node is reported as a
// failed item.
var variableClass = map[Code]bool{SocketRefused: true, DatabaseRead: true, UnknownNode: true, PermissionDenied: true}

// errorsIn returns all errors nested anywhere in v.
func errorsIn(v any) (found []*Error) {
	switch v := v.(type) {
	case map[string]any:
		if _, isError := v["__class__"]; isError {
			text, _ := json.Marshal(v)
			if e, ok := ParseInner(text, maxIDs); ok {
				return []*Error{e}
			}
		}
		for _, inner := range v {
			found = append(found, errorsIn(inner)...)
		}
	case []any:
		for _, inner := range v {
			found = append(found, errorsIn(inner)...)
		}
	}
	return found
}

// recordedTexts returns the recorded messages for e. It skips the generic "See log"
// message and messages that may belong to another error.
func recordedTexts(e *Error, rendered any) (texts []string) {
	for _, entry := range e.NodeErrors {
		if len(e.NodeErrors) > 1 {
			break // a merged error from several nodes: their texts may describe other errors
		}
		text, _ := entry.(map[string]any)["error"].(string)
		if !strings.HasSuffix(text, "See log for more detail") {
			texts = append(texts, text)
		}
	}
	answer, _ := rendered.(map[string]any)
	data, _ := answer["data"].(map[string]any)
	items, _ := data["failed_items"].([]any)
	var ofCode []string
	for _, item := range items {
		said, _ := item.(map[string]any)["error"].(map[string]any)
		if code, _ := said["code"].(float64); Code(code) == e.Code {
			ofCode = append(ofCode, said["message"].(string))
		}
	}
	if len(ofCode) == 1 {
		texts = append(texts, ofCode[0])
	}
	return texts
}
