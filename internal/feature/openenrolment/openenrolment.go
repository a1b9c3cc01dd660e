// Package openenrolment reports the nodes at which agents enrol without a credential, until the operator
// confirms that (docs/enrolment.md#enrol-without-a-password). Package registrar restricts such agents.
package openenrolment

import (
	"testudo/internal/platform/status"
	"testudo/internal/platform/terminal"
)

// Unconfirmed means that agents can enrol without a password or client certificate, and no operator has
// confirmed that. Such agents join only the group default and replace no agent
// (docs/enrolment.md#enrol-without-a-password).
var Unconfirmed = status.Declaration{
	Name:     "enrolment-unconfirmed",
	Severity: status.Warning,
	Title:    "Anyone can enrol an agent",
}

// Conditions returns the condition about nodes with unconfirmed open enrolment, if there are any.
func Conditions(nodes ...string) status.Conditions {
	if len(nodes) == 0 {
		return nil
	}
	return status.Conditions{Unconfirmed.With(
		"Anyone who reaches the enrolment port of "+terminal.ListFirst(nodes, maxNames)+" can enrol without a password. "+
			"Until you set one or confirm this, new agents there join only the group default and replace no agent.",
		"Run 'testudo config set enrolment.password', also on nodes that keep their own settings; "+
			"or confirm open enrolment with 'testudo config set enrolment.open true'.",
	)}
}

const maxNames = 5
