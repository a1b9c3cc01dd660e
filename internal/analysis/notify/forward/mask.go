package forward

import (
	"slices"
	"strings"

	"testudo/internal/platform/secretmask"
)

// identityMembers say where and when an alert arose. A secret that equals a host's name doesn't mask it
// there, or an intruder could hide the host by typing its name as a password.
var identityMembers = []string{"timestamp", "id", "agent", "manager", "cluster", "location", "predecoder"}

// Masked returns a copy of a without the known forms of secrets, or a itself if it has none
// (docs/reference/notifications.md#masked-secrets).
func (a *Alert) Masked() *Alert {
	m := secretmask.NewMasker(a.Record)
	if m == nil {
		return a
	}
	masked := *a
	masked.Record = a.maskedRecord(m)
	for _, text := range []*string{&masked.Description, &masked.User, &masked.Log, &masked.Details} {
		*text = m.Text(*text)
	}
	masked.Location = secretmask.Text(a.Location) // it may be a monitored command
	masked.Origin = secretmask.Text(a.Origin)
	return &masked
}

func (a *Alert) maskedRecord(m *secretmask.Masker) string {
	if strings.HasPrefix(a.Record, textStart) {
		return textStart + m.Text(a.Record[len(textStart):])
	}
	var members []string
	for member := range a.Tree().All() {
		mask := m.Text
		if slices.Contains(identityMembers, member.Name()) {
			mask = secretmask.Text
		}
		object := mask("{" + string(member.AppendMember(nil)) + "}")
		members = append(members, object[1:len(object)-1])
	}
	return "{" + strings.Join(members, ",") + "}"
}
