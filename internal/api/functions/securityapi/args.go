package securityapi

import (
	"encoding/json"
	"errors"
	"math"
	"strconv"
	"unicode/utf8"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/query"
	"testudo/internal/api/call/result"
)

// maxNameLength is the longest name of a user, role, policy or rule, in characters.
const maxNameLength = 64

// name is an argument that holds an object's name.
type name string

// UnmarshalJSON rejects a name that is too long.
func (n *name) UnmarshalJSON(data []byte) error {
	if err := json.Unmarshal(data, (*string)(n)); err != nil {
		return err
	}
	if utf8.RuneCountInString(string(*n)) > maxNameLength {
		return errors.New("the name is too long")
	}
	return nil
}

// objectID is an id from a request. Leading zeros are stripped from numbers, so that "007"
// can't evade a policy about id 7.
type objectID string

// number returns the id in the database. For anything but a 64-bit integer, it returns an
// id that no object has.
func (id objectID) number() int {
	if n, err := strconv.Atoi(string(id)); err == nil {
		return n
	}
	return math.MaxInt
}

// failed converts the id to the form used in a result's list of failed items.
func (id objectID) failed() result.ID {
	if n, err := strconv.ParseInt(string(id), 10, 64); err == nil {
		return result.NumberID(n)
	}
	return result.TextID(string(id))
}

// idList is an argument that names objects. Nil means all objects, and an empty list none.
type idList []objectID

// UnmarshalJSON accepts a string, a number or a list of them.
func (l *idList) UnmarshalJSON(data []byte) error {
	var texts query.Values
	if err := texts.UnmarshalJSON(data); err != nil {
		return err
	}
	*l = make(idList, len(texts))
	for i, text := range texts {
		if n, err := strconv.Atoi(text); err == nil {
			text = strconv.Itoa(n)
		}
		(*l)[i] = objectID(text)
	}
	return nil
}

// one returns the list's only id.
func (l idList) one(k *kind) (objectID, error) {
	if len(l) != 1 {
		return "", &dapi.ArgumentError{Function: module, Reason: "expected the id of one " + k.one}
	}
	return l[0], nil
}

// Arguments that select security objects, such as users, roles and policies, by id.
type (
	oneUser struct {
		ID idList `json:"user_id" required:"true"`
	}
	oneRole struct {
		ID idList `json:"role_id" required:"true"`
	}
	userIDs struct {
		IDs idList `json:"user_ids"`
	}
	roleIDs struct {
		IDs idList `json:"role_ids"`
	}
	policyIDs struct {
		IDs idList `json:"policy_ids"`
	}
	ruleIDs struct {
		IDs idList `json:"rule_ids"`
	}
)
