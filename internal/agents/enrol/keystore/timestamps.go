package keystore

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"
	"time"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/confine"
)

const (
	maxTimestamp = 1024 // maximum line length in bytes; longer lines are ignored
)

// readTimestamps sets the enrolment times of t's lines from the timestamps file. It skips
// malformed lines. If an agent has several lines, the last one wins.
func readTimestamps(root confine.Dir, t *table) error {
	f, err := root.Open(layout.AgentTimestamps)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("read enrolment times: %w", err)
	}
	defer f.Close()
	b := bufio.NewReaderSize(io.LimitReader(f, maxFile), 1<<16)
	for next := 0; ; {
		text, err := b.ReadSlice('\n')
		if len(text) > 0 && len(text) <= maxTimestamp {
			next = t.stamp(string(text), next)
		}
		switch {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil && !errors.Is(err, bufio.ErrBufferFull):
			return fmt.Errorf("read enrolment times: %w", err)
		}
	}
}

// stamp parses one line of the timestamps file, "ID NAME ADDRESS YYYY-MM-DD HH:MM:SS"
// in local time, and sets the enrolment time of the agent with that id and name. That
// file usually has the same order as client.keys, so stamp looks at t.lines[next]
// first. It returns the value of next for the following call.
func (t *table) stamp(text string, next int) int {
	text = strings.TrimRight(text, "\r\n")
	id, rest, _ := strings.Cut(text, " ")
	name, _, _ := strings.Cut(rest, " ")
	at := next
	if at >= len(t.lines) || t.lines[at].id() != id {
		at = t.ids.find(t.lines, id, nil)
	}
	if at < 0 || t.lines[at].name() != name || len(text) < len(time.DateTime) {
		return next
	}
	when, err := time.ParseInLocation(time.DateTime, text[len(text)-len(time.DateTime):], time.Local)
	if err == nil && when.Unix() > 0 {
		t.lines[at].added = when.Unix()
	}
	return at + 1
}

// timestamp appends l's line for the timestamps file to b. It appends nothing for a
// comment, a removed agent or an unknown enrolment time.
func timestamp(b []byte, l *line) []byte {
	if l.kind != live || l.added == 0 {
		return b
	}
	b = append(b, l.id()...)
	b = append(append(b, ' '), l.name()...)
	b = append(append(b, ' '), l.address()...)
	b = time.Unix(l.added, 0).AppendFormat(append(b, ' '), time.DateTime)
	return append(b, '\n')
}

// appendTimestamps appends the enrolment times of new lines to the timestamps file. It
// returns a function that removes them again.
func (o *Options) appendTimestamps(root confine.Dir, lines []line) (undo func(), err error) {
	defer func() {
		if err != nil {
			err = fmt.Errorf("write enrolment times: %w", err)
		}
	}()
	_, statErr := root.Stat(layout.AgentTimestamps)
	f, err := root.OpenFile(layout.AgentTimestamps, os.O_RDWR|os.O_CREATE|os.O_APPEND, newMode)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	if errors.Is(statErr, fs.ErrNotExist) && o.UID > 0 {
		if err := f.Chown(o.UID, max(o.GID, -1)); err != nil {
			return nil, err
		}
	}
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	var data []byte
	if size := info.Size(); size > 0 {
		var last [1]byte
		if _, err := f.ReadAt(last[:], size-1); err == nil && last[0] != '\n' {
			data = append(data, '\n')
		}
	}
	for i := range lines {
		data = timestamp(data, &lines[i])
	}
	n, err := f.Write(data)
	undo = func() { _ = cutFile(root, layout.AgentTimestamps, info.Size(), info.Size()+int64(n)) }
	if err != nil {
		undo()
	}
	return undo, err
}

// cutFile truncates a file to the size "to". It does nothing if the file's current size
// isn't "from".
func cutFile(root confine.Dir, name string, to, from int64) error {
	f, err := root.OpenFile(name, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	defer f.Close()
	if info, err := f.Stat(); err != nil || info.Size() != from {
		return err
	}
	return f.Truncate(to)
}

// rewriteTimestamps replaces the content of the timestamps file with the times of all
// entries. If the directory is writable only by root, it overwrites the file in place.
func (o *Options) rewriteTimestamps(root confine.Dir, t *table) error {
	_, err := o.replace(root, layout.AgentTimestamps, &lineReader{lines: t.lines, format: timestamp}, false)
	if errors.Is(err, fs.ErrPermission) {
		err = overwrite(root, layout.AgentTimestamps, &lineReader{lines: t.lines, format: timestamp})
	}
	if err != nil {
		return fmt.Errorf("write enrolment times: %w", err)
	}
	return nil
}

// overwrite replaces the content of an existing file in place.
func overwrite(root confine.Dir, name string, r io.Reader) error {
	f, err := root.OpenFile(name, os.O_WRONLY|os.O_TRUNC, 0)
	if err != nil {
		return err
	}
	_, err = io.Copy(f, r)
	return errors.Join(err, f.Close())
}
