package localfile

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/cjson"
	"testudo/internal/platform/lifecycle"
)

const (
	journalProgram = "journalctl"
	maxEntryBytes  = 8 << 20
	journalRetry   = 5 * time.Second
)

// cursor is the content of layout.JournaldCursor.
type cursor struct {
	Version int    `json:"version"`
	Cursor  string `json:"cursor"` // cursor of the last entry read; "" before the first
	Since   int64  `json:"since"`  // where to start without a cursor, in Unix microseconds
	// Boot and Uptime give the same moment as Since, but don't depend on the wall clock.
	Boot   string `json:"boot,omitempty"`
	Uptime int64  `json:"uptime,omitempty"` // in microseconds

	spooled string // cursor of the last entry up to Cursor that became an event
}

// journal reads systemd's journal through journalctl.
type journal struct {
	c        *Collector
	sections []*section
	out      *outlet
	at       atomic.Pointer[cursor] // all entries up to this cursor have been submitted
	entry    cjson.Document
	missing  string // the last cursor whose entry was reported as gone
	reported reporter
}

// newJournal returns a reader for the journal. If no section reads the journal, it returns
// nil and, unless keepUnknown is set, removes the saved cursor.
func newJournal(c *Collector, keepUnknown bool) *journal {
	j := &journal{c: c, sections: slices.DeleteFunc(slices.Clone(c.sections), func(s *section) bool { return s.Format != config.FormatJournal })}
	spooled := c.spooledPositions()[journalSource]
	if len(j.sections) == 0 {
		if !keepUnknown {
			_ = c.o.Home.Remove(layout.JournaldCursor) // ignore the error: usually the file doesn't exist
			j.forget(spooled)
		}
		return nil
	}
	at := new(cursor)
	switch {
	case spooled != "":
		at = &cursor{Version: formatVersion, Cursor: spooled, spooled: spooled}
		j.save(at)
	case !load(c, cursorFile, at):
		at = cursorAt(c.started)
		if !c.files.hasRun && slices.ContainsFunc(j.sections, func(s *section) bool { return s.ReadsPast }) {
			at = &cursor{Version: formatVersion}
		}
		save(c, cursorFile, *at)
	case at.boot() == "" && at.Since > c.started.UnixMicro(): // Testudo 0.3 saved it, before the clock was set back
		at = cursorAt(c.started)
		save(c, cursorFile, *at)
	}
	j.at.Store(at)
	j.out = c.outlet(config.FormatJournal)
	return j
}

// save writes a cursor, and reports whether it could. It replaces the cursor in the spool,
// unless that may be a later one.
func (j *journal) save(at *cursor) bool {
	ok := save(j.c, cursorFile, *at)
	if ok {
		j.forget(at.spooled)
	}
	return ok
}

func (j *journal) forget(cursor string) {
	if j.c.o.Spool != nil {
		j.c.o.Spool.ForgetPosition(journalSource, cursor)
	}
}

func (j *journal) run(ctx context.Context, s *sender) {
	var saver sync.WaitGroup
	reading, stop := context.WithCancel(context.WithoutCancel(ctx))
	defer saver.Wait()
	defer stop()
	saved := j.at.Load()
	saver.Go(func() {
		for goesOn := true; goesOn; {
			goesOn = lifecycle.Sleep(reading, saveTime)
			if at := j.at.Load(); at != saved && j.save(at) {
				saved = at
			}
		}
	})
	for {
		obstacles := journalObstacles()
		if len(obstacles) == 0 {
			obstacles = []obstacle{{detail: fmt.Sprintf("Can't read the journal with journalctl: %q.", j.follow(ctx, s)),
				remedy: "Run journalctl as the node's account to see why. On a machine without a journal, name its log files in <localfile>."}}
		}
		if ctx.Err() != nil || s.err != nil {
			return
		}
		j.reported.update(j.c, journalUnreadable, obstacles)
		lifecycle.Sleep(ctx, journalRetry)
	}
}

// follow sends entries until journalctl ends, and returns the reason.
func (j *journal) follow(ctx context.Context, s *sender) error {
	boot, err := latestBoot(ctx, s)
	if err != nil {
		return err
	}
	if from := j.at.Load(); from.Cursor != "" && from.boot() == runningBoot() {
		boot = from.boot() // even if its entries were deleted, no other boot is later
	}
	var rest selection // every entry that appears in an empty journal is new
	if boot != "" {
		if err := j.catchUp(ctx, s, boot); err != nil {
			return err
		}
		rest = j.at.Load().within(boot)
	}
	if boot != runningBoot() { // the journal has yet to get this boot's entries
		rest.boot = ""
	}
	j.reported.update(j.c, journalUnreadable, nil)
	if err := j.read(ctx, s, rest, "--follow"); err != nil {
		return err
	}
	return errors.New("it has ended")
}

// catchUp sends the entries that the journal has now. It doesn't use --follow, with which some
// releases of journalctl show only the running boot.
func (j *journal) catchUp(ctx context.Context, s *sender, latest string) error {
	if from := j.at.Load(); from.boot() != latest {
		if err := j.read(ctx, s, from.before(latest)); err != nil {
			return err
		}
	}
	return j.read(ctx, s, j.at.Load().within(latest))
}

// read runs journalctl, and sends the selected entries.
func (j *journal) read(ctx context.Context, s *sender, from selection, args ...string) error {
	args = slices.Concat(args, []string{"--all", "--no-tail"}, from.args())
	isMissing := from.after != "" // until journalctl shows that entry
	err := runJournalctl(ctx, s, args, func(line string) {
		entry, ok := j.entry.Parse(line)
		at := entry.Get("__CURSOR").Text()
		switch {
		case !ok || at == "":
			j.c.note(j.out, badEntry)
		case at == from.after:
			isMissing = false
		case from.excludes(at):
		default:
			s.source = journalSource
			s.position = append(s.position[:0], at...)
			sent := j.out.events.Load()
			j.send(s, entry)
			if s.err == nil {
				next := &cursor{Version: formatVersion, Cursor: strings.Clone(at), spooled: j.at.Load().spooled}
				if j.out.events.Load() > sent {
					next.spooled = next.Cursor
				}
				j.at.Store(next)
			}
		}
	})
	hasRead := err == nil || j.at.Load().Cursor != from.after
	if isMissing && hasRead && j.missing != from.after {
		j.missing = from.after
		j.c.note(j.out, notFound)
	}
	return err
}

// runJournalctl calls use with the JSON text of each entry that journalctl prints.
func runJournalctl(ctx context.Context, s *sender, args []string, use func(line string)) error {
	complaint, err := runProgram(ctx, s, "/", maxEntryBytes, func(line string) {
		if strings.HasPrefix(line, "{") { // ignore journalctl's own messages, such as "-- No entries --"
			use(line)
		}
	}, journalProgram, append([]string{"--output=json", "--no-pager"}, args...)...)
	if err != nil && complaint != "" || strings.Contains(complaint, "No journal files were") || strings.Contains(complaint, "not seeing messages") {
		return errors.New(complaint)
	}
	return err
}

// send submits a journal entry for the first section whose filters accept it.
func (j *journal) send(s *sender, entry cjson.Value) {
	at := slices.IndexFunc(j.sections, func(s *section) bool { return s.acceptsEntry(entry) })
	if at < 0 {
		return
	}
	if line, ok := JournalLine(entry, j.c.host); ok {
		s.send(j.sections[at], j.out, s.withoutNUL(j.out, line))
	}
}

// JournalLine formats an entry of "journalctl -o json" as a syslog line. It returns false if the
// entry has no message. host stands in for a missing host name.
func JournalLine(entry cjson.Value, host string) (line string, ok bool) {
	message, ok := fieldOf(entry, "MESSAGE")
	if !ok {
		return "", false
	}
	first := func(standard string, names ...string) string {
		for _, name := range names {
			if text, ok := fieldOf(entry, name); ok {
				return text
			}
		}
		return standard
	}
	program := first("unknown", "SYSLOG_IDENTIFIER")
	if pid := first("", "SYSLOG_PID", "_PID"); pid != "" {
		program += "[" + pid + "]"
	}
	micros, _ := strconv.ParseInt(first("", "__REALTIME_TIMESTAMP"), 10, 64)
	stamp := time.UnixMicro(micros).UTC().Format("Jan 02 15:04:05") // UTC, as in Wazuh
	return stamp + " " + first(host, "_HOSTNAME") + " " + program + ": " + message, true
}

func (s *section) acceptsEntry(entry cjson.Value) bool {
	for i, filter := range s.Filters {
		if text, ok := fieldOf(entry, filter.Field); ok && !mayMatch(s.filters[i], text) || !ok && !filter.IgnoreIfMissing {
			return false
		}
	}
	return true
}

// fieldOf returns the value of a journal entry's field, and whether the field exists.
// journalctl prints a value that isn't plain text as an array of bytes, and a repeated
// field as an array of values.
func fieldOf(entry cjson.Value, name string) (string, bool) {
	value := entry.Get(name)
	for first := range value.All() {
		if !first.IsNumber() {
			value = first
		}
		break
	}
	var raw []byte
	for b := range value.All() {
		raw = append(raw, byte(b.Int()))
	}
	return value.Text() + string(raw), value.Exists()
}
