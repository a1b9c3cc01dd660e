package diskreserve

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path"
	"path/filepath"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/fileowner"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
)

const (
	maxBallast   = 16 << 20
	ballastShare = 16 // a smaller disk gives this fraction of its size
	// maxPortion is the most that one release frees. The program that has filled the disk may
	// take each portion, so the ballast goes in several.
	maxPortion = 4 << 20
)

func (s Space) ballast() int64 { return min(maxBallast, s.Total/ballastShare) }

// MissingBallast returns the bytes by which a node on this file system will enlarge its ballast.
func (s Space) MissingBallast(home string) int64 { return max(s.ballast()-ballastSize(home), 0) }

func (s Space) portion() int64 { return min(maxPortion, s.ballast()/2) }

// IsExhausted reports whether even a node's small files are about to fail.
func (s Space) IsExhausted() bool { return s.Free < s.portion()/2 }

// OfHome returns the space of the file system that holds a home's state and its ballast.
func OfHome(home string) Space { return At(filepath.Join(home, path.Dir(layout.Reserve))) }

// Release frees a portion of a home's ballast if its disk is exhausted. Call it before a start.
func Release(home string) error { return shrink(home, OfHome(home), 0) }

// Keep maintains the ballast of a running node until ctx ends. It saves half of it for later starts.
func Keep(ctx context.Context, home string, log *slog.Logger) error {
	var failing logging.Recurring
	for {
		if err := adjust(home); err != nil {
			failing.Fail(log, slog.LevelWarn,
				"Can't keep the reserve of disk space, so the node may not start on a full disk.",
				slog.Any("err", err))
		}
		if !lifecycle.WaitTick(ctx, time.Second) {
			return nil
		}
	}
}

func adjust(home string) error {
	space := OfHome(home)
	missing := space.MissingBallast(home)
	if missing > 0 && space.Free-missing >= space.portion() {
		return change(home, func(file *os.File) error { return allocate(file, space.ballast()) })
	}
	return shrink(home, space, space.ballast()/2)
}

func ballastSize(home string) int64 {
	info, err := os.Lstat(filepath.Join(home, layout.Reserve))
	if err != nil {
		return 0
	}
	return info.Size()
}

// shrink frees a portion of the ballast on an exhausted disk, but leaves at least keep bytes.
func shrink(home string, space Space, keep int64) error {
	if !space.IsExhausted() {
		return nil
	}
	size := ballastSize(home)
	if size <= keep {
		return nil
	}
	return change(home, func(file *os.File) error { return file.Truncate(max(keep, size-space.portion())) })
}

// change opens the ballast for edit. It refuses links, because root may be the caller.
func change(home string, edit func(*os.File) error) error {
	file, err := fileowner.OpenFile(filepath.Join(home, layout.Reserve), os.O_RDWR|os.O_CREATE|unix.O_NOFOLLOW, 0o640)
	if err != nil {
		return err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return err
	}
	if !info.Mode().IsRegular() || info.Sys().(*syscall.Stat_t).Nlink > 1 {
		return os.Remove(file.Name())
	}
	return edit(file)
}

func allocate(file *os.File, size int64) error {
	err := unix.Fallocate(int(file.Fd()), 0, 0, size)
	if errors.Is(err, errors.ErrUnsupported) || errors.Is(err, unix.EINTR) {
		_, err = file.WriteAt(make([]byte, size), 0)
	}
	return err
}
