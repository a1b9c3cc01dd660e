package keytable

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"
	"time"

	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/openfile"
)

// ReadTimes calls take for each line of the file of enrolment times, with the time in Unix seconds.
// A line is "ID NAME ADDRESS YYYY-MM-DD HH:MM:SS" in local time; malformed ones are skipped. If
// tail is above 0, only that many bytes at the end are read. A missing file is no error.
func ReadTimes(root confine.Dir, tail int64, take func(id, name string, added int64)) error {
	f, info, err := openfile.Regular(root.OpenFile, layout.AgentTimestamps)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("read enrolment times: %w", err)
	}
	defer f.Close()
	var from int64
	if tail > 0 {
		from = max(info.Size()-tail, 0)
	}
	lines := bufio.NewReaderSize(io.NewSectionReader(f, from, home.MaxKeysSize), 8<<10)
	for whole := from == 0; ; {
		text, err := lines.ReadSlice('\n')
		if words := strings.Fields(string(text)); whole && len(words) == 5 {
			if at, err := time.ParseInLocation(time.DateTime, words[3]+" "+words[4], time.Local); err == nil && at.Unix() > 0 {
				take(words[0], words[1], at.Unix())
			}
		}
		whole = err == nil
		switch {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil && !errors.Is(err, bufio.ErrBufferFull):
			return fmt.Errorf("read enrolment times: %w", err)
		}
	}
}
