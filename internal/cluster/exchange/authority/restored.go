package authority

import (
	"encoding/json"
	"strings"
)

// Withdrawn returns a record of the register as a restore takes it from a backup. An invitation is
// revoked, because it may have been used or revoked since. Other records stay as they are.
func Withdrawn(key string, value []byte) []byte {
	if !strings.HasPrefix(key, invitationPrefix) {
		return value
	}
	var i invitation
	if json.Unmarshal(value, &i) != nil || len(i.UsedBy) >= i.Uses {
		return value
	}
	i.Revoked = true
	revoked, _ := json.Marshal(i) // can't fail for this type
	return revoked
}
