package rbac

import "slices"

// AllowsAll reports whether the action is certainly allowed on every resource of a
// type. It is a quick, conservative check: false doesn't prove that any resource is
// denied. Use Filter for the exact answer.
func (p Permissions) AllowsAll(action, kind string) bool {
	all := p.mode == Black
	for _, e := range p.entries(action) {
		if !e.allows() {
			all = false
		} else if e.resource == kind+":*" {
			all = true
		}
	}
	return all
}

// IsUnlimited reports whether every action is allowed on every resource, as for a local program.
func (p Permissions) IsUnlimited() bool { return p.Covers(All()) == nil }

// AllowsAny reports whether the action may be allowed on some resource. It is a quick
// check: true doesn't prove that any resource is allowed.
func (p Permissions) AllowsAny(action string) bool {
	return p.mode == Black || slices.ContainsFunc(p.entries(action), entry.allows)
}

// DeniesAll reports whether the action is certainly denied on every resource of a type. As
// with AllowsAll, false proves nothing.
func (p Permissions) DeniesAll(action, kind string) bool {
	none := p.mode != Black
	for _, e := range p.entries(action) {
		if e.allows() {
			none = false
		} else if e.resource == kind+":*" {
			none = true
		}
	}
	return none
}

// Inherit returns the permissions for one action only. For a resource that none of its entries
// covers, the entries of the parent action decide.
func (p Permissions) Inherit(name, parent string) Permissions {
	entries := slices.Concat(p.entries(parent), p.entries(name))
	return Permissions{p.mode, []action{{name, entries}}}
}

// parents maps each action that follows another one to that action. Wazuh's default policies lack them.
var parents = map[string]string{
	ReadKey:              "agent:read",
	Block:                "active-response:command",
	"alert:triage":       "agent:modify_group",
	"address:trust":      "lists:update",
	"vulnerability:read": "syscollector:read",
	"vulnerability:run":  "manager:restart",
}

// ForAction returns the permissions that decide on one action, with those of the action that it follows.
func (p Permissions) ForAction(name string) Permissions { return p.Inherit(name, parents[name]) }

// ReadKey is the action of reading an agent's key. It follows agent:read unless a policy names it.
const ReadKey = "agent:read_key"

// ForKeys returns permissions whose agent:read covers the agents whose keys may be read.
func (p Permissions) ForKeys() Permissions {
	return p.ForAction(ReadKey).Inherit("agent:read", ReadKey)
}

// Block is the action of blocking addresses on agents, and of lifting the blocks. Wazuh's default policies lack
// it, so it follows active-response:command unless a policy names it.
const Block = "agent:block"

// ForBlocks returns the permissions that decide on Block.
func (p Permissions) ForBlocks() Permissions { return p.ForAction(Block) }
