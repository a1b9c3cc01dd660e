package feedsync

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"time"

	"testudo/internal/agents/vulnerability/feed"
	"testudo/internal/installation/diskreserve"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/lazyregexp"
)

// This file moves compiled files in chunks, between a command and a node and between two nodes. The
// files of one upload wait in a directory until they are installed together.

const (
	chunkBytes = 1 << 20
	maxMessage = 2 * chunkBytes // a chunk in JSON
	maxFeeds   = 200            // in a Store, and in an upload
	maxUploads = 8
	maxUpload  = 1 << 30 // bytes
	// An upload is deleted if it gets no new file for abandonedAfter.
	abandonedAfter = 30 * time.Minute

	uploadsDir = layout.FeedsWorkDir + "/uploads"
)

var uploadID = lazyregexp.New(`^[A-Z2-7]{26}$`)

// Sender passes a request to a node.
type Sender func(context.Context, Request) (Answer, error)

func uploadDir(id string) (string, error) {
	if !uploadID.MatchString(id) {
		return "", errors.New("the id of the upload is invalid")
	}
	return path.Join(uploadsDir, id), nil
}

func checkName(name feed.Name) error {
	if _, isValid := name.Kind(); !isValid {
		return fmt.Errorf("%.40q isn't the name of a feed", name)
	}
	return nil
}

// transfer answers OpRead, OpWrite and OpCancel.
func (s *Store) transfer(_ context.Context, r Request) (Answer, error) {
	if r.Op == OpRead {
		return readChunk(s.home.Open, layout.FeedsDir, r)
	}
	dir, err := uploadDir(r.Upload)
	switch {
	case r.Op != OpWrite && r.Op != OpCancel:
		return Answer{}, fmt.Errorf("this node doesn't know the request %.20q about feeds", r.Op)
	case err != nil:
		return Answer{}, err
	case r.Op == OpCancel:
		return Answer{}, s.home.RemoveAll(dir)
	}
	return Answer{}, s.writeChunk(dir, r)
}

func readChunk(open func(string) (*os.File, error), dir string, r Request) (Answer, error) {
	if err := checkName(r.Name); err != nil {
		return Answer{}, err
	}
	file, err := open(path.Join(dir, r.Name.File()))
	if err != nil {
		return Answer{}, err
	}
	defer file.Close()
	data, err := io.ReadAll(io.NewSectionReader(file, max(r.Offset, 0), chunkBytes))
	return Answer{Data: data}, err
}

func (s *Store) writeChunk(dir string, r Request) error {
	if err := checkName(r.Name); err != nil {
		return err
	}
	if r.Offset < 0 || r.Offset > feed.MaxFileSize-int64(len(r.Data)) {
		return fmt.Errorf("%s has more than %d bytes", r.Name, feed.MaxFileSize)
	}
	s.staging.Lock()
	defer s.staging.Unlock()
	if err := s.admit(dir); err != nil {
		return err
	}
	if err := s.checkRoom(int64(len(r.Data))); err != nil {
		return err
	}
	if err := s.home.MkdirAll(dir, 0o750); err != nil {
		return err
	}
	return writeAt(s.home.OpenFile, dir, r)
}

func writeAt(open func(string, int, fs.FileMode) (*os.File, error), dir string, r Request) error {
	file, err := open(path.Join(dir, r.Name.File()), os.O_WRONLY|os.O_CREATE, 0o640)
	if err != nil {
		return err
	}
	_, err = file.WriteAt(r.Data, r.Offset)
	return errors.Join(err, file.Close())
}

// admit returns an error if an upload may not grow. It deletes abandoned uploads.
func (s *Store) admit(dir string) error {
	others := 0
	for _, other := range s.entries(uploadsDir) {
		switch {
		case other.Name() == path.Base(dir):
		case time.Since(other.ModTime()) > abandonedAfter:
			s.discard(path.Join(uploadsDir, other.Name()))
		default:
			others++
		}
	}
	files := s.entries(dir)
	var size int64
	for _, file := range files {
		size += file.Size()
	}
	switch {
	case others >= maxUploads:
		return fmt.Errorf("%d other uploads of feeds are open; try again later", others)
	case len(files) > maxFeeds || size > maxUpload:
		return fmt.Errorf("an upload may have at most %d feeds and %d bytes", maxFeeds, maxUpload)
	}
	return nil
}

// entries lists a directory, which may be missing.
func (s *Store) entries(dir string) (infos []fs.FileInfo) {
	list, _ := fs.ReadDir(s.home.FS(), dir) // the next write reports a broken directory
	for _, entry := range list {
		if info, err := entry.Info(); err == nil {
			infos = append(infos, info)
		}
	}
	return infos
}

// checkRoom keeps feeds out of the node's reserve of disk space.
func (s *Store) checkRoom(size int64) error {
	if space := diskreserve.At(s.path(layout.DatabaseDir)); space.Total > 0 && space.Room() < size {
		return fmt.Errorf("write to %s: %w", layout.FeedsWorkDir, diskreserve.ErrReached)
	}
	return nil
}

func (s *Store) discard(dir string) {
	if err := s.home.RemoveAll(dir); err != nil {
		s.log.Warn("Can't delete temporary files of feeds; delete them by hand.", "error", err)
	}
}

// copyFiles reads files at one end, and writes them into an upload at the other. After an error, it
// cancels the upload.
func copyFiles(ctx context.Context, from, to Sender, upload string, files Editions) error {
	for _, name := range files.names() {
		write := Request{Op: OpWrite, Upload: upload, Name: name}
		if err := copyFile(ctx, from, to, write, files[name].Size); err != nil {
			ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
			_, _ = to(ctx, Request{Op: OpCancel, Upload: upload}) // otherwise the upload expires
			cancel()
			return fmt.Errorf("copy the feed %s: %w", name, err)
		}
	}
	return nil
}

func copyFile(ctx context.Context, from, to Sender, write Request, size int64) error {
	for ; write.Offset < size; write.Offset += chunkBytes {
		chunk, err := from(ctx, Request{Op: OpRead, Name: write.Name, Offset: write.Offset})
		if err != nil {
			return err
		}
		if int64(len(chunk.Data)) != min(chunkBytes, size-write.Offset) {
			return errors.New("the file has changed meanwhile")
		}
		write.Data = chunk.Data
		if _, err := to(ctx, write); err != nil {
			return err
		}
	}
	return nil
}
