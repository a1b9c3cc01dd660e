// Package alertfile reads the alerts and archives of a home for tests. A node starts new files at
// midnight, so a test that reads only today's alerts.json fails then.
package alertfile

import (
	"compress/gzip"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"testudo/internal/analysis/dayfile"
)

// Read returns the content of a file in a home. For a file that holds one day, such as
// logs/alerts/alerts.json, it returns all days, the oldest first.
func Read(home, name string) ([]byte, error) {
	days := datedFiles(home, name)
	if len(days) == 0 {
		return os.ReadFile(filepath.Join(home, name))
	}
	var all []byte
	for _, path := range days {
		text, err := readDay(path)
		if err != nil {
			return nil, err
		}
		all = append(all, text...)
	}
	return all, nil
}

var allSeries = []dayfile.Series{dayfile.AlertsJSON, dayfile.AlertsLog, dayfile.ArchivesJSON, dayfile.ArchivesLog, dayfile.FirewallLog}

// datedFiles returns the paths of the files that have had the name current, without ".gz".
func datedFiles(home, current string) (paths []string) {
	at := slices.IndexFunc(allSeries, func(s dayfile.Series) bool { return s.Current == current })
	if at < 0 {
		return nil
	}
	series := allSeries[at]
	dir := filepath.Join(home, series.Dir)
	var ids []dayfile.ID
	dayfile.Walk(dir, func(name string, _ fs.DirEntry) {
		if id, suffix, ok := series.Parse(name); ok && suffix != ".sum" {
			ids = append(ids, id)
		}
	})
	slices.SortFunc(ids, dayfile.ID.Compare)
	for _, id := range slices.Compact(ids) { // during its compression, a file exists twice
		paths = append(paths, filepath.Join(dir, series.Name(id)))
	}
	return paths
}

// readDay reads a file, or else its compressed form.
func readDay(path string) ([]byte, error) {
	text, err := os.ReadFile(path)
	if !errors.Is(err, fs.ErrNotExist) {
		return text, err
	}
	file, err := os.Open(path + ".gz")
	if err != nil {
		return nil, err
	}
	defer file.Close()
	unpacked, err := gzip.NewReader(file)
	if err != nil {
		return nil, err
	}
	return io.ReadAll(unpacked)
}
