package command

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"syscall"

	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/installation/identity"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/release"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/lowport"
)

// Owner is the account that owns the files that the node writes. An ID of -1 leaves the owner
// unchanged.
type Owner struct{ UID, GID int }

// SwitchUser gives up root for good.
func SwitchUser(uid, gid int) error {
	err := syscall.Setgroups(home.Groups(uid, gid))
	if err == nil {
		err = syscall.Setgid(gid)
	}
	if err == nil {
		err = lowport.Setuid(uid)
	}
	if err != nil {
		return fmt.Errorf("become user %s: %w", home.UserName(uid), err)
	}
	return nil
}

// HandOverHome changes the owner of the files that the node must write to the given
// account. It needs root privileges.
func HandOverHome(cfg *config.Config, to Owner) error {
	var keys []string
	if cfg.CanEnrol() {
		if err := makeTimestamps(cfg); err != nil {
			return fmt.Errorf("create queue/agents-timestamp: %w", err)
		}
		keys = keyFiles()
	}
	if cfg.Follows() || cfg.Installed == (release.Release{}) { // a node may start to follow while it runs
		openRuleset(cfg.Home, to.GID)
	}
	if err := HandOver(cfg.Home, to, keys...); err != nil {
		return fmt.Errorf("change the owner of files to %s: %w", home.Account, err)
	}
	return nil
}

// openRuleset lets the node's group write to ruleset/ and its directories, so that they can follow
// the master. It ignores errors, which the node reports once it has something to write.
func openRuleset(dir string, gid int) {
	root, err := os.OpenRoot(path.Join(dir, path.Dir(layout.ShippedRulesDir)))
	if err != nil {
		return
	}
	defer root.Close()
	names, _ := fs.Glob(root.FS(), "*")
	for _, name := range append(names, ".") {
		if info, err := root.Lstat(name); err == nil && info.IsDir() && int(info.Sys().(*syscall.Stat_t).Gid) == gid { //nolint:forcetypeassert // always so on Unix
			_ = root.Chmod(name, info.Mode()|0o020)
		}
	}
}

// keyFiles returns the patterns of the files that enrolment writes or reads. Wazuh's
// wazuh-authd runs as root and may leave them owned by root.
func keyFiles() []string {
	auth := config.Default("").Auth // use the default paths: the wazuh account could point ossec.conf at any file
	return []string{layout.Keys, layout.AgentTimestamps, "var/run/testudo-keys.*", auth.Certificate, auth.CertificateKey}
}

// makeTimestamps creates the timestamps file if it is missing. A worker needs it too,
// because it can become master-eligible while it runs.
func makeTimestamps(cfg *config.Config) error {
	root, err := confine.Open(cfg.Home)
	if err != nil {
		return err
	}
	defer root.Close()
	file, err := root.OpenFile(layout.AgentTimestamps, os.O_WRONLY|os.O_CREATE, 0o640)
	if err != nil {
		return err
	}
	return file.Close()
}

// ownFiles returns glob patterns for the files that an earlier run as root may have
// created. Unless their owner is changed, the wazuh account can't read or write them.
func ownFiles() []string {
	return []string{
		layout.ClusterLog, layout.APILog, layout.APIJSON, layout.AuditLog, "queue/db/cluster.db*", "queue/db/testudo-*", home.LockPath,
		"queue/db/global.db*", "queue/db/.global.db.lock", "queue/db/[0-9]*.db*", "backup/db/global.db-backup-*",
		"api/configuration/security/rbac.db*", "api/configuration/security/security.yaml", "queue/rids/*", home.MastersKeyPath, identity.Path,
	}
}

// ownTrees is like ownFiles, but for directories with all their content.
func ownTrees() []string {
	return []string{
		layout.ReleasedDir, layout.HistoryDir, layout.NotifyPositions, layout.Removals, layout.SpoolDir,
		home.MastersDir, layout.UndoneDir, layout.GroupBackupDir,
	}
}

// HandOver gives root-owned files to the given owner. It covers the regular files that
// match ownFiles or the extra patterns, and the directory trees in ownTrees.
func HandOver(dir string, to Owner, extra ...string) error {
	root, err := confine.Open(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	var failed []error
	for _, pattern := range append(ownFiles(), extra...) {
		names, err := fs.Glob(root.FS(), pattern)
		if err != nil {
			return fmt.Errorf("look for %s: %w", path.Base(pattern), err)
		}
		for _, name := range names {
			if info, err := root.Lstat(name); err == nil && !info.IsDir() && mayHandOver(info) {
				failed = append(failed, root.Lchown(name, to.UID, to.GID))
			}
		}
	}
	for _, tree := range ownTrees() {
		failed = append(failed, handOverTree(root, tree, to))
	}
	return errors.Join(failed...)
}

// handOverTree changes the owner of a directory and its content, if it exists. It confines
// all access to the parent directory, so that a symbolic link in the tree can't reach the
// home's executables.
func handOverTree(root confine.Dir, tree string, to Owner) error {
	if info, err := root.Lstat(tree); err != nil || !info.IsDir() {
		return nil // nothing to do: the node creates the directory itself
	}
	parent, err := root.OpenRoot(path.Dir(tree))
	if err != nil {
		return err
	}
	defer parent.Close()
	return fs.WalkDir(parent.FS(), path.Base(tree), func(name string, _ fs.DirEntry, err error) error {
		var info fs.FileInfo
		if err == nil {
			info, err = parent.Lstat(name)
		}
		if err == nil && mayHandOver(info) {
			err = parent.Lchown(name, to.UID, to.GID)
		}
		if errors.Is(err, fs.ErrNotExist) { // a running node has just removed the file
			return nil
		}
		return err
	})
}

// mayHandOver reports whether info describes a root-owned directory or regular file. It
// rejects a file with several hard links, because one of them may be outside the home.
func mayHandOver(info fs.FileInfo) bool {
	s, ok := info.Sys().(*syscall.Stat_t)
	return ok && s.Uid == 0 && (info.IsDir() || info.Mode().IsRegular() && s.Nlink == 1)
}
