package rbac

// AllowsAll reports whether the action is certainly allowed on every resource of a
// type. If it returns false, the resources may still all be allowed; use Filter to find
// out.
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
