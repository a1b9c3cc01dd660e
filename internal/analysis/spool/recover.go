package spool

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/openfile"
)

// This file replays the commits whose effects a crash or a power failure may have cut short.

// readCommits returns the commits of a home, oldest first. It syncs their files, because a killed
// node may not have done so.
func readCommits(open openfile.Opener, home string) (commits []commit, err error) {
	for _, name := range commitFiles {
		file, _, err := openfile.Regular(open, filepath.Join(home, layout.EventSpoolDir, name))
		if errors.Is(err, fs.ErrNotExist) {
			continue
		} else if err != nil {
			return nil, err
		}
		data, err := io.ReadAll(file)
		_ = SyncFile(file) // a failing disk must not keep the node from starting, and Recover reports it
		if err := errors.Join(err, file.Close()); err != nil {
			return nil, err
		}
		commits = append(commits, parseCommits(data)...)
	}
	slices.SortStableFunc(commits, func(a, b commit) int { return cmp.Compare(a.number, b.number) })
	return commits, nil
}

func outputsOf(commits []commit) (outputs []Output) {
	for _, c := range commits {
		outputs = append(outputs, c.outputs...)
	}
	return outputs
}

// loadCommits reads the commits, and returns the sequence numbers that they have finished.
func (s *Spool) loadCommits(files []fs.DirEntry) (finished map[uint64]bool, err error) {
	commits, err := readCommits(os.OpenFile, s.o.Home)
	if err != nil {
		return nil, err
	}
	c := &s.commits
	finished = map[uint64]bool{}
	for _, saved := range commits {
		for _, sequence := range saved.sequences {
			finished[sequence] = true
		}
		c.number = saved.number
	}
	c.pending = outputsOf(commits)
	c.memory.find(s.dir, files)
	return finished, nil
}

// CompleteOutputs completes the output files, which a power failure may have shortened. Call it before
// anything compares a saved position with these files. It ignores errors, because [Spool.Recover] repeats
// this step and reports them.
func CompleteOutputs(home string) {
	commits, _ := readCommits(os.OpenFile, home)
	_ = completeAll(home, outputsOf(commits))
}

// Recover completes the outputs that a crash or a power failure has cut short. It must succeed
// before the output files are opened, and before the first Commit.
func (s *Spool) Recover() error {
	c := &s.commits
	c.mu.Lock()
	defer c.mu.Unlock()
	if err := completeAll(s.o.Home, c.pending); err != nil {
		return fmt.Errorf("complete the last writes before the node ended: %w", err)
	}
	c.pending = nil
	if err := s.Sync(); err != nil { // Open has marked the commits' records as finished
		return err
	}
	if err := s.createCommitFile(&c.current); err != nil {
		return err
	}
	if err := s.createCommitFile(&c.previous); err != nil {
		return err
	}
	return s.createMark()
}

// completeAll writes the missing parts of the outputs to their files, and syncs the files.
func completeAll(home string, outputs []Output) error {
	byPath := map[string][]Output{}
	for _, o := range outputs {
		if filepath.IsLocal(o.Path) && o.Offset >= 0 {
			byPath[o.Path] = append(byPath[o.Path], o)
		}
	}
	for path, own := range byPath {
		if err := completeFile(filepath.Join(home, path), own); err != nil && !isGone(err) {
			return err
		}
	}
	return nil
}

func completeFile(path string, outputs []Output) error {
	file, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer file.Close()
	for _, o := range outputs {
		info, err := file.Stat()
		if err != nil || !info.Mode().IsRegular() {
			return err
		}
		if err := o.complete(file, info.Size()); err != nil {
			return err
		}
	}
	return SyncFile(file)
}

// complete writes o.Data to a file of this size, even if the file seems to have it: after a failed sync, it
// may be only in the page cache. It leaves the file alone if somebody has truncated or replaced it.
func (o Output) complete(file *os.File, size int64) error {
	if size < o.Offset {
		return nil
	}
	written := make([]byte, min(size-o.Offset, int64(len(o.Data))))
	if _, err := file.ReadAt(written, o.Offset); err != nil {
		return err
	}
	if !o.matches(written) {
		return nil
	}
	_, err := file.WriteAt(o.Data, o.Offset)
	return err
}

// matches reports whether o.Data begins with written, apart from the zeros that stand for unwritten blocks.
func (o Output) matches(written []byte) bool {
	for i, c := range written {
		if c != o.Data[i] && c != 0 {
			return false
		}
	}
	return true
}

// LastOutputs returns the outputs of a stopped node's last commits, which its next start completes.
// They are in order, and their paths are relative to the home.
func LastOutputs(home confine.Dir) []Output {
	commits, _ := readCommits(home.OpenFile, "") // Open reports an unreadable file
	return outputsOf(commits)
}

// Unwritten returns the end of o.Data that a file of this size lacks.
func (o Output) Unwritten(size int64) []byte {
	if o.Offset < 0 || size < o.Offset {
		return nil
	}
	return o.Data[min(size-o.Offset, int64(len(o.Data))):]
}
