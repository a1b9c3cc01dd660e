package ledger

import (
	"maps"
	"time"
)

// Restore holds both versions of a table when a backup is restored.
type Restore struct {
	Present Records // none if they are lost or unreadable
	Backup  Records
	// IsCurrent is set if Present has all changes since the backup. It isn't on a new disk, whose
	// records may be those of a new installation.
	IsCurrent bool
	// IsMove is set if the node seems to have been stopped since the backup, so that nothing is lost.
	// The warnings about revocations stay all the same.
	IsMove bool
	Access Access
}

// HasPresent reports whether the table is known to have all changes since the backup. An empty one
// may have lost its file.
func (r Restore) HasPresent() bool { return r.IsCurrent && len(r.Present) > 0 }

// MergeFunc returns a table's records after a restore, and whether they have all changes since the
// backup. It doesn't modify its argument.
type MergeFunc func(Restore) (records Records, isWhole bool)

// RestoreRule decides which records a table has after a restore.
type RestoreRule struct {
	Text     string // for docs/reference/state.md
	merge    MergeFunc
	withhold WithholdFunc // may be nil
	goesBack bool
	discards bool
}

// The rules of most tables.
var (
	// GoBack takes the backup's records.
	GoBack = RestoreRule{Text: "goes back", merge: takeBackup, goesBack: true}
	// KeepPresent takes the backup's records only if the present ones are lost. It is for a table whose
	// return would undo a revocation, or hide a loss.
	KeepPresent = RestoreRule{Text: "kept", merge: preferPresent}
	// Discard never takes the backup's records. It is for a table that describes the running cluster.
	Discard = RestoreRule{Text: "never taken from the backup", merge: takePresent, discards: true}
)

// Merge returns a rule that computes the records from both versions.
func Merge(text string, merge MergeFunc) RestoreRule { return RestoreRule{Text: text, merge: merge} }

func takeBackup(r Restore) (Records, bool)  { return r.Backup, false }
func takePresent(r Restore) (Records, bool) { return r.Present, true }

func preferPresent(r Restore) (Records, bool) {
	if r.HasPresent() {
		return takePresent(r)
	}
	return takeBackup(r)
}

// Outcome is the result of a restore.
type Outcome struct {
	Tables map[*Declaration]Records
	// Warnings tell the operator which changes are lost, in the order of the declarations.
	Warnings []string
	// Notes say which access of the backup doesn't come back.
	Notes []string
}

// DecidesRestore reports whether a restore must ask Declarations.Restore for the table's records. All
// other state goes back to the backup unchanged.
func (d *Declaration) DecidesRestore() bool {
	return d.HasFile() || d.Revoke != nil || !d.OnRestore.goesBack || d.OnRestore.withhold != nil
}

// Restore decides the records of the given tables after a restore, in a home or in the ledger. made
// is the time of the backup, or zero if that is unknown. If tables has GapsTable, its records
// get the periods that the restore costs.
func (all Declarations) Restore(tables map[*Declaration]Restore, made time.Time) Outcome {
	outcome := Outcome{Tables: map[*Declaration]Records{}}
	var lost Declarations
	for _, d := range all {
		r, isGiven := tables[d]
		if !isGiven {
			continue
		}
		isUnchanged := r.IsCurrent && r.Present.Equal(r.Backup)
		allowed, notes := d.withheld(r)
		outcome.Notes = append(outcome.Notes, notes...)
		r.Backup = d.revoked(allowed)
		records, isWhole := d.OnRestore.merge(r)
		outcome.Tables[d] = Records{}
		maps.Copy(outcome.Tables[d], records)
		if d.remembersGaps() && !isWhole && !isUnchanged {
			lost = append(lost, d)
		}
	}

	gap := Gap{Cause: Restored, From: made.UTC(), Until: time.Now().UTC()}
	for _, d := range lost {
		r := tables[d]
		isWorthWarning := len(r.Backup) > 0
		if d.OnRestore.goesBack {
			isUsed := len(r.Backup) > 0 || len(r.Present) > 0
			isWorthWarning = isUsed && !r.IsMove
		}
		if isWorthWarning {
			outcome.Warnings = append(outcome.Warnings, d.IfLost)
		}
		if gaps := outcome.Tables[GapsTable]; gaps != nil && !r.IsMove {
			addGaps(gaps, gapsPrefix+string(d.Name), gap)
		}
	}
	return outcome
}

// Warnings returns the warnings that a restore of the ledger can have, for a caller that doesn't
// know the records. isCurrent says whether the cluster still has its ledger.
func (all Declarations) Warnings(isCurrent bool) (warnings []string) {
	for _, d := range all.Where((*Declaration).remembersGaps) {
		if d.OnRestore.goesBack || !isCurrent {
			warnings = append(warnings, d.IfLost)
		}
	}
	return warnings
}

// revoked applies Declaration.Revoke to the records of a backup.
func (d *Declaration) revoked(backup Records) Records {
	if d.Revoke == nil {
		return backup
	}
	records := Records{}
	for key, value := range backup {
		if value = d.Revoke(key, value); value != nil {
			records[key] = value
		}
	}
	return records
}
