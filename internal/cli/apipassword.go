package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"golang.org/x/term"

	"testudo/internal/api/access/password"
	"testudo/internal/api/access/userdb"
	"testudo/internal/api/functions/securityapi"
	"testudo/internal/installation/config"
	"testudo/internal/installation/fault"
	"testudo/internal/installation/identity"
	"testudo/internal/node"
	"testudo/internal/ops/ctl"
)

// apiPasswordCmd implements "testudo api password", which sets a user's password without
// logging in. It writes to rbac.db directly, which a running node notices. On a
// master-eligible node it asks the elected master instead.
type apiPasswordCmd struct {
	homeFlag
	User      string `arg:"" help:"Name of the user, such as wazuh."`
	Random    bool   `help:"Generate the password and print it. Default: ask for it, or read the first line of standard input."`
	WazuhHash bool   `help:"Store the password in the form that Wazuh 4.7.5 reads, to return to it. The user's next login at Testudo converts it again."`
	JSON      bool   `name:"json" help:"Write JSON."`
}

// Run sets the password and revokes the user's tokens.
func (c *apiPasswordCmd) Run(e *env) error {
	dir, err := c.locate("")
	if err != nil {
		return err
	}
	cfg, _ := config.Load(config.LoadOptions{Home: dir}) // a broken setting must not prevent a reset
	var text string
	switch _, elected, roleErr := ctl.FindRole(e.ctx, cfg); {
	case errors.Is(roleErr, ctl.ErrStoppedMember):
		err = fmt.Errorf("%w, so its copy of the users doesn't count; start it, or run this on another master-eligible node", roleErr)
	case roleErr != nil:
		err = roleErr
	case elected:
		text, err = c.setThroughNode(e, ctl.New(dir))
	default:
		text, err = c.setInFile(e, cfg)
	}
	if err != nil {
		return err
	}
	if !c.Random {
		text = ""
	}
	if c.JSON {
		return writeJSON(e.out, userdb.Credential{User: c.User, Password: text})
	}
	if c.Random {
		_, err = fmt.Fprintf(e.out, "New password of %s, shown only once; the user's tokens have ended:\n\n  %s\n", printable(c.User), text)
		return err
	}
	_, err = fmt.Fprintf(e.out, "Set the password of %s; the user's tokens have ended.\n", printable(c.User))
	return err
}

// setThroughNode asks the elected master to commit a new password, and returns the
// password.
func (c *apiPasswordCmd) setThroughNode(e *env, client *ctl.Client) (string, error) {
	if c.WazuhHash {
		return "", errors.New("--wazuh-hash is for the return to Wazuh, which has no election; run 'testudo ctl masters disable' first")
	}
	id, found, err := client.FindUser(e.ctx, c.User)
	if err != nil {
		return "", fmt.Errorf("ask the master for the API's users: %w", err)
	} else if !found {
		return "", c.errNoUser()
	}
	text, err := c.acceptablePassword(e)
	if err != nil {
		return "", err
	}
	if err := client.SetPassword(e.ctx, id, text); err != nil {
		return "", fmt.Errorf("the master hasn't confirmed the password, so run this again: %w", err)
	}
	return text, nil
}

// setInFile writes a new password to a master's rbac.db, and returns it.
func (c *apiPasswordCmd) setInFile(e *env, cfg *config.Config) (string, error) {
	if cfg.Cluster.Role == config.Worker && identity.Exists(cfg.Home) {
		return "", fmt.Errorf("%s is a worker, and only the master has the API's users; %s", cfg.Home, runOnMaster(e.ctx, cfg.Home))
	} else if cfg.Cluster.Role == config.Worker {
		return "", fmt.Errorf("%s is a worker, and only the master has the API's users; run this on %s", cfg.Home, cfg.Cluster.MasterAddress())
	}
	hasher := node.NewHasher(cfg)
	if c.WazuhHash {
		hasher = password.New(password.Config{Shared: func() bool { return true }})
	}
	if created, err := userdb.CreateWithFile(e.ctx, usersConfig(cfg, hasher)); err != nil {
		return "", fmt.Errorf("%w; run this as root or as the account of the node", err)
	} else if created {
		fmt.Fprintf(e.err, "Created the API's users; their first passwords are in %s.\n", filepath.Join(cfg.Home, userdb.PasswordsFile))
	}
	store := userdb.New(usersConfig(cfg, hasher))
	defer store.Close()
	text, err := c.reset(e, store, hasher)
	if failure, ok := errors.AsType[*fault.Error](err); ok && failure.Err != nil {
		return "", fmt.Errorf("can't use the API's users: %w", failure.Err)
	}
	if err == nil && ctl.IsEligible(cfg) {
		fmt.Fprintln(e.err, "This password counts only if this node founds the cluster. If it joins other masters, run this again when it is running.")
	}
	return text, err
}

func (c *apiPasswordCmd) errNoUser() error {
	return fmt.Errorf("the API has no user %q; its administrator is called %s", c.User, userdb.DefaultUsers[0])
}

// reset gets a new password, stores it and returns it.
func (c *apiPasswordCmd) reset(e *env, store *userdb.Store, hasher *password.Hasher) (string, error) {
	if db, err := store.Read(e.ctx); err != nil {
		return "", err
	} else if db.User(c.User) == nil {
		return "", c.errNoUser() // fail before prompting for a password
	}
	text, err := c.acceptablePassword(e)
	if err != nil {
		return "", err
	}
	hash, err := hasher.Hash(e.ctx, text)
	if err != nil {
		return "", err
	}
	_, err = store.Update(e.ctx, func(tx *userdb.Tx) error {
		if u := tx.Before.User(c.User); u != nil {
			return tx.SetPassword(u.ID, hash)
		}
		return userdb.ErrNotFound
	})
	if errors.Is(err, userdb.ErrNotFound) {
		err = c.errNoUser()
	}
	return text, err
}

// acceptablePassword gets a new password, and checks that it is strong enough.
func (c *apiPasswordCmd) acceptablePassword(e *env) (string, error) {
	text, err := c.newPassword(e)
	if err == nil && securityapi.CheckPassword(text) != nil {
		err = errors.New("a password needs 8 to 64 characters, with a lower-case letter, an upper-case letter, a digit and a symbol; nothing was changed")
	}
	return text, err
}

func (c *apiPasswordCmd) newPassword(e *env) (string, error) {
	if c.Random {
		return password.Random(), nil
	}
	if !term.IsTerminal(int(os.Stdin.Fd())) {
		secret, err := readSecret("-", "password")
		return secret.Reveal(), err
	}
	first, err := e.askSecret("New password: ")
	if err != nil {
		return "", err
	}
	second, err := e.askSecret("Again: ")
	if err == nil && first != second {
		err = errors.New("the passwords differ; nothing was changed")
	}
	return first, err
}

// askSecret reads one line from the terminal without echoing it.
func (e *env) askSecret(prompt string) (string, error) {
	fd := int(os.Stdin.Fd())
	before, err := term.GetState(fd)
	if err != nil {
		return "", fmt.Errorf("read the password: %w", err)
	}
	fmt.Fprint(e.err, prompt)
	defer fmt.Fprintln(e.err)
	var line []byte
	done := make(chan error, 1)
	go func() { // after an interrupt, this goroutine lives until the process exits
		var err error
		line, err = term.ReadPassword(fd)
		done <- err
	}()
	select {
	case err := <-done:
		if err != nil {
			return "", fmt.Errorf("read the password: %w", err)
		}
		return string(line), nil
	case <-e.ctx.Done():
		return "", errors.Join(context.Canceled, term.Restore(fd, before))
	}
}
