package doctor

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"testudo/internal/api/access/password"
	"testudo/internal/api/access/userdb"
	"testudo/internal/installation/errcode"
)

// users checks the master's database of API users, if it has one.
func (x *exam) users(ctx context.Context) {
	path := func(name string) string { return filepath.Join(x.Home, name) }
	info, err := os.Stat(path(userdb.File))
	if x.isWorker() || errors.Is(err, fs.ErrNotExist) {
		return
	}
	if err == nil {
		err = mayRead(path(userdb.File))
	}
	if err != nil {
		x.warn("Run doctor as root, or as the account that runs the node.", "%s can't be checked: %s.", userdb.File, reason(err))
		return
	}
	n := len(x.Findings)
	if mode := info.Mode().Perm(); mode&0o007 != 0 {
		x.warn("Run 'chmod 640 "+path(userdb.File)+"'.",
			"%s has mode %04o, so other users of this machine may reach the password hashes.", userdb.File, mode)
	}
	if info, err := os.Stat(path(userdb.SettingsFile)); err == nil && info.Mode().Perm()&0o002 != 0 {
		x.warn("Run 'chmod 640 "+path(userdb.SettingsFile)+"'.", "Every user of this machine may change %s.", userdb.SettingsFile)
	}
	if _, err := os.Stat(path(userdb.PasswordsFile)); err == nil {
		x.warn("Keep the passwords elsewhere, and delete the file.",
			"%s holds passwords of the API in plain text.", userdb.PasswordsFile)
	}
	store := userdb.New(userdb.Config{Home: x.Home}) // NewPassword is unset, so the store won't modify the database
	defer store.Close()
	db, err := store.Read(ctx)
	if err != nil {
		failure := errcode.From(err)
		if ctx.Err() == nil {
			x.fail(userdb.Remedy(failure.Code), "The API's users are unusable: %s.",
				failure.Err).about(thisNode, "users-unavailable")
		}
		return
	}
	x.claims(db)
	x.rulePatterns(db)
	hasher := password.New(password.Config{})
	for _, name := range userdb.DefaultUsers {
		if u := db.User(name); u != nil {
			if known, _ := hasher.Verify(ctx, u.Hash, name); known { // an unusable hash matches no password
				x.warn(fmt.Sprintf("Set another one with 'testudo users password %s'.",
					name), "The API user %s has Wazuh's default password, which everyone knows.", name)
			}
		}
	}
	if len(x.Findings) == n {
		x.fine("The API has %d users, and none has a default password.", len(db.Users))
	}
}
