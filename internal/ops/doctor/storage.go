package doctor

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"testudo/internal/cluster/exchange/authority"
	"testudo/internal/cluster/exchange/health"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/installation/identity"
	"testudo/internal/installation/layout"
	"testudo/internal/node/selfcheck"
	"testudo/internal/platform/sqlitedb"
	"testudo/internal/platform/status"
	"testudo/internal/platform/terminal"
)

// newest returns the latest modification time among clockFiles, and the file that has
// it.
func (x *exam) newest() (at time.Time, path string) {
	for _, name := range clockFiles {
		if info, err := os.Stat(filepath.Join(x.Home, name)); err == nil && info.ModTime().After(at) {
			at = info.ModTime()
			path = name
		}
	}
	return at, path
}

// secrets maps each file that must not be world-readable to a description of its
// secret.
var secrets = map[string]string{
	config.ConfPath:        "the cluster's key",
	layout.Keys:            "the keys of all agents",
	layout.GlobalDB:        "the keys of all agents",
	layout.EnrolPrivateKey: "the private key of this node's certificate",
	layout.EnrolPassword:   "the enrolment password",
	layout.MastersKey:      "the secret of the master-eligible nodes",
	identity.Path:          "this node's private key",
	authority.Table.Path(): "the key of the certificate authority",
}

// files checks the owners and permissions of the node's directories and files.
func (x *exam) files(context.Context) {
	n := len(x.Findings)
	for _, d := range home.Directories() {
		x.directory(d)
	}
	for _, name := range selfcheck.TrustedFiles() {
		x.file(name)
	}
	for _, c := range selfcheck.Unprotected(x.Home) {
		x.fail(c.Remedy, "%s", c.Detail).about(thisNode, c.Name)
	}
	if len(x.Findings) == n {
		x.fine("The directories and files of the home exist and have the right permissions.")
	}
}

func (x *exam) directory(d home.Directory) {
	path := filepath.Join(x.Home, d.Path)
	info, err := os.Stat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return // not a problem: the node creates the directory when it starts
	case err != nil:
		x.fail(x.chownRemedy(d.Path), "The directory %s cannot be accessed: %s.", d.Path, reason(err))
		return
	case !info.IsDir():
		x.fail("Move it away; the node creates the directory when it starts.", "%s is not a directory.", d.Path)
		return
	case info.Mode().Perm()&0o002 != 0:
		x.fail(fmt.Sprintf("chmod o-w %s.", path), "Any user can create files in the directory %s.", d.Path)
	}
	owner, group, known := ownerOf(info)
	if os.Geteuid() == 0 && x.uid != 0 && known && d.IsWritten() {
		if !writableBy(info.Mode(), owner == x.uid, group == x.gid) {
			x.fail(x.chownRemedy(d.Path), "The directory %s does not belong to the account %s, so the node can't write there.",
				d.Path, home.UserName(x.uid)).
				about(thisNode, selfcheck.StartBlocked.Name)
		}
		return
	}
	if d.IsWritten() && mayWrite(path) != nil {
		x.fail(x.chownRemedy(d.Path), "The directory %s cannot be written by this user.", d.Path)
	}
}

// chownRemedy returns the remedy for a path with the wrong owner.
func (x *exam) chownRemedy(path string) string {
	return fmt.Sprintf("Make the node's account its owner: chown %s: %s below the home, mode 0770.", home.UserName(x.uid), path)
}

func (x *exam) file(name string) {
	path := filepath.Join(x.Home, name)
	info, err := os.Stat(path)
	if err != nil {
		if !errors.Is(err, fs.ErrNotExist) {
			x.fail(x.chownRemedy(name), "The file %s cannot be accessed: %s.", name, reason(err))
		}
		return
	}
	if !info.Mode().IsRegular() {
		x.fail("Move it away and put the file back.", "%s is not a regular file.", name)
		return
	}
	if what := secrets[name]; what != "" && info.Mode().Perm()&0o004 != 0 {
		x.warn(fmt.Sprintf("chmod o-r %s.", path), "Any user can read %s, which holds %s.", name, what)
	}
	if err := mayRead(path); err != nil {
		x.fail(x.chownRemedy(name), "The file %s cannot be read by this user: %s.", name, reason(err))
	}
}

// disk checks the free space of each file system that the node uses.
func (x *exam) disk(context.Context) {
	for _, d := range selfcheck.Disks(x.cfg) {
		x.space(d)
	}
}

func (x *exam) space(d selfcheck.Disk) {
	short := d.Conditions()
	if len(short) == 0 {
		x.fine("%s", d)
	}
	for _, c := range short {
		if d.IsNearlyFull() {
			c.Severity = status.Critical
		}
		x.addFinding(health.FindingOf(c))
	}
}

// databaseTimeout is the timeout for checking one database.
const databaseTimeout = time.Minute

// databases runs SQLite's quick check on the node's databases, read-only.
func (x *exam) databases(ctx context.Context) {
	const restore = "Stop the node and restore a backup with 'testudo restore FILE', or move the file away. " +
		"A worker then refills its database from the master; " +
		"a master rebuilds it from etc/client.keys and loses the agents' group assignments."
	x.database(ctx, layout.GlobalDB, restore)
	x.database(ctx, layout.ClusterDB, "Stop the node and move the file away; the node rebuilds it.")
}

func (x *exam) database(ctx context.Context, name, remedy string) {
	path := filepath.Join(x.Home, name)
	info, err := os.Stat(path)
	if err != nil {
		return // the node hasn't run yet, or the "files" check reports the error
	}
	ctx, cancel := context.WithTimeout(ctx, databaseTimeout)
	defer cancel()
	err = quickCheck(ctx, path)
	switch {
	case err == nil:
		x.fine("The database %s is intact.", name)
	case sqlitedb.IsBroken(err) && name != layout.GlobalDB: // the node replaces a damaged cluster.db by itself
		x.warn(remedy, "The database %s is damaged: %s.", name, err)
	case sqlitedb.IsBroken(err):
		x.fail(remedy, "The database %s is damaged: %s.", name, err)
	case errors.Is(err, context.DeadlineExceeded):
		x.warn("Run 'testudo backup', which checks every database without a time limit.",
			"The database %s (%s) could not be checked completely within %s.", name, terminal.Size(info.Size()), databaseTimeout)
	default:
		x.fail(remedy, "The database %s cannot be read: %s.", name, err)
	}
}

func quickCheck(ctx context.Context, path string) error {
	db, err := sqlitedb.Open(ctx, sqlitedb.Options{Path: path, ReadOnly: true, Setup: sqlitedb.AnySchema})
	if err != nil {
		return err
	}
	return errors.Join(db.QuickCheck(ctx), db.Close())
}
