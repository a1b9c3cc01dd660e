package userdb

import "testudo/internal/installation/ledger"

// Table holds the rows of rbac.db, and the files beside it.
var Table = &ledger.Declaration{
	Name:      ledger.Security,
	Holds:     "users, roles, policies, revocations and the key that signs login tokens",
	Storage:   ledger.OwnFiles,
	OnRestore: ledger.GoBackWithout(withholdRevoked),
	IfLost: "Newer users are deleted, and all login tokens end. " +
		"On a new disk, deleted users, old passwords and removed roles work again.",
	IfUnreadable: "nobody can log in until it is repaired",
	Revoke:       dropSigningKey,
	RevokedFiles: []string{PrivateKeyFile, PublicKeyFile},
}

// dropSigningKey ends all login tokens, because a backup lacks later revocations.
func dropSigningKey(key string, value []byte) []byte {
	if key == fileKey(PrivateKeyFile) || key == fileKey(PublicKeyFile) {
		return nil
	}
	return value
}
