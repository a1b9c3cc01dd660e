// Package delivery sends alerts to a node's destinations in its place: a sample, or stored alerts
// again. The node may be running.
package delivery

import (
	"context"
	"fmt"
	"os"
	"slices"
	"time"

	"testudo/internal/analysis/notify/forward"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/node/preflight"
	"testudo/internal/node/statusview"
	"testudo/internal/ops/ctl"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/fileowner"
)

// Sender sends alerts with the node's configuration, home and account.
type Sender struct {
	cfg      *config.Config
	home     confine.Dir
	user     string
	problems []config.Problem // the configuration's warnings
	notes    []string         // what the operator should know about the account
}

// Open reads the configuration in dir. Unless stayRoot is set, the whole process then becomes the
// node's user for good.
func Open(ctx context.Context, dir string, stayRoot bool) (s *Sender, err error) {
	s = new(Sender)
	as := ""
	if _, isRunning := home.LockHolder(dir); isRunning {
		as = home.StartedAs(dir)
	}
	cfg, problems := home.ReadConfig(dir, as)
	if s.cfg, problems = preflight.ReadAgain(ctx, cfg, problems); config.HasErrors(problems) {
		first := slices.IndexFunc(problems, func(p config.Problem) bool { return p.Severity == config.SeverityError })
		return nil, fmt.Errorf("%s; no node starts with this configuration", problems[first])
	}
	s.problems = problems
	if err := s.becomeNodeUser(dir, stayRoot); err != nil {
		return nil, err
	}
	if s.home, err = home.Open(dir); err != nil {
		return nil, fmt.Errorf("open the home as user %s: %w", s.user, err)
	}
	return s, nil
}

// Close closes the home.
func (s *Sender) Close() error { return s.home.Close() }

// receiptTime is how long a command waits for the node to take a receipt.
const receiptTime = 5 * time.Second

// tellNode lets the running node end the warnings that r disproves, even after ctx has ended.
func (s *Sender) tellNode(ctx context.Context, r forward.Receipt) {
	if _, isRunning := home.LockHolder(s.cfg.Home); !isRunning {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), receiptTime)
	defer cancel()
	_, _ = ctl.Send(ctx, ctl.New(s.cfg.Home), statusview.ReceiptCommand, r) // without it, the warnings only end later
}

// becomeNodeUser gives up root if the node does, so that files and programs meet the same
// permissions. Unlike the node, it changes no file's owner.
func (s *Sender) becomeNodeUser(dir string, stayRoot bool) error {
	uid, gid, hasAccount := home.NodeIdentity(dir)
	if !stayRoot {
		if err := home.Become(fileowner.Owner{UID: uid, GID: gid}); err != nil {
			return err
		}
	}
	s.user = home.UserName(os.Geteuid())
	if _, isRunning := home.LockHolder(dir); isRunning && hasAccount && uid != os.Geteuid() {
		s.notes = append(s.notes, "The node runs as user "+home.UserName(uid)+", who may have other permissions.")
	}
	return nil
}
