package operation

import (
	"encoding/json"
	"strings"

	"testudo/internal/api/access/audit"
	"testudo/internal/platform/sorted"
)

// This file is like changes.go, for the operators' commands that arrive through the API.

// commandChanges has a row for each command that can arrive through runCommand. A row "COMMAND STEP"
// overrides the row "COMMAND"; see commandRequest.step.
var commandChanges = map[string]audit.Change{
	"t_logtest": noChange,

	"t_add":    routine("Add agent"),
	"t_import": routine("Import agents"),
	"t_export": sensitive("Export agents' keys"),

	"t_files":   routine("Accept loss of files"),
	"t_history": routine("Roll back files"),
	"t_gaps":    routine("Accept gaps in alerts"),
	"t_prune":   sensitive("Delete old alerts"),

	"t_feeds":         routine("Update feeds"),
	"t_feeds install": routine("Import feeds"),
	"t_feeds begin":   noChange, // these steps only prepare an import
	"t_feeds read":    noChange,
	"t_feeds write":   noChange,
	"t_feeds cancel":  noChange,
	"t_feeds busy":    noChange,

	"t_senders":            access("Add sender"),
	"t_senders renew":      access("Add token of sender"),
	"t_senders remove":     access("Remove sender"),
	"t_senders remove-old": access("Remove old tokens of sender"),

	"t_restart":         routine("Restart nodes"),
	"t_restart look":    noChange,
	"t_balance":         routine("Rebalance agents"),
	"t_balance drain":   routine("Drain node"),
	"t_balance undrain": routine("Undrain node"),

	"t_forget":           access("Remove node"),
	"t_key":              access("Rotate shared key"),
	"t_identity":         access("Migrate nodes to identities"),
	"t_identity invite":  access("Invite nodes"),
	"t_identity revoke":  access("Revoke invitation"),
	"t_identity rotate":  access("Rotate certificate authority"),
	"t_masters":          access("Add member of election"),
	"t_masters remove":   access("Remove member of election"),
	"t_masters transfer": routine("Transfer master role"),
	"t_masters again":    noChange, // it asks for the outcome of an earlier request
}

// commandRequest holds the members that tell the steps of a command apart.
type commandRequest struct {
	Op, Node, Restart string
	Again, Drained    bool
}

func (r commandRequest) step(command string) string {
	switch {
	case command == "t_restart" && r.Restart == "":
		return "look"
	case command == "t_balance" && r.Node != "" && r.Drained:
		return "drain"
	case command == "t_balance" && r.Node != "":
		return "undrain"
	case r.Again:
		return "again"
	}
	return r.Op
}

// ChangeOfCommand is like ChangeOf, for a request of an operator's command.
func ChangeOfCommand(command, request string) (c audit.Change, isDeclared bool) {
	var r commandRequest
	if decodeCommand(request, &r) == nil {
		if c, ok := commandChanges[command+" "+r.step(command)]; ok {
			return c, true
		}
	}
	if c, ok := commandChanges[command]; ok {
		return c, true
	}
	return changes[runCommand], false
}

// decodeCommand reads a request as package remotectl does, so that no spelling can hide a change.
func decodeCommand[T any](request string, into *T) error {
	return json.NewDecoder(strings.NewReader(request)).Decode(into)
}

// addCommand adds the members of a command's request, except uploads and tested lines.
func addCommand(pairs *audit.Pairs, command, request string) {
	if command == "t_forget" { // its request is plain text
		pairs.Add("node", request)
		return
	}
	var members map[string]json.RawMessage
	if decodeCommand(request, &members) != nil {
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
