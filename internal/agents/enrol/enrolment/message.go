package enrolment

import (
	"strings"
	"time"

	"testudo/internal/installation/agent"
)

// Values of Message.Function: the operations of the local socket
// (docs/internals/enrolment-messages.md#the-enrolment-socket). FunctionConfirm is a
// Testudo extension.
const (
	FunctionAdd     = "add"
	FunctionRemove  = "remove"
	FunctionGet     = "get"
	FunctionConfirm = "confirm"
)

// MaxMessage is the maximum size of a message on the local socket, in bytes.
const MaxMessage = 65536

// Message is a request to the local socket. Workers send the same requests to their
// master through the cluster.
type Message struct {
	Function  string
	Arguments Arguments
}

// Arguments holds the arguments of a Message. Absent fields have their zero value;
// ParseMessage rejects a Name, ID or Key that is present but empty.
type Arguments struct {
	Name    string
	IP      string // not validated: see ParseAddress
	ID      string // compared as a string, so "7" isn't "007"
	Key     agent.Secret
	KeyHash string
	Groups  []string // group names, not validated: see SplitGroups
	Force   *Force   // replacement rules; nil to use the node's settings
	Purge   bool
	Held    bool   // Testudo extension: the sender will confirm delivery of the key
	Client  string // Testudo extension: the address from which the agent has asked; not validated

	Credential Credential // Testudo extension

	// The fields below are a Testudo extension. They keep an old request from replacing a
	// newer one's key (docs/internals/enrolment-messages.md#the-order-of-requests).
	Request  string        // the Origin.ID of the agent's request
	Age      time.Duration // how long ago the sender received that request; sent in whole milliseconds
	Replaces []string      // ids of agents whose unconfirmed keys this request may replace; see HeldKey
}

// Credential says whether a worker has checked an agent's password or client certificate. Wazuh and
// Testudo 0.5 send none.
type Credential string

// The values of Credential.
const (
	CredentialChecked Credential = "checked"
	CredentialNone    Credential = "none"
)

// messageJSON and its nested types list their members in the same order as Wazuh.
type messageJSON struct {
	Arguments argumentsJSON `json:"arguments"`
	Function  string        `json:"function"`
}

type argumentsJSON struct {
	Name    string     `json:"name,omitempty"`
	IP      string     `json:"ip,omitempty"`
	Groups  string     `json:"groups,omitempty"`
	KeyHash string     `json:"key_hash,omitempty"`
	Key     string     `json:"key,omitempty"`
	ID      string     `json:"id,omitempty"`
	Purge   bool       `json:"purge,omitempty"`
	Force   *forceJSON `json:"force,omitempty"`
	Held    bool       `json:"held,omitempty"`
	Client  string     `json:"client,omitempty"`

	Credential Credential `json:"credential,omitempty"`

	Request  string `json:"request,omitempty"`
	Age      int64  `json:"age,omitempty"`
	Replaces string `json:"replaces,omitempty"`
}

type forceJSON struct {
	Disconnected struct {
		Enabled bool  `json:"enabled"`
		Value   int64 `json:"value"`
	} `json:"disconnected_time"`
	Enabled           bool  `json:"enabled"`
	KeyMismatch       bool  `json:"key_mismatch"`
	AfterRegistration int64 `json:"after_registration_time"`
}

// JSON encodes the message as a worker sends it: compact and without empty members. The
// result contains the key in clear text.
func (m Message) JSON() []byte {
	a := m.Arguments
	j := messageJSON{Function: m.Function, Arguments: argumentsJSON{
		Name: a.Name, IP: a.IP, Groups: agent.GroupsText(a.Groups), KeyHash: a.KeyHash,
		Key: a.Key.Reveal(), ID: a.ID, Purge: a.Purge, Held: a.Held, Client: a.Client, Credential: a.Credential,
		Request: a.Request, Age: a.Age.Milliseconds(), Replaces: strings.Join(a.Replaces, ","),
	}}
	if f := a.Force; f != nil {
		w := &forceJSON{Enabled: f.Enabled, KeyMismatch: f.KeyMismatch, AfterRegistration: seconds(f.AfterRegistration)}
		w.Disconnected.Enabled, w.Disconnected.Value = f.DisconnectedEnabled, seconds(f.Disconnected)
		j.Arguments.Force = w
	}
	return compact(j)
}

// Envelope wraps the message in the object that tells the master's cluster service to
// deliver it to authd (docs/internals/enrolment-messages.md#from-a-worker-to-the-master).
func (m Message) Envelope() []byte {
	var b strings.Builder
	b.WriteString(`{"daemon_name":"authd","message":`)
	b.Write(m.JSON())
	b.WriteString("}")
	return []byte(b.String())
}

// Addition returns the "add" message with which a worker forwards r to its master.
func (r Request) Addition() Message {
	return Message{Function: FunctionAdd, Arguments: Arguments{
		Name: r.Name, IP: r.Address, Groups: r.Groups, KeyHash: r.KeyHash,
	}}
}

// maxSeconds limits durations that are sent as JSON numbers to 32 bits, as in Wazuh.
const maxSeconds = int64(1<<31 - 1)

func clampedSeconds(n int64) time.Duration {
	return time.Duration(max(min(n, maxSeconds), -maxSeconds-1)) * time.Second
}
