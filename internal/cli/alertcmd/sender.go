package alertcmd

import (
	"fmt"
	"os"
	"slices"

	"testudo/internal/cli/command"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/node/preflight"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/owned"
)

// senderFlags are the flags of the commands that send alerts in the node's place.
type senderFlags struct {
	command.HomeFlag
	Root bool `short:"r" help:"Stay root, as a stopped node would with --root. By default alerts are sent as the node's user."`
}

// sender is a command that has the node's configuration, home and account.
type sender struct {
	cfg      *config.Config
	home     confine.Dir
	user     string
	problems []config.Problem // the configuration's warnings
	notes    []string         // what the operator should know about the account
}

// open reads the configuration and becomes the node's user. The caller closes the home.
func (f *senderFlags) open(e *command.Env) (s sender, err error) {
	dir, err := f.Locate("")
	if err != nil {
		return s, err
	}
	as := ""
	if _, isRunning := home.LockHolder(dir); isRunning {
		as = home.StartedAs(dir)
	}
	cfg, problems := home.ReadConfig(dir, as)
	if s.cfg, problems = preflight.ReadAgain(e.Ctx, cfg, problems); config.HasErrors(problems) {
		first := slices.IndexFunc(problems, func(p config.Problem) bool { return p.Severity == config.SeverityError })
		return s, fmt.Errorf("%s; no node starts with this configuration", problems[first])
	}
	s.problems = problems
	if err := s.becomeNodeUser(dir, f.Root); err != nil {
		return s, err
	}
	if s.home, err = home.Open(dir); err != nil {
		return s, fmt.Errorf("open the home as user %s: %w", s.user, err)
	}
	return s, nil
}

// becomeNodeUser gives up root if the node does, so that files and programs meet the same
// permissions. Unlike the node, it changes no file's owner.
func (s *sender) becomeNodeUser(dir string, stayRoot bool) error {
	uid, gid, hasAccount := home.NodeIdentity(dir)
	if !stayRoot {
		if err := home.Become(owned.Owner{UID: uid, GID: gid}); err != nil {
			return err
		}
	}
	s.user = home.UserName(os.Geteuid())
	if _, isRunning := home.LockHolder(dir); isRunning && hasAccount && uid != os.Geteuid() {
		s.notes = append(s.notes, "The node runs as user "+home.UserName(uid)+", who may have other permissions.")
	}
	return nil
}
