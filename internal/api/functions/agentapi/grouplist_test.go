package agentapi

import (
	"encoding/json"
	"strings"
	"testing"

	"testudo/internal/api/call/query"
	"testudo/internal/testkit/check"
)

func TestUsesHashes(t *testing.T) {
	for args, want := range map[string]bool{
		`{}`: true,
		`{"Select": ["name", "count"], "Q": "name~web", "Sort": {"fields": ["name"]}}`: false,
		`{"Select": ["name", "configSum"]}`:                                            true,
		`{"Select": ["name"], "Q": "mergedSum=ab"}`:                                    true,
		`{"Select": ["name"], "Sort": {"fields": ["mergedSum"]}}`:                      true,
		`{"Select": ["name"], "Search": {"value": "ab"}}`:                              true,
	} {
		var req query.Request
		check.Must(t, json.NewDecoder(strings.NewReader(args)).Decode(&req))
		if got := usesHashes(&req); got != want {
			t.Errorf("%s: got %v", args, got)
		}
	}
}
