package authority

import (
	"encoding/json"
	"strings"

	"testudo/internal/installation/ledger"
)

// Table holds the register.
var Table = &ledger.Declaration{
	Name:      "identity",
	Holds:     "the certificate authority, invitations and the nodes' certificates",
	Storage:   ledger.MasterTable,
	OnRestore: ledger.KeepPresent,
	IfLost: "Revocations of nodes since the backup are undone, and so are rotations. " +
		"Repeat them with 'testudo ctl forget NAME' and the rotations of secrets. " +
		"The backup's invitations are revoked; make new ones with 'testudo ctl invite'.",
	IfUnreadable:    ledger.RefuseToStart,
	Check:           func(key string, value []byte) error { return newRegister().add(key, value) },
	Revoke:          revokeInvitation,
	FollowsIdentity: true,
}

// revokeInvitation revokes an invitation from a backup, because it may have been used or revoked
// since. Other records stay as they are.
func revokeInvitation(key string, value []byte) []byte {
	if !strings.HasPrefix(key, invitationPrefix) {
		return value
	}
	var i invitation
	if json.Unmarshal(value, &i) != nil || i.Left() <= 0 {
		return value
	}
	i.Revoked = true
	revoked, _ := json.Marshal(i) // can't fail for this type
	return revoked
}
