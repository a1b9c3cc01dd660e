package bench

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/klauspost/compress/gzip"

	"testudo/internal/analysis/dayfile"
	"testudo/internal/lab/poll"
)

// dayFiles are a home's alerts of the day that ends at the zone's midnight.
type dayFiles struct {
	home string
	zone zone
}

var alertSeries = []dayfile.Series{dayfile.AlertsJSON, dayfile.AlertsLog}

func (d dayFiles) path(s dayfile.Series) string {
	return filepath.Join(d.home, s.Dir, s.Name(dayfile.ID{Day: dayfile.DayOf(d.zone.lastSecond())}))
}

// awaitFinished waits until the process pid has signed and compressed the files.
func (d dayFiles) awaitFinished(ctx context.Context, pid int) error {
	isUnfinished := func(s dayfile.Series) bool { return exists(d.path(s)) || !exists(d.path(s)+".sum") }
	return poll.Until(ctx, restTime, func() (bool, error) {
		_, err := cpuOf(pid) // fails if the process has ended
		return !slices.ContainsFunc(alertSeries, isUnfinished), err
	})
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// count reads the compressed files. It returns the number of alerts that the load has raised, and
// the size of both files' text.
func (d dayFiles) count() (alerts int, size int64, err error) {
	for _, s := range alertSeries {
		err := eachCompressedLine(d.path(s)+".gz", func(line []byte) {
			size += int64(len(line)) + 1
			if s == dayfile.AlertsJSON && isOfLoad(line) {
				alerts++
			}
		})
		if err != nil {
			return 0, 0, fmt.Errorf("read %s.gz: %w", d.path(s), err)
		}
	}
	return alerts, size, nil
}

// isOfLoad leaves out the alerts about the manager, and about agents that come and go.
func isOfLoad(alert []byte) bool {
	return bytes.Contains(alert, []byte(`"name":"bench-`)) && !bytes.Contains(alert, []byte(`"full_log":"ossec: `))
}

func eachCompressedLine(path string, visit func(line []byte)) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	text, err := gzip.NewReader(file)
	if err != nil {
		return err
	}
	lines := bufio.NewScanner(text)
	lines.Buffer(nil, 1<<20)
	for lines.Scan() {
		visit(lines.Bytes())
	}
	return lines.Err()
}
