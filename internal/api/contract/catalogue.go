package contract

import "slices"

// Action is something that a policy can allow or deny.
type Action struct {
	Name        string // such as "agent:read"
	Description string
	Resources   []string // the resource types that it applies to, such as "agent:id"
}

// Resource is a type of object that a policy can name.
type Resource struct {
	Name        string // such as "agent:id"
	Description string
}

// Actions returns the catalogue of actions.
func Actions() []Action { return slices.Clone(actions) }

// Resources returns the catalogue of resource types.
func Resources() []Resource { return slices.Clone(resources) }

// Operations returns the operations that need the action, in the order of the contract.
func (a Action) Operations() []*Operation {
	var related []*Operation
	for _, op := range operations {
		if slices.Contains(op.Actions, a.Name) {
			related = append(related, op)
		}
	}
	return related
}
