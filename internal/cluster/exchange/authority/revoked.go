package authority

import (
	"errors"

	"testudo/internal/cluster/transport/member"
	"testudo/internal/cluster/transport/session"
)

// revokedCause begins the refusal of a revoked node. Workers recognise it, so it must not change.
func revokedCause(name string) string { return "the identity of " + name + " was revoked" }

// IsRevocation reports whether the error of a hello says that the named node is revoked.
func IsRevocation(err error, name string) bool {
	remote, ok := errors.AsType[*session.RemoteError](err)
	if !ok {
		return false
	}
	cause, _, _ := member.SplitRefusal(remote.Numbered)
	return cause == revokedCause(name)
}
