package localfile

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strconv"
	"syscall"
	"time"

	"testudo/internal/installation/config"
	"testudo/internal/platform/openfile"
	"testudo/internal/platform/status"
)

// obstacle says why a log can't be read, and what to do.
type obstacle struct {
	path           string
	detail, remedy string
}

// obstacleAt turns an error from opening path into a description and a remedy for the
// operator.
func obstacleAt(path string, err error) obstacle {
	if inner, ok := errors.AsType[*fs.PathError](err); ok {
		err = inner.Err
	}
	o := obstacle{path, fmt.Sprintf("Can't read %q: %v.", path, err), "Correct the file, or its <localfile> in ossec.conf."}
	if !errors.Is(err, fs.ErrPermission) {
		return o
	}
	// Find the file or directory that denies access: walk up the path until Stat succeeds.
	info, err := os.Stat(path)
	for ; err != nil && path != filepath.Dir(path); info, err = os.Stat(path) {
		path = filepath.Dir(path)
	}
	if err != nil {
		return o
	}
	account, gid := strconv.Itoa(os.Geteuid()), info.Sys().(*syscall.Stat_t).Gid
	if u, err := user.LookupId(account); err == nil {
		account = u.Username
	}
	group := strconv.Itoa(int(gid))
	if g, err := user.LookupGroupId(group); err == nil {
		group = g.Name
	}
	if info.Mode()&0o040 != 0 && gid != 0 {
		o.remedy = fmt.Sprintf("Add the account %s to the group %s (usermod -aG %[2]s %[1]s), and start the node from a new login or its service.", account, group)
	} else {
		o.remedy = fmt.Sprintf("Give %[2]q to the group adm with read access, also in logrotate's settings. "+
			"Then add the account %[1]s to that group (usermod -aG adm %[1]s), and restart the node.", account, path)
	}
	return o
}

// journalDirs are the directories in which journald stores the journal.
var journalDirs = []string{"/run/log/journal", "/var/log/journal"}

// journalObstacles returns the reasons why this process can't read the system's journal. It
// tries the journal's files itself, because journalctl reports no error: it just shows an
// unprivileged account its own entries.
func journalObstacles() []obstacle {
	if _, err := exec.LookPath(journalProgram); err != nil {
		return []obstacle{{detail: "Can't read the journal, because the program journalctl isn't installed.",
			remedy: "Install it, or replace the <localfile> for journald with sections for this machine's log files."}}
	}
	l := listJournal()
	l.tryFiles()
	return l.obstacles
}

func listJournal() (l listing) {
	for _, dir := range journalDirs {
		l.expand(dir + "/*/system.journal")
	}
	return l
}

// tryFiles adds an obstacle for each file that can't be opened.
func (l *listing) tryFiles() {
	for _, candidate := range l.files {
		file, _, err := openfile.Regular(os.OpenFile, candidate.name)
		l.report(candidate.name, err)
		if err == nil {
			_ = file.Close()
		}
	}
}

// summary returns the first obstacle, with a count of the others.
func summary(obstacles []obstacle) (o obstacle) {
	if len(obstacles) > 0 {
		o = obstacles[0]
	}
	if len(obstacles) > 1 {
		o.detail += fmt.Sprintf(" %d more can't be read.", len(obstacles)-1)
	}
	return o
}

// fileUnreadable means that a log of this machine can't be read
// (docs/get-logs-in.md#give-the-node-access-to-a-log).
var fileUnreadable = status.Declaration{
	Name:     "localfile-unreadable",
	Severity: status.Warning,
	Title:    "A local log can't be read",
}

// journalUnreadable means that the journal of this machine can't be read
// (docs/get-logs-in.md#give-the-node-access-to-a-log).
var journalUnreadable = status.Declaration{
	Name:     "journald-unreadable",
	Severity: status.Warning,
	Title:    "The system's journal can't be read",
}

// reporter reports obstacles in a health condition and in the log.
type reporter struct{ last obstacle }

func (r *reporter) update(c *Collector, condition status.Declaration, obstacles []obstacle) {
	switch o := summary(obstacles); {
	case o == r.last:
		return
	case len(obstacles) == 0:
		c.o.Health.Clear(condition)
	default:
		c.o.Health.Raise(condition, o.detail, o.remedy)
		c.warnings.Log(c.o.Log, slog.LevelWarn, o.detail+" "+o.remedy)
	}
	r.last = summary(obstacles)
}

// Check returns the problems that would keep the caller from reading a section's log, with
// their remedies.
func Check(f *config.LocalFile, home string) (problems []string) {
	s, err := newSection(f, home)
	if err != nil {
		return []string{err.Error() + "; the section is ignored"}
	}
	if _, unknown := parseTemplate(f.OutFormat); len(unknown) > 0 {
		problems = append(problems, fmt.Sprintf("<out_format> has no parameter %.32q; correct or remove it", unknown[0]))
	}
	obstacles, absence := s.look()
	if absence != "" {
		problems = append(problems, absence)
	}
	if s.IsFile() && absence == "" {
		now := time.Now()
		if skipped := s.list(now, now).checkSkipped(); skipped != "" {
			problems = append(problems, skipped)
		}
	}
	o := summary(obstacles)
	if len(obstacles) > 0 {
		problems = append(problems, o.detail+" "+o.remedy)
	}
	return problems
}

// look returns the obstacles to reading a section's log. If the log doesn't exist, absence
// is a message that says so.
func (s *section) look() (obstacles []obstacle, absence string) {
	now := time.Now()
	switch {
	case s.IsFile():
		l := s.list(now, now)
		l.tryFiles()
		if len(l.files)+len(l.obstacles) == 0 {
			absence = fmt.Sprintf("<localfile> finds no file at %q, apart from compressed or excluded ones; the node waits for one", s.Location)
		}
		return l.obstacles, absence
	case s.Format == config.FormatJournal:
		if obstacles = journalObstacles(); len(obstacles) == 0 && len(listJournal().files) == 0 {
			absence = "this machine has no journal; name its log files in <localfile> instead"
		}
	}
	return obstacles, absence
}
