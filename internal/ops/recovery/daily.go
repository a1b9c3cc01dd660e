package recovery

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"testudo/internal/feature/dailybackup"
	"testudo/internal/installation/layout"
	"testudo/internal/ops/backup"
	"testudo/internal/platform/fileowner"
	"testudo/internal/platform/objectstore/storeconfig"
)

// SaveDaily makes the daily backup of the master in dir, which runs in this process.
func SaveDaily(ctx context.Context, dir string, job dailybackup.Job) (dailybackup.Saved, error) {
	at, err := storeconfig.Parse(job.Settings.Store.URL)
	if err != nil {
		return dailybackup.Saved{}, err
	}
	if isArchive(at) {
		return dailybackup.Saved{}, errors.New("backup.url names a file; name the folder for all backups")
	}
	if err := prepareScratch(filepath.Join(dir, layout.DatabaseBackupDir)); err != nil {
		return dailybackup.Saved{}, err
	}
	source, err := OpenSource(ctx, dir, SourceOptions{Alerts: job.Settings.Alerts, IsDaily: true})
	if err != nil {
		return dailybackup.Saved{}, err
	}
	defer source.Close()
	source.Pacer = job.Pacer
	archive, err := source.Upload(ctx, &Folder{job.Store, at}, "")
	if err != nil {
		return dailybackup.Saved{}, err
	}
	first := func(names []string) []string { return names[:min(len(names), 5)] }
	return dailybackup.Saved{
		URL: archive.File, Made: archive.Made, Bytes: archive.Bytes,
		Unreadable: first(archive.LeftOut.Unreadable), Links: first(archive.LeftOut.Links),
	}, nil
}

// prepareScratch creates the directory for copies of databases, or deletes those of killed backups.
func prepareScratch(dir string) error {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return fileowner.MkdirAll(dir, 0o750)
	}
	for _, e := range entries {
		info, err := e.Info()
		if err == nil && strings.HasPrefix(e.Name(), backup.TempPrefix) && time.Since(info.ModTime()) > dailybackup.TimeLimit {
			_ = os.RemoveAll(filepath.Join(dir, e.Name())) // it may be root's
		}
	}
	return err
}
