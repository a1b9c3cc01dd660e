// Package backupcmd has the commands that save and restore a node: backup, restore and db.
package backupcmd

import (
	"bufio"
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"
	"golang.org/x/term"

	"testudo/internal/cli/command"
	"testudo/internal/cluster/election/replica"
	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
	"testudo/internal/node/failover"
	"testudo/internal/ops/backup"
	"testudo/internal/ops/ctl"
	"testudo/internal/ops/localnode"
	"testudo/internal/platform/screen"
)

// Backup implements "testudo backup".
type Backup struct {
	command.NodeFlags
	File   string `arg:"" optional:"" placeholder:"FILE" help:"The new archive, or a directory for it; - is standard output. Default: testudo-NODE-TIME.tar.gz in the current directory."`
	Alerts bool   `default:"true" negatable:"" help:"Include the stored alerts, archived events and logs, which no other node has."`
}

// Help returns the extra paragraph shown by --help and in the man page.
func (*Backup) Help() string {
	return "The archive is a tar.gz file with the node's settings, keys, rules, databases and alerts; on a master-eligible node also with the cluster's replicated state. " +
		"The command reads it back before it reports success, and never overwrites a file."
}

// Run writes and verifies the archive, and says what it holds.
func (c *Backup) Run(e *command.Env) error {
	dir, err := c.LocateRunning(e.Ctx)
	if err != nil {
		return err
	}
	source := backup.Source{Dir: dir, Manifest: localnode.Describe(dir)}
	source.Manifest.Alerts = c.Alerts
	if source.Manifest.Kind == "" {
		return fmt.Errorf("can't tell the name and role of the node in %s; 'testudo node -t' shows what to correct", dir)
	}
	if source.Manifest.Address != "" {
		source.Ledger = ledgerTemp()
		defer os.Remove(filepath.Join(dir, source.Ledger))
		if err := saveLedger(e.Ctx, source); err != nil && strings.Contains(err.Error(), replica.ErrNoState.Error()) { // the node sends only the text
			source.Ledger = ""
		} else if err != nil {
			return fmt.Errorf("back up the replicated state: %w", command.WithRemedy(err, dir))
		}
	}
	report, out := archiveReport{File: c.File}, e.Out
	if c.File == "-" {
		out, err = e.Err, report.stream(e, source)
	} else {
		err = report.save(e.Ctx, source)
	}
	switch {
	case err != nil:
		return fmt.Errorf("back up %s: %w", dir, err)
	case c.JSON:
		return command.WriteJSON(out, report)
	}
	_, err = fmt.Fprintf(out, "Wrote and verified %s (%s). It holds keys, so keep it secret.\n%s", report.File, screen.Size(report.Bytes), report.text())
	return err
}

// ledgerTemp returns a new name in the home for a copy of the replicated state.
func ledgerTemp() string {
	return filepath.Join(layout.DatabaseBackupDir, backup.TempPrefix+rand.Text())
}

// saveLedger writes the replicated state to s.Ledger: through the node, or from its files if it is stopped.
func saveLedger(ctx context.Context, s backup.Source) error {
	_, running, err := ctl.FindProcess(ctx, s.Dir)
	if running {
		_, err = ctl.New(s.Dir).Masters(ctx, failover.Request{Op: failover.OpBackup, File: filepath.Join(s.Dir, s.Ledger)})
	}
	if running || err != nil {
		return err
	}
	release, err := localnode.Reserve(s.Dir)
	if err != nil {
		return err
	}
	defer release()
	return writeForNode(s.Dir, s.Ledger, func(w io.Writer) error {
		return replica.BackupStopped(replica.Config{Dir: filepath.Join(s.Dir, home.MastersDir), Cluster: s.Manifest.Cluster, Name: s.Manifest.Node}, w)
	})
}

// archiveReport is the JSON output of "testudo backup" and "testudo restore --check".
type archiveReport struct {
	File  string `json:"file"`
	Bytes int64  `json:"bytes"`
	*backup.Contents
	LeftOut backup.Omitted `json:"left_out,omitzero"`
}

// save writes the archive under a temporary name, reads it back, and then gives it its name.
func (r *archiveReport) save(ctx context.Context, s backup.Source) (err error) {
	if dir, base := filepath.Split(r.File); dir != "" && (base == "" || base == ".") { // Abs would make it the name of a file
		if _, err := os.Stat(dir); err != nil {
			return fmt.Errorf("can't write in %s: %w; create the directory first", dir, errors.Unwrap(err))
		}
	}
	if r.File, err = filepath.Abs(cmp.Or(r.File, ".")); err != nil {
		return err
	}
	if info, err := os.Stat(r.File); err == nil && info.IsDir() {
		r.File = filepath.Join(r.File, "testudo-"+s.Manifest.Node+s.Manifest.Made.Local().Format("-20060102-150405")+".tar.gz")
	}
	exists := fmt.Errorf("%s exists already; give another name", r.File)
	if _, err := os.Lstat(r.File); err == nil {
		return exists
	}
	s.TempDir = filepath.Dir(r.File)
	f, err := home.CreateExport(s.Dir, filepath.Join(s.TempDir, backup.TempPrefix+rand.Text()))
	if err != nil {
		return fmt.Errorf("can't write in %s: %w", s.TempDir, errors.Unwrap(err))
	}
	defer os.Remove(f.Name())
	defer f.Close()
	buffered := bufio.NewWriterSize(f, 256<<10)
	if r.LeftOut, err = backup.Write(ctx, buffered, s); err != nil {
		return err
	}
	if err := cmp.Or(buffered.Flush(), f.Sync(), r.verify(ctx, f)); err != nil {
		return err
	}
	if _, err := os.Lstat(r.File); err == nil {
		return exists
	}
	parent, err := os.Open(s.TempDir)
	if err != nil {
		return err
	}
	return cmp.Or(os.Rename(f.Name(), r.File), parent.Sync(), parent.Close())
}

// verify reads an archive from its beginning, and fills in the report.
func (r *archiveReport) verify(ctx context.Context, f *os.File) (err error) {
	if r.Bytes, err = f.Seek(0, io.SeekEnd); err == nil {
		r.Contents, err = backup.Verify(ctx, io.NewSectionReader(f, 0, r.Bytes))
	}
	return err
}

// stream writes the archive to standard output, and verifies it on the way.
func (r *archiveReport) stream(e *command.Env, s backup.Source) error {
	out := e.Out
	if hinted, ok := out.(command.HintWriter); ok {
		out = hinted.W // it must not rewrite the archive
	}
	if f, ok := out.(*os.File); ok {
		if term.IsTerminal(int(f.Fd())) {
			return errors.New("standard output is a terminal; redirect it, or give a file")
		} else if info, err := f.Stat(); err == nil && info.Mode().IsRegular() {
			_ = f.Chmod(info.Mode().Perm() & 0o640) // the shell has used its umask; some file systems have no modes
		}
	}
	switch {
	case os.Geteuid() == 0 && s.Manifest.UID != 0: // in the home, the node's account could redirect what root writes
		s.TempDir = os.TempDir()
	case s.Manifest.Kind == backup.Witness:
		s.TempDir = s.Dir
	default:
		s.TempDir = filepath.Join(s.Dir, layout.DatabaseBackupDir)
	}
	from, to := io.Pipe()
	var writer errgroup.Group
	writer.Go(func() (err error) {
		buffered := bufio.NewWriterSize(to, 256<<10)
		r.LeftOut, err = backup.Write(e.Ctx, buffered, s)
		return to.CloseWithError(cmp.Or(err, buffered.Flush()))
	})
	contents, err := backup.Verify(e.Ctx, io.TeeReader(from, countingWriter{out, &r.Bytes}))
	r.Contents, r.File = contents, "standard output"
	return cmp.Or(err, from.CloseWithError(err), writer.Wait())
}

type countingWriter struct {
	w     io.Writer
	count *int64
}

func (w countingWriter) Write(p []byte) (int, error) {
	n, err := w.w.Write(p)
	*w.count += int64(n)
	return n, err
}

// text says what the archive holds and lacks.
func (r *archiveReport) text() string {
	holds := fmt.Sprintf("%s, with %s and %s", screen.Plural(r.Files, "file"), screen.Plural(len(agentsIn(r.Keys)), "agent key"), screen.Plural(r.Databases, "database"))
	lacks := []string{"events that wait for the analysis, earlier backups, programs"}
	switch {
	case r.Kind == backup.Witness:
		holds, lacks[0] = "the witness's identity", "the replicated state; back up a master-eligible node for that"
	case r.Alerts:
		holds += "; " + screen.Size(r.AlertBytes) + " of stored alerts"
	case r.LeftOut.AlertBytes > 0:
		lacks = append(lacks, screen.Size(r.LeftOut.AlertBytes)+" of stored alerts, which no other node has, and the logs")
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
	for _, link := range r.LeftOut.Links {
		lacks = append(lacks, screen.Printable(link)+", a link to a directory")
	}
	return fmt.Sprintf("  Node:      %s\n  Holds:     %s\n  Left out:  %s\n", r.origin(), holds, strings.Join(lacks, "\n             "))
}

func (r *archiveReport) origin() string {
	return screen.Printable(fmt.Sprintf("%s, %s of cluster %s, at %s", r.Node, r.Kind, r.Cluster, r.Made.Local().Format(time.DateTime)))
}

// agentsIn returns the agents in the text of a client.keys, each as its ID and name.
func agentsIn(keys []byte) map[string]bool {
	agents := map[string]bool{}
	for line := range strings.Lines(string(keys)) {
		if f := strings.Fields(line); len(f) >= 4 && !strings.ContainsAny(f[0][:1]+f[1][:1], "#!") {
			agents[f[0]+" "+f[1]] = true
		}
	}
	return agents
}
