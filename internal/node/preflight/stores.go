package preflight

import (
	"os"
	"slices"
	"strings"

	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/node/failover"
	"testudo/internal/platform/objectstore"
)

// stores checks the files for the bucket and for the daily backup. It sends no request.
func (c *check) stores() {
	alerts := c.cfg.Bucket.Store
	backups := c.cfg.DailyBackup.Store
	if c.cfg.Bucket.IsUsed() {
		c.store("bucket", alerts, "no alerts are uploaded")
	}
	if !c.cfg.DailyBackup.IsUsed() || !c.mayLead() {
		return
	}
	c.store("backup", backups, "this node can't make the daily backup")

	forAlerts, _ := objectstore.AccessKey(alerts) // reported above
	forBackups, _ := objectstore.AccessKey(backups)
	isOneFile := backups.CredentialsFile != "" && backups.CredentialsFile == alerts.CredentialsFile // config.Load reports that
	if forBackups != "" && forBackups == forAlerts && !isOneFile {
		c.add(config.SeverityWarning, "backup.credentials_file", layout.Settings,
			"backups and alerts use the same access key, so a worker with that key can read the cluster's secrets; give backups their own keys")
	}
}

// mayLead reports whether the node is the master, or can become it.
func (c *check) mayLead() bool {
	_, isListed := c.cfg.OwnMasterEntry()
	return isListed || c.cfg.Cluster.Role == config.Master || failover.JoinedAddress(c.cfg) != ""
}

func (c *check) store(section string, store objectstore.Config, effect string) {
	if err := objectstore.CheckFiles(store); err != nil && !c.mayHaveKeys(store, err) {
		c.add(config.SeverityWarning, section+".url", layout.Settings, effect+": "+err.Error()+". "+objectstore.Remedy(err))
	}
	c.secretFile(section+".credentials_file", store.CredentialsFile, "the keys")
}

// secretFile warns if other users or all nodes can read a file. content names what it holds.
func (c *check) secretFile(setting, file, content string) {
	if info, err := os.Stat(file); err == nil && info.Mode()&0o004 != 0 {
		c.add(config.SeverityWarning, setting, layout.Settings,
			"the mode of "+file+" lets everyone read it; give it the node's group and mode 0640")
	}
	holdsFile := func(dir string) bool { return strings.HasPrefix(file, c.cfg.Abs(dir)+"/") }
	synchronised := []string{layout.SharedDir, layout.RulesDir, layout.DecodersDir, layout.ListsDir, "ruleset"}
	if slices.ContainsFunc(synchronised, holdsFile) {
		c.add(config.SeverityWarning, setting, layout.Settings,
			file+" is in a directory that other nodes get; move it to etc/, and replace "+content)
	}
}

// mayHaveKeys reports whether the running node may have the missing keys in its own environment.
func (c *check) mayHaveKeys(store objectstore.Config, err error) bool {
	return c.running && store.CredentialsFile == "" && objectstore.CauseOf(err) == objectstore.NoKeys
}
