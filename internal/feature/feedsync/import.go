package feedsync

import (
	"context"
	"crypto/rand"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"testudo/internal/agents/vulnerability/feed"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/fileowner"
	"testudo/internal/platform/lifecycle"
)

// While the node is busy, an import pauses after each turn of work. A user waits for the import, so
// it gets more processor time than the node's background work.
const (
	importTurn  = 40 * time.Millisecond
	importPause = 7 * importTurn
)

// Import compiles files in this process, and installs the result on a node. So the node needs neither
// access to the files nor the memory. scratch is an empty directory. Import returns the compiled files;
// a bad one fails with errcode.FeedRefused.
func Import(ctx context.Context, node Sender, scratch string, inputs []feed.Input, force bool) ([]feed.Info, error) {
	installed, err := node(ctx, Request{Op: OpBegin})
	if err != nil {
		return nil, err
	}
	base := installed.Editions.ofKind(feed.Windows) // new months are added to the installed ones
	if force {
		base = nil
	}
	if err := copyFiles(ctx, node, directory(scratch).send, "", base); err != nil {
		return nil, err
	}
	previous, err := feed.Open(scratch)
	if err != nil {
		return nil, err
	}
	defer previous.Close()

	compiled := filepath.Join(scratch, "compiled")
	if err := fileowner.Mkdir(compiled, 0o700); err != nil {
		return nil, err
	}
	infos, err := feed.Compile(ctx, compiled, inputs, feed.Options{Previous: previous, Rest: node.pauseIfBusy})
	_, isFileError := errors.AsType[*fs.PathError](err)
	if err != nil && !isFileError && ctx.Err() == nil {
		err = errcode.Wrap(errcode.FeedRefused, err.Error(), err)
	}
	if err != nil {
		return nil, err
	}

	files := editionsOf(infos)
	upload := rand.Text()
	if err := copyFiles(ctx, directory(compiled).send, node, upload, files); err != nil {
		return nil, err
	}
	_, err = node(ctx, Request{Op: OpInstall, Upload: upload, Names: files.names(), Force: force})
	return infos, err
}

// pauseIfBusy implements feed.Options.Rest for a process on the node's machine.
func (send Sender) pauseIfBusy(ctx context.Context, since *time.Time) {
	if time.Since(*since) < importTurn {
		return
	}
	answer, _ := send(ctx, Request{Op: OpBusy}) // a stopped node refuses it
	if answer.IsBusy {
		lifecycle.Sleep(ctx, importPause)
	}
	*since = time.Now()
}

// directory is a command's end of copyFiles.
type directory string

func (d directory) send(_ context.Context, r Request) (Answer, error) {
	switch r.Op {
	case OpRead:
		return readChunk(os.Open, string(d), r)
	case OpWrite:
		return Answer{}, writeAt(fileowner.OpenFile, string(d), r)
	}
	return Answer{}, nil
}

// Handle answers the requests of Import.
func (s *Store) Handle(ctx context.Context, r Request) (Answer, error) {
	switch r.Op {
	case OpBegin:
		return Answer{Editions: s.refresh().present}, nil
	case OpInstall:
		dir, err := uploadDir(r.Upload)
		if err != nil {
			return Answer{}, err
		}
		slices.Sort(r.Names)
		return Answer{}, s.accept(dir, slices.Compact(r.Names), nil, imported, r.Force)
	}
	return s.transfer(ctx, r)
}
