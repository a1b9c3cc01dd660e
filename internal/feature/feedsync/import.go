package feedsync

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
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
// access to the files nor the memory. scratch is an empty directory. Import returns the compiled files.
// A bad file gives an error with errcode.FeedRefused, and holds back no other: Import may return both.
func Import(ctx context.Context, node Sender, scratch string, inputs []feed.Input, force bool) ([]feed.Info, error) {
	installed, err := node(ctx, Request{Op: OpBegin})
	if err != nil {
		return nil, err
	}
	base := installed.Editions.filter(func(name feed.Name, _ Edition) bool {
		kind, _ := name.Kind()
		return kind.HasParts()
	})
	if err := copyFiles(ctx, node, directory(scratch).send, "", base); err != nil {
		return nil, err
	}
	compiled, infos, refusals, err := compileImport(ctx, node, scratch, inputs, force)
	if err != nil {
		return nil, err
	}
	infos, refused := installed.admit(infos, refusals)
	if len(infos) == 0 {
		return nil, refused.asRefusal()
	}

	files := editionsOf(infos)
	upload := rand.Text()
	if err := copyFiles(ctx, directory(compiled).send, node, upload, files); err != nil {
		return nil, err
	}
	answer, err := node(ctx, Request{Op: OpInstall, Upload: upload, Names: files.names(), Force: force})
	if err != nil && len(refused) > 0 {
		return nil, fmt.Errorf("%w; %w", err, refused)
	}
	if err != nil {
		return nil, err
	}
	for _, reason := range answer.Refused {
		refused = append(refused, errors.New(reason))
	}
	return infos, refused.asRefusal()
}

// compileImport compiles into a new directory below scratch, which has the installed files with parts.
// With force, the inputs' parts replace all installed ones, unless an input is bad.
func compileImport(
	ctx context.Context, node Sender, scratch string, inputs []feed.Input, force bool,
) (dir string, infos []feed.Info, refusals []feed.Refusal, err error) {
	installed, err := feed.Open(scratch)
	if err != nil {
		return "", nil, nil, err
	}
	defer installed.Close()
	bases := []*feed.Set{installed}
	if force && len(installed.Infos()) > 0 {
		bases = []*feed.Set{nil, installed}
	}
	for _, base := range bases {
		if dir, err = fileowner.MkdirTemp(scratch, "compiled-"); err != nil {
			return "", nil, nil, err
		}
		infos, refusals, err = feed.Salvage(ctx, dir, inputs, feed.Options{Previous: base, Rest: node.pauseIfBusy, Force: force})
		if len(refusals) == 0 {
			break
		}
	}
	return dir, infos, refusals, err
}

// admit returns the compiled files that the node of an answer to OpBegin may get, and the reasons for all
// that an import leaves out. Several inputs may form one release, which then needs all of them.
func (a *Answer) admit(infos []feed.Info, refusals []feed.Refusal) (admitted []feed.Info, refused faults) {
	for _, r := range refusals {
		refused = append(refused, r.Err)
	}
	for _, info := range infos {
		isTouched := slices.ContainsFunc(refusals, func(r feed.Refusal) bool { return slices.Contains(r.Releases, info.Name) })
		hasLost := len(refusals) > 0 && info.Advisories < a.Editions[info.Name].Advisories
		switch {
		case !a.knows(info.Name):
			refused = append(refused, fmt.Errorf("the master's release of Testudo doesn't know the feed %s; upgrade it first", info.Name))
		case !info.Kind.HasParts() && (isTouched || hasLost):
			refused = append(refused, fmt.Errorf("%s is left out, because a bad file may hold a part of it", info.Name))
		default:
			admitted = append(admitted, info)
		}
	}
	return admitted, refused
}

// asRefusal returns the error of an import, or nil.
func (f faults) asRefusal() error {
	if len(f) == 0 {
		return nil
	}
	if _, isFileError := errors.AsType[*fs.PathError](f); isFileError && len(f) == 1 {
		return f
	}
	reasons := make([]string, len(f)) // all of them, because the operator has named each file
	for i, err := range f {
		reasons[i] = err.Error()
	}
	return errcode.Wrap(errcode.FeedRefused, strings.Join(reasons, "; "), f)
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

// Handle answers the requests of Import and Remove.
func (s *Store) Handle(ctx context.Context, r Request) (Answer, error) {
	switch r.Op {
	case OpBegin:
		v := s.refresh()
		return Answer{Editions: v.present, Removed: v.removed, Kinds: feed.Kinds()}, nil
	case OpRemove:
		tombstones, err := s.remove(r.Names)
		return Answer{Removed: tombstones}, err
	case OpInstall:
		dir, err := uploadDir(r.Upload)
		if err != nil {
			return Answer{}, err
		}
		slices.Sort(r.Names)
		refused, err := s.accept(batch{dir: dir, names: slices.Compact(r.Names), source: imported, force: r.Force})
		return Answer{Refused: refused}, err
	}
	return s.transfer(ctx, r)
}
