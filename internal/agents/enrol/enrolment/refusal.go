package enrolment

import (
	"fmt"
	"strings"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/wazuhversion"
)

const (
	// ErrorPrefix starts every reply that refuses an agent.
	ErrorPrefix = "ERROR: "

	// TextUnable is the fixed message that an agent receives after the reason for a refusal
	// (docs/internals/enrolment-messages.md#the-reply).
	TextUnable = ErrorPrefix + unable
	unable     = "Unable to add agent"

	// TextInvalidPassword is the refusal for a wrong or missing password.
	TextInvalidPassword = "Invalid password"
	// TextInvalidRequest is the refusal for a request that lacks the field OSSEC
	// A:'NAME' at the expected position.
	TextInvalidRequest = "Invalid request for new agent"
	// TextTooNew is the refusal for an agent of a later release than the node's.
	TextTooNew = "Agent version must be lower or equal to manager version"

	// maxReply is the longest reply to an agent, in bytes. Longer replies are
	// truncated.
	maxReply = 2047

	// maxShownGroup is how many bytes of a group's name a refusal shows.
	maxShownGroup = 255
)

// Error codes of the local socket (docs/internals/enrolment-messages.md#the-enrolment-socket).
const (
	CodeInternal    = 9001
	CodeJSON        = 9002
	CodeNoFunction  = 9003
	CodeNoArguments = 9004
	CodeNoName      = 9005
	CodeNoAddress   = 9006
	CodeAddressUsed = 9007
	CodeNameUsed    = 9008
	CodeKey         = 9009
	CodeNoID        = 9010
	CodeUnknownID   = 9011
	CodeIDUsed      = 9012
	CodeTooMany     = 9013 // never returned by Testudo
	CodeGroups      = 9014
	CodeWorker      = 9015
	// CodeMasterChanged says that the master was deposed, and that the request may or may
	// not have been carried out. Wazuh doesn't have this code.
	CodeMasterChanged = 9090
	// CodeSuperseded means that the agent already has an unconfirmed key, which a more
	// recent request may have obtained. Wazuh doesn't have this code.
	CodeSuperseded = 9091
)

// codeTexts maps error codes to Wazuh's messages. It is never modified.
var codeTexts = map[int]string{
	CodeInternal:    "Internal error",
	CodeJSON:        "Parsing JSON input",
	CodeNoFunction:  "No such function",
	CodeNoArguments: "No such argument",
	CodeNoName:      "No such name",
	CodeNoAddress:   "No such IP",
	CodeAddressUsed: "Duplicate IP",
	CodeNameUsed:    "Duplicate name",
	CodeKey:         "Issue generating key",
	CodeNoID:        "No such agent ID",
	CodeUnknownID:   "Agent ID not found",
	CodeIDUsed:      "Duplicate ID",
	CodeTooMany:     "Maximum number of agents reached",
	CodeGroups:      "Invalid Group(s) Name(s)",
	CodeWorker:      "Cannot execute this request on a worker node",

	CodeMasterChanged: "The master has changed; repeat the request",
	CodeSuperseded:    "Another request may have enrolled this agent; repeat the request",
}

// Refusal is the error that a client receives when its request is refused.
type Refusal struct {
	Text string // reason, without ErrorPrefix; may quote arbitrary bytes of the request
	Code int    // a Code constant for the local socket; 0 for the enrolment port
}

// Error returns the refusal with its text quoted, so that it is safe to log.
func (r *Refusal) Error() string {
	if r.Code != 0 {
		return fmt.Sprintf("enrolment refused: %d %q", r.Code, r.Text)
	}
	return fmt.Sprintf("enrolment refused: %q", r.Text)
}

// Line returns the reason in the form that is sent to an agent. See Messages.
func (r *Refusal) Line() []byte {
	text := ErrorPrefix + r.Text
	return []byte(text[:min(len(text), maxReply)])
}

// Messages returns the messages that a node of the given release sends to a refused agent.
func (r *Refusal) Messages(own wazuhversion.Release) [][]byte {
	if own.JoinsRefusals() {
		return [][]byte{append(r.Line(), ". "+unable...)}
	}
	return [][]byte{r.Line(), []byte(TextUnable)}
}

// SplitRefusal splits a refusal message into the reason and "Unable to add agent", if the
// server has joined the two (see Refusal.Messages). A client thus gets the same texts from
// every release. Pass message without ErrorPrefix.
func SplitRefusal(message string) []string {
	if reason, joined := strings.CutSuffix(message, ". "+unable); joined {
		return []string{reason, unable}
	}
	return []string{message}
}

// Refused returns the refusal for one of the Code constants.
func Refused(code int) *Refusal { return &Refusal{Text: codeTexts[code], Code: code} }

// The functions below build the refusals that the enrolment port sends after the
// request line has been parsed (docs/internals/enrolment-messages.md#the-reply).

// InvalidName refuses a name that is malformed or equals the node's host name.
func InvalidName(name string) *Refusal { return refusal("Invalid agent name: ", name) }

// InvalidAddress refuses a malformed address.
func InvalidAddress(address string) *Refusal { return refusal("Invalid IP: ", address) }

// DuplicateAddress returns the refusal for an address that is taken by an agent that
// can't be replaced.
func DuplicateAddress(address string) *Refusal { return refusal("Duplicate IP: ", address) }

// DuplicateName returns the refusal for a name that is taken by an agent that can't be
// replaced.
func DuplicateName(name string) *Refusal { return refusal("Duplicate agent name: ", name) }

// TooManyGroups refuses a list of more than agent.MaxGroups groups.
func TooManyGroups() *Refusal {
	return refusal("Maximum multigroup reached: Limit is ", fmt.Sprint(agent.MaxGroups))
}

// UnknownGroup returns the refusal for a group that has no directory in etc/shared.
func UnknownGroup(name string) *Refusal { return refusal("Invalid group: ", name) }

// InvalidGroup returns the refusal for a group name that IsPlainGroup rejects.
func InvalidGroup(name string) *Refusal { return refusal("Invalid group name: ", name) }

// InternalError returns the refusal for a key that couldn't be stored.
func InternalError(name string) *Refusal {
	return refusal("Internal manager error adding agent: ", name)
}

// NoMaster returns the refusal of a worker that can't reach its master. The misspelling
// is Wazuh's.
func NoMaster() *Refusal { return refusal("Cannot comunicate with master") }

// NotUnderstood returns the refusal of a worker that can't parse its master's answer.
func NotUnderstood() *Refusal { return refusal("Invalid message format") }

func refusal(text ...string) *Refusal { return &Refusal{Text: strings.Join(text, "")} }
