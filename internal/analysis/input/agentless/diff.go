package agentless

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os/exec"
	"path"
	"strconv"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/atomicfile"
)

const (
	maxDiff     = 65024 // maximum size in bytes of the diff in an event
	moreChanges = "More changes..."
	keptChanges = 1000 // number of state.TIME files kept per host; the same for diff.TIME files
)

// compare compares the lines that a script printed after STORE with those of its last run,
// and submits an event if they differ. It saves the new lines only after submitting, so a
// crash can repeat the event.
func (j *job) compare(ctx context.Context, current []byte) error {
	dir := layout.DiffDir + "/" + j.host.Name + "->" + j.check.Script
	last, next := dir+"/last-entry", dir+"/new-entry"
	previous, err := j.Home.ReadFile(last)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		if err := j.Home.MkdirAll(dir, 0o770); err != nil {
			return err
		}
		return j.write(last, current)
	case err != nil || bytes.Equal(previous, current):
		return err
	}
	if err := j.write(next, current); err != nil {
		return err
	}
	difference, err := j.execute(ctx, "diff", last, next)
	if exit, ok := errors.AsType[*exec.ExitError](err); err != nil && (!ok || exit.ExitCode() != 1) { // 1 means that the files differ
		return fmt.Errorf("run diff on %s: %w", last, err)
	}
	if err := errors.Join(j.keep(dir+"/state.", last, previous), j.keep(dir+"/diff.", next, difference)); err != nil {
		return err
	}
	if len(difference) >= maxDiff {
		j.noteCut(dropChangeCut, "A change is too long for its event, and was cut. All of it is in queue/diff.")
		difference = append(wholeLines(difference[:maxDiff-len(moreChanges)]), moreChanges...)
	}
	if err := j.submit(ctx, logQueue, "wazuh-agentlessd", "ossec: agentless: Change detected:\n"+string(difference)); err != nil {
		return err
	}
	j.register("diff")
	return j.Home.Rename(next, last)
}

func (j *job) write(name string, data []byte) error {
	return atomicfile.Write(j.Home, name, data, atomicfile.Options{Mode: 0o640, Sync: true})
}

// keep saves data in a file named prefix plus the modification time of the file source, in
// Unix seconds. It keeps only the newest keptChanges files with that prefix.
func (j *job) keep(prefix, source string, data []byte) error {
	info, err := j.Home.Stat(source)
	if err != nil {
		return err
	}
	if err := j.write(prefix+strconv.FormatInt(info.ModTime().Unix(), 10), data); err != nil {
		return err
	}
	dir, err := fs.Sub(j.Home.FS(), path.Dir(prefix))
	if err != nil {
		return err
	}
	names, err := fs.Glob(dir, path.Base(prefix)+"[0-9]*") // sorted by name, and so by time
	for _, name := range names[:max(len(names)-keptChanges, 0)] {
		err = errors.Join(err, j.Home.Remove(path.Join(path.Dir(prefix), name)))
	}
	return err
}

// register creates a file for the host in queue/agentless, so that Wazuh's agent_control
// lists the host. It does nothing if that directory is missing, as it is outside a Wazuh
// installation.
func (j *job) register(kind string) {
	err := j.write("queue/agentless/("+j.check.Script+") "+j.host.Name, []byte("type: "+kind+"\n"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		j.Log.Warn(j.prefix()+"Can't note the host in queue/agentless; agent_control won't list it.", "err", err)
	}
}
