// Package backupcmd has the commands that save and restore a node: backup, restore and db.
package backupcmd

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"golang.org/x/term"

	"testudo/internal/cli/command"
	"testudo/internal/ops/backup"
	"testudo/internal/ops/recovery"
	"testudo/internal/platform/objectstore/storeconfig"
	"testudo/internal/platform/terminal"
)

// Backup implements "testudo backup".
type Backup struct {
	command.NodeFlags
	File   string `arg:"" optional:"" placeholder:"FILE" help:"The new archive, or a directory for it, also as s3://BUCKET/PREFIX or file:///DIRECTORY; - is standard output. Default: testudo-NODE-TIME.tar.gz in the current directory."`
	Alerts bool   `default:"true" negatable:"" help:"Include the stored alerts, archived events and logs, which no other node has."`
	StoreFlags
}

// Validate checks the URL and its flags.
func (c *Backup) Validate() error { return c.check(c.File) }

// Help returns the extra paragraph shown by --help and in the man page.
func (*Backup) Help() string {
	return "The archive is a tar.gz file with the node's settings, keys, rules, databases and alerts; " +
		"on a master-eligible node also with the cluster's replicated state. " +
		"The command verifies it before it reports success, and never overwrites a file."
}

// Run writes and verifies the archive, and says what it holds.
func (c *Backup) Run(e *command.Env) error {
	dir, err := c.LocateRunning(e.Ctx)
	if err != nil {
		return err
	}
	source, err := recovery.OpenSource(e.Ctx, dir, recovery.SourceOptions{Alerts: c.Alerts})
	if err != nil {
		return err
	}
	defer source.Close()

	var report *recovery.Archive
	out := e.Out
	switch {
	case storeconfig.IsURL(c.File):
		report, err = c.upload(e, source)
	case c.File == "-":
		out = e.Err
		report, err = stream(e, source)
	default:
		report, err = source.Save(e.Ctx, c.File)
	}
	switch {
	case err != nil:
		return fmt.Errorf("back up %s: %w", dir, err)
	case c.JSON:
		return command.WriteJSON(out, report)
	}
	_, err = fmt.Fprintf(out, "Wrote and verified %s (%s). It holds keys, so keep it secret.\n%s",
		report.File, terminal.Size(report.Bytes), archiveText(report))
	return err
}

// stream writes the archive to standard output, and verifies it on the way.
func stream(e *command.Env, source *recovery.Source) (*recovery.Archive, error) {
	out := e.Verbatim()
	if f, ok := out.(*os.File); ok {
		if term.IsTerminal(int(f.Fd())) {
			return nil, errors.New("standard output is a terminal; redirect it, or give a file")
		}
		if info, err := f.Stat(); err == nil && info.Mode().IsRegular() {
			_ = f.Chmod(info.Mode().Perm() & 0o640) // the shell has used its umask; some file systems have no modes
		}
	}
	return source.Stream(e.Ctx, out, "standard output")
}

// archiveText says what the archive holds and lacks.
func archiveText(r *recovery.Archive) string {
	holds := fmt.Sprintf("%s, with %s and %s",
		terminal.Plural(r.Files, "file"), terminal.Plural(r.CountAgents(), "agent key"), terminal.Plural(r.Databases, "database"))
	lacks := []string{"events that wait for the analysis, earlier backups, programs"}
	switch {
	case r.Kind == backup.Witness:
		holds = "the witness's identity"
		lacks[0] = "the replicated state; back up a master-eligible node for that"
	case r.Alerts:
		holds += "; " + terminal.Size(r.AlertBytes) + " of stored alerts"
	case r.LeftOut.AlertBytes > 0:
		lacks = append(lacks, terminal.Size(r.LeftOut.AlertBytes)+" of stored alerts, which no other node has, and the logs")
	default:
		lacks = append(lacks, "stored alerts and logs")
	}
	switch {
	case r.Ledger:
		holds += "; the cluster's replicated state"
	case r.Kind == backup.Eligible:
		lacks = append(lacks, "the replicated state, because this node has no copy")
	case r.Kind == backup.Worker:
		lacks = append(lacks, "the API's users and the certificate authority; back up the master for those")
	}
	for _, name := range r.LeftOut.Unreadable {
		lacks = append(lacks, terminal.Printable(name)+", which the node couldn't read")
	}
	for _, link := range r.LeftOut.Links {
		lacks = append(lacks, terminal.Printable(link)+", a link to a directory")
	}
	return fmt.Sprintf("  Node:      %s\n  Holds:     %s\n  Left out:  %s\n",
		origin(r), holds, strings.Join(lacks, "\n             "))
}

func origin(r *recovery.Archive) string {
	return terminal.Printable(fmt.Sprintf("%s, %s of cluster %s, at %s",
		r.Node, r.Kind, r.Cluster, r.Made.Local().Format(time.DateTime)))
}
