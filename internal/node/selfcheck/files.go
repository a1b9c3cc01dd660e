package selfcheck

import (
	"os"
	"path/filepath"

	"testudo/internal/installation/config"
	"testudo/internal/installation/identity"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/status"
)

var (
	// StartBlocked means that the node runs, but a key, a certificate or a permission that its next
	// start needs is missing or damaged.
	StartBlocked = status.Declaration{
		Name: "start-blocked", Severity: status.Warning, Title: "The node couldn't start again",
		CoveredBy: []string{
			"restart-refused", "settings-not-applied", "masters-node-problem", "identity-not-stored", "home-incomplete", "keys-not-written",
			"analysis-alerts-not-written", "analysis-archives-not-written", "analysis-firewall-not-written", "analysis-not-started",
			"agent-database-unwritable", "stores-failing",
		},
	}
	// fileUnprotected means that any user of the machine may write a file with settings or keys.
	fileUnprotected = status.Declaration{
		Name:     "file-unprotected:",
		Subject:  "FILE",
		Severity: status.Warning,
		Title:    "Any user can write a file of the node",
	}
)

// TrustedFiles returns the files of a home that hold the node's settings and keys.
func TrustedFiles() []string {
	return []string{
		config.ConfPath, layout.Settings, layout.Keys, config.OptionsPath, layout.LocalInternalOptions, layout.GlobalDB, layout.ClusterDB,
		layout.EnrolCertificate, layout.EnrolPrivateKey, layout.EnrolPassword, layout.MastersKey, identity.Path,
	}
}

// Unprotected returns a warning for each trusted file that any user may write.
func Unprotected(home string) (found status.Conditions) {
	for _, name := range TrustedFiles() {
		info, err := os.Stat(filepath.Join(home, name))
		if err == nil && info.Mode().IsRegular() && info.Mode().Perm()&0o002 != 0 {
			detail := "Any user can write the file " + name + "."
			remedy := "Run chmod o-w " + name + " in the node's home."
			found = append(found, fileUnprotected.For(name).With(detail, remedy))
		}
	}
	return found
}

// startConditions warns if the node's next start would fail, or would lack the node's identity.
func startConditions(obstacles []config.Problem, holder *identity.Holder, home string) status.Conditions {
	switch {
	case len(obstacles) > 0:
		return status.Conditions{StartBlocked.With(
			"The next start would fail: "+firstOf(obstacles),
			"Correct that before the node stops, and check it with 'testudo node -t'.")}
	case isIdentityGone(holder, home):
		return status.Conditions{StartBlocked.With(
			"The node's identity, "+identity.Path+", is gone, so it couldn't join the cluster after a restart.",
			"Restore the file from a backup before the node stops.")}
	}
	return nil
}

func isIdentityGone(holder *identity.Holder, home string) bool {
	return holder.Has() && !identity.Exists(home)
}
