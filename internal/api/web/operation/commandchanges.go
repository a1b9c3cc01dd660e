package operation

import (
	"encoding/json"
	"strings"

	"testudo/internal/api/access/audit"
	"testudo/internal/platform/sorted"
)

// This file is like changes.go, for the operators' commands that arrive through the API.

// Commands returns the change that a request of an operator's command makes, which may be noChange.
// Any request that it doesn't know is recorded as "Run command". Package remotectl implements it.
type Commands func(command, request string) (c audit.Change, isKnown bool)

func (titles Commands) changeOf(command, request string) audit.Change {
	if titles != nil {
		if c, isKnown := titles(command, request); isKnown {
			return c
		}
	}
	return changes[runCommand]
}

// addCommand adds the members of a command's request, except uploads and tested lines.
func addCommand(pairs *audit.Pairs, command, request string) {
	if command == "t_forget" { // its request is plain text
		pairs.Add("node", request)
		return
	}
	var members map[string]json.RawMessage
	if json.NewDecoder(strings.NewReader(request)).Decode(&members) != nil { // as package remotectl reads it
		return
	}
	names := sorted.Keys(members)
	for _, name := range names[:min(len(names), maxListed)] {
		if !strings.EqualFold(name, "data") && !strings.EqualFold(name, "message") {
			pairs.Add(name, plainText(members[name]))
		}
	}
}

// outcomeOfCommand reads the answer of a command, which may list items that have failed.
func outcomeOfCommand(answer string) audit.Outcome {
	var report struct {
		Nodes []struct{ Failure, Problem string }
	}
	if json.Unmarshal([]byte(answer), &report) != nil {
		_ = json.Unmarshal([]byte(answer), &report.Nodes) // the answer of t_import is a bare list
	}
	failed := 0
	for _, item := range report.Nodes {
		if item.Failure != "" || item.Problem != "" {
			failed++
		}
	}
	return outcomeOfItems(len(report.Nodes)-failed, failed)
}

func outcomeOfItems(done, failed int) audit.Outcome {
	switch {
	case failed == 0:
		return audit.Success
	case done == 0:
		return audit.Failure
	}
	return audit.Partial
}
