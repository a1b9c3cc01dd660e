package command

import (
	"encoding/json"
	"strings"
	"testing"
)

func TestCommonNames(t *testing.T) {
	for members, added := range map[string]string{
		`"id":"1","name":"a","ip":"::1","status":"active","node_name":"w"`: `,"address":"::1","state":"active","node":"w"`,
		`"name":"w","type":"worker"`:                                       `,"node":"w","role":"worker"`,
		`"severity":"warning","error":3012,"advice":"x"`:                   `,"code":3012,"remedy":"x"`,
		`"detail":"x","since":null`:                                        `,"text":"x"`,
		`"problem":"<a&b>"`:                                                `,"error":"<a&b>"`,
		`"name":"a","ip":"x","address":"y"`:                                ``,
		`"status":{},"error":"x","n":[9007199254740993,1.0,[]]`:            ``,
	} {
		var got strings.Builder
		err := WriteLine(&got, json.RawMessage(`{"list":[{`+members+`}]}`))
		if want := `{"list":[{` + members + added + "}]}\n"; err != nil || got.String() != want {
			t.Errorf("got %s, %v; want %s", &got, err, want)
		}
	}
}
