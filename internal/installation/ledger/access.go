package ledger

// Access is the operator's choice of whose users and credentials apply after a restore.
type Access string

// The choices.
const (
	// AccessOfBoth grants only the access that the backup and the present state both grant. It is the default.
	AccessOfBoth Access = ""
	// AccessOfBackup also brings back the access that was revoked since the backup.
	AccessOfBackup Access = "backup"
	// AccessOfPresent keeps the present users and credentials.
	AccessOfPresent Access = "current"
)

// WithholdFunc returns the records of a backup without the access that was revoked since, and notes that
// tell the operator what differs from the backup. It doesn't modify its argument. It is called only
// if Restore.HasPresent holds, and never with AccessOfBackup.
type WithholdFunc func(Restore) (records Records, notes []string)

// GoBackWithout is like GoBack, for a table that grants access.
func GoBackWithout(withhold WithholdFunc) RestoreRule {
	rule := GoBack
	rule.Text = "goes back, without revoked access"
	rule.withhold = withhold
	return rule
}

// withheld applies the table's WithholdFunc to the records of a backup.
func (d *Declaration) withheld(r Restore) (Records, []string) {
	if d.OnRestore.withhold == nil || !r.HasPresent() || r.Access == AccessOfBackup {
		return r.Backup, nil
	}
	return d.OnRestore.withhold(r)
}
