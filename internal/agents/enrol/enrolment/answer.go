package enrolment

import (
	"encoding/json"
	"errors"
	"time"

	"testudo/internal/installation/agent"
)

// TextRemoved is the "data" member of the answer to a successful removal.
const TextRemoved = "Agent deleted successfully."

// ErrAnswer is returned for a malformed answer from the local socket.
var ErrAnswer = errors.New("malformed answer from the enrolment service")

// Answer is a reply of the local socket. It holds a refusal, an agent or a text.
type Answer struct {
	Refusal *Refusal // nil on success
	ID      string   // "" if the answer holds Text instead of an agent
	Name    string
	IP      string // the agent's address, formatted like Address.Requested
	Key     agent.Secret
	Text    string
	Held    *HeldKey // may accompany a Refusal with CodeSuperseded
}

// HeldKey describes a key that a worker's request would replace, and whose delivery to its
// agent isn't confirmed yet (docs/internals/enrolment-messages.md#the-order-of-requests).
type HeldKey struct {
	ID  string
	Age time.Duration // minimum age of the request for which the key was issued; sent in whole milliseconds
	Own bool          // the key was issued to an earlier attempt of the same request
}

type heldJSON struct {
	ID  string `json:"id"`
	Age int64  `json:"age"`
	Own bool   `json:"own,omitempty"`
}

type supersededJSON struct {
	refusedJSON
	Held heldJSON `json:"held"`
}

type refusedJSON struct {
	Error   int    `json:"error"`
	Message string `json:"message"`
}

type successJSON struct {
	Error int `json:"error"`
	Data  any `json:"data"`
}

type agentJSON struct {
	ID   string `json:"id"`
	Name string `json:"name"`
	IP   string `json:"ip"`
	Key  string `json:"key"`
}

// JSON encodes the answer for the socket. The result contains the key in clear text.
func (a Answer) JSON() []byte {
	switch r := a.Refusal; {
	case r != nil && r.Code == 0: // a refusal of the enrolment port has no error code, so send CodeInternal
		return compact(refusedJSON{CodeInternal, r.Text})
	case r != nil && a.Held != nil:
		return compact(supersededJSON{refusedJSON{r.Code, r.Text}, heldJSON{a.Held.ID, a.Held.Age.Milliseconds(), a.Held.Own}})
	case r != nil:
		return compact(refusedJSON{r.Code, r.Text})
	case a.ID == "":
		return compact(successJSON{Data: a.Text})
	}
	return compact(successJSON{Data: agentJSON{a.ID, a.Name, a.IP, a.Key.Reveal()}})
}

// ParseAnswer parses an answer from a Testudo or Wazuh node. A Refusal keeps the text
// that was sent, not the standard text of its code. ParseAnswer returns ErrAnswer if
// "error" is missing, or if "data" is neither a string nor an object with a valid id
// and key.
func ParseAnswer(data []byte) (Answer, error) {
	o, ok := readObject(data)
	if !ok {
		return Answer{}, ErrAnswer
	}
	code, ok := o.get("error")
	if !ok {
		return Answer{}, ErrAnswer
	}
	if number, _ := wholeNumber(code); number > 0 {
		message, _ := o.get("message")
		reply, ok := text(message)
		if !ok {
			reply = "(undefined)" // what Wazuh's workers report if the message is missing
		}
		return Answer{Refusal: &Refusal{Code: int(number), Text: reply}, Held: readHeld(o)}, nil
	}
	value, _ := o.get("data")
	if reply, ok := text(value); ok {
		return Answer{Text: reply}, nil
	}
	return readAgent(value)
}

// readHeld returns the member "held" of a refusal, or nil if that is missing or malformed.
func readHeld(refusal object) *HeldKey {
	value, _ := refusal.get("held")
	o, _ := readObject(value)
	member, _ := o.get("id")
	id, _ := text(member)
	if !validID(id) {
		return nil
	}
	age, _ := o.get("age")
	own, _ := o.get("own")
	return &HeldKey{ID: id, Age: milliseconds(age), Own: isTrue(own)}
}

func readAgent(value json.RawMessage) (Answer, error) {
	o, _ := readObject(value)
	var a Answer
	for name, into := range map[string]*string{"id": &a.ID, "name": &a.Name, "ip": &a.IP} {
		member, _ := o.get(name)
		*into, _ = text(member)
	}
	key, _ := o.get("key")
	secret, _ := text(key)
	if !validID(a.ID) || !storable(secret) {
		return Answer{}, ErrAnswer
	}
	a.Key = agent.NewSecret(secret)
	return a, nil
}

// ParseAdded parses the master's answer to an "add" message. The error is the *Refusal
// that the worker sends to the agent.
func ParseAdded(data []byte) (Answer, error) {
	a, err := ParseAnswer(data)
	switch {
	case err != nil || a.Refusal == nil && a.ID == "":
		return Answer{}, NotUnderstood()
	case a.Refusal != nil:
		return Answer{}, a.Refusal
	}
	return a, nil
}
