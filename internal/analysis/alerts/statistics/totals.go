package statistics

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"

	"testudo/internal/analysis/event"
	"testudo/internal/platform/fileowner"
)

const (
	directoryMode = 0o770
	fileMode      = 0o640
)

// hourText returns the lines to append to the day's statistics (totals) file for the
// hour that is ending: one for each rule that fired, and a summary. It resets the
// rules' hit counts.
func (s *Statistics) hourText(events int64, rules Rules) []byte {
	var (
		text []byte
		hour = s.now.Hour()
		hits int
	)
	rules.Hits(func(rule *event.Rule, n int) bool {
		text = fmt.Appendf(text, "%d-%d-%d-%d\n", hour, rule.ID, rule.Level, n)
		hits += n
		return true
	})
	rules.ResetHits()
	return fmt.Appendf(text, "%d--%d--%d--%d--%d\n\n",
		hour, hits, events+s.consumed.Swap(0), s.syscheck.Swap(0), s.firewall.Swap(0))
}

// dayText returns the lines of the totals file for the day that is ending.
func dayText(hours [24]int64) []byte {
	var (
		text  []byte
		total int64
	)
	for hour, n := range hours {
		text = fmt.Appendf(text, "Hour totals - %d:%d\n", hour, n)
		total += n
	}
	return fmt.Appendf(text, "Total events for day:%d\n", total)
}

func (s *Statistics) appendTotals(root *os.Root, text []byte) error {
	dir := path.Join("totals", s.now.Format("2006"), s.now.Format("Jan"))
	if err := s.makeDirs(root, dir); err != nil {
		return err
	}
	name := path.Join(dir, fmt.Sprintf("ossec-totals-%02d.log", s.now.Day()))
	file, err := fileowner.Inherit().OpenFile(root, name, os.O_WRONLY|os.O_APPEND|os.O_CREATE, fileMode)
	if err != nil {
		return err
	}
	_, err = file.Write(text)
	return errors.Join(err, file.Chmod(fileMode), file.Close())
}

// makeDirs creates a directory below root, including missing parents.
func (s *Statistics) makeDirs(root *os.Root, dir string) error {
	if dir == "." {
		return nil
	}
	if err := s.makeDirs(root, path.Dir(dir)); err != nil {
		return err
	}
	err := fileowner.Inherit().Mkdir(root, dir, directoryMode)
	switch {
	case errors.Is(err, fs.ErrExist):
		return nil
	case err != nil:
		return err
	}
	return root.Chmod(dir, directoryMode) // the umask may have reduced the mode that Mkdir set
}
