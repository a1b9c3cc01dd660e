package securityapi

import (
	"strconv"

	"testudo/internal/api/access/userdb"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/errcode"
)

// noResource is the resource type of actions without an object.
const noResource = "*:*"

// needs returns the permissions for an action on objects of the given kinds, or on no
// object.
func needs(action string, kinds ...*kind) []dapi.Permission {
	if len(kinds) == 0 {
		return []dapi.Permission{{Action: action, Resource: noResource}}
	}
	list := make([]dapi.Permission, len(kinds))
	for i, k := range kinds {
		list[i] = dapi.Permission{Action: action, Resource: k.resource()}
	}
	return list
}

// checkResourceless checks the needed permissions that aren't tied to a resource. It
// returns error 4000 if the caller lacks one of them.
func checkResourceless(c *dapi.Call, needed []dapi.Permission) error {
	for _, p := range needed {
		if p.Resource == noResource && !c.Permissions.Allows(p.Action, noResource+":*") {
			return rbac.Denied(noResource)
		}
	}
	return nil
}

// selection holds the objects that a request is about.
type selection struct {
	allowed []objectID
	denied  *errcode.Error // error 4000, listing the denied objects; nil if no named object is denied
	named   bool           // false if the request is for all objects

	// textIDs makes the fail method report the ids of missing objects and links as strings.
	// Wazuh does so when it lists or unlinks rules, and clients expect it.
	textIDs bool
}

// permit splits the named objects into those that the caller may access and those that are
// denied. If named is nil, it selects all allowed objects of s. It fails with error 4000 if
// every named object is denied.
func permit(c *dapi.Call, action string, k *kind, named idList, s *userdb.Snapshot) (selection, error) {
	ask := rbac.Query{Action: action, Type: k.resource(), All: func() ([]string, error) {
		ids := s.IDs(k.Kind)
		texts := make([]string, len(ids))
		for i, id := range ids {
			texts[i] = strconv.Itoa(id)
		}
		return texts, nil
	}}
	if named != nil {
		ask.Named = make([]string, len(named))
		for i, id := range named {
			ask.Named[i] = string(id)
		}
	}
	verdict, err := c.Permissions.Filter(ask)
	if err != nil {
		return selection{}, err
	}
	chosen := selection{named: named != nil}
	for _, id := range verdict.Allowed {
		chosen.allowed = append(chosen.allowed, objectID(id))
	}
	if len(verdict.Denied) > 0 {
		chosen.denied = rbac.Denied(k.resource())
		for _, id := range verdict.Denied {
			chosen.denied.IDs = append(chosen.denied.IDs, objectID(id).failed())
		}
	}
	if verdict.Refused() {
		return selection{}, chosen.denied
	}
	return chosen, nil
}

// permitOne returns the one object that a request names, or error 4000 if it is denied.
func permitOne(c *dapi.Call, action string, k *kind, named idList) (objectID, error) {
	id, err := named.one(k)
	if err == nil {
		_, err = permit(c, action, k, named, nil)
	}
	return id, err
}

// fail adds id to the failed items of r, but only if the request named its objects
// explicitly.
func (s selection) fail(r *result.Affected, err *errcode.Error, id objectID) {
	switch {
	case !s.named:
	case s.textIDs && err.Code != errcode.ReservedID:
		r.Fail(err, result.TextID(string(id)))
	default:
		r.Fail(err, id.failed())
	}
}

// finish adds the denied objects to r, after its other failed items.
func (s selection) finish(r *result.Affected) *result.Affected {
	if s.denied != nil {
		r.Fail(s.denied, s.denied.IDs...)
	}
	return r
}
