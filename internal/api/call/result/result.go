package result

import (
	"encoding/json"
	"fmt"

	"testudo/internal/installation/errcode"
	"testudo/internal/platform/jsontext"
)

// ID names one resource, such as an agent or a rule.
type ID = errcode.ID

// TextID returns an ID that is encoded as a string, such as agent "001".
func TextID(text string) ID { return errcode.TextID(text) }

// NumberID returns an ID that is encoded as a number, such as a rule's ID.
func NumberID(n int64) ID { return errcode.NumberID(n) }

// Result is the successful return value of an API function: *Plain or *Affected.
type Result interface{ isResult() }

// Plain is a result that consists of one JSON object (`WazuhResult`).
type Plain struct {
	// StrPriority resolves conflicts when the results of several nodes are merged. If
	// two results have different strings in the same place, a string in this list wins;
	// earlier entries have the higher priority. Nil is encoded as null.
	StrPriority []string
	// Body is the result's JSON object.
	Body json.RawMessage
}

func (*Plain) isResult() {}

// NewPlain returns a result with the given body. It returns an error unless body
// encodes to a JSON object.
func NewPlain(body any) (*Plain, error) {
	text, err := jsontext.Marshal(body)
	if err != nil {
		return nil, fmt.Errorf("encode result: %w", err)
	}
	if text[0] != '{' {
		return nil, fmt.Errorf("encode result: %T is not an object", body)
	}
	return &Plain{Body: text}, nil
}

// Data returns the result {"data": v}.
func Data[T any](v T) (Result, error) { return NewPlain(map[string]T{"data": v}) }

// Message returns the result {"message": text}.
func Message(text string) (Result, error) { return NewPlain(map[string]string{"message": text}) }

// Affected is a result that lists the items that an operation affected, and the IDs for
// which it failed (`AffectedItemsWazuhResult`).
type Affected struct {
	// Items must be sorted according to SortFields, SortCasting and SortAscending.
	Items []json.RawMessage
	// SortFields names the members by which the items are sorted, so that the items of
	// several nodes can be merged in order. A dot selects a nested member. Nil (null on
	// the wire) means that the items themselves are compared.
	SortFields []string
	// SortCasting gives the type that each sort field is converted to for comparison:
	// "int", "float" or "str". Nil means ["int"].
	SortCasting []string
	// SortAscending gives the direction of each field. Nil means [true].
	SortAscending []bool
	// Total is the number of matching items, which may exceed len(Items).
	Total int
	// Failed holds one entry for each distinct error.
	Failed []Failure
	// Extra holds additional members of the answer. Its name on the wire is "dikt".
	Extra Object
	// The answer's message for each of three cases: all items succeeded, only some did,
	// or none did.
	AllMsg, SomeMsg, NoneMsg string
}

func (*Affected) isResult() {}

// Add encodes item, appends it to Items and increments Total. It returns an error if
// item can't be encoded.
func (a *Affected) Add(item any) error {
	text, err := jsontext.Marshal(item)
	if err != nil {
		return fmt.Errorf("encode item: %w", err)
	}
	a.Items = append(a.Items, text)
	a.Total++
	return nil
}

// Outcome is the answer to a request: a result or an error, never both.
type Outcome struct {
	Result Result
	Err    *errcode.Error
}

// Size returns the size of the result in bytes: the body of a Plain, or all items of an
// Affected.
func (o Outcome) Size() (n int) {
	switch r := o.Result.(type) {
	case *Plain:
		return len(r.Body)
	case *Affected:
		for _, item := range r.Items {
			n += len(item)
		}
	}
	return n
}
