// Package localfile collects logs on the node's own machine from files, the systemd journal
// and commands. It replaces wazuh-logcollector (docs/get-logs-in.md#read-this-machines-logs).
//
// One goroutine follows all files (follow.go), one the journal, and one runs each command.
// Positions are saved once a second. In between, each event takes its position into the
// analysis' spool, so a crash neither loses nor repeats a line.
package localfile

import (
	"cmp"
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"testudo/internal/installation/config"
	"testudo/internal/installation/eventloss"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/filewatch"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
)

var (
	// Metrics declares the metrics of this package.
	Metrics = new(status.MetricSet)

	eventsTotal = Metrics.Counter("localfile_events_total", "Events from the logs of this machine.")
	flawsTotal  = Metrics.Counter("localfile_flaws_total", "Input from the logs of this machine that was cut, changed or missed, by reason.", status.By("reason"))
)

// sectionUnusable means that a log of this machine isn't read, because its section has a mistake.
var sectionUnusable = status.Declaration{
	Name:     "localfile-unusable",
	Severity: status.Warning,
	Title:    "The settings of a local log have a mistake",
	Shared:   true,
}

// Options holds the arguments of New.
type Options struct {
	Home  confine.Dir
	Files *config.LocalFiles
	// Submit passes a message to the analysis. It blocks while the analysis is behind.
	Submit func(ctx context.Context, message []byte) error
	// Spool takes the place of Submit. If it is nil, a crash can repeat the last second's lines.
	Spool    Spool
	MaxOpen  int // files to keep open, at least 1; the others are opened when they change
	Log      *slog.Logger
	Previous *Collector        // the stopped Collector that this one replaces; may be nil
	Losses   *eventloss.Record // learns of skipped lines; may be nil
	Health   *status.Board     // may be nil
	Metrics  *status.Registry  // may be nil

	Notifier *filewatch.Notifier // avoids polling unchanged files; may be nil
}

// Spool stores events together with the positions in their logs; see spool.Spool.
type Spool interface {
	AddAt(ctx context.Context, message []byte, source string, position []byte) error
	Positions() map[string]string
	ForgetPosition(source, position string)
	Sync() error
}

// Collector reads the logs that the <localfile> sections name.
type Collector struct {
	o        Options
	sections []*section
	files    *follower
	journal  *journal // nil if no section reads the journal
	warnings logging.Refusals
	host     string
	started  time.Time

	mu       sync.Mutex
	outlets  map[string]*outlet // by location
	interval time.Time          // when the current interval of the statistics began
}

// New returns a Collector. It loads the saved read positions; a log without one starts at
// its current end, which is saved at once. So Run reads everything that is written after
// New has returned.
//
// Call New before the analysis starts. Problems are reported as conditions on o.Health.
func New(o Options) *Collector {
	now := time.Now()
	c := &Collector{o: o, started: now, interval: now, outlets: map[string]*outlet{}}
	c.o.Previous = nil // don't keep it in memory
	c.host, _ = os.Hostname()
	unusable := make([]string, 0, len(o.Files.Unusable))
	for _, p := range o.Files.Unusable {
		unusable = append(unusable, p.String())
	}
	for i := range o.Files.List {
		s, err := newSection(&o.Files.List[i], o.Home.Name())
		if err != nil {
			unusable = append(unusable, err.Error())
			o.Log.Warn("A <localfile> is ignored; correct ossec.conf and run 'testudo reload'.", "error", err)
			continue
		}
		c.sections = append(c.sections, s)
		if s.IsCommand() {
			c.outlet(s.Location).title, s.due = s.Title(), o.Previous.dueTime(s)
		}
	}
	if len(unusable) > 0 {
		o.Health.Raise(sectionUnusable, "A log of this machine isn't read: "+unusable[0],
			"Correct ossec.conf and run 'testudo reload'.")
	}
	c.files = newFollower(c, len(unusable) > 0)
	c.journal = newJournal(c, len(unusable) > 0)
	return c
}

// dueTime returns when c would have run the command of a section next, or the zero time.
func (c *Collector) dueTime(of *section) time.Time {
	for i := 0; c != nil && i < len(c.sections); i++ {
		if s := c.sections[i]; s.Command == of.Command && s.Location == of.Location && s.Frequency == of.Frequency {
			return s.due
		}
	}
	return time.Time{}
}

// stopTime is how long a stopping collector waits for the analysis to take the lines that
// it has read, so that their positions can be saved.
const stopTime = 3 * time.Second

// Run reads the logs until ctx ends. It returns an error only if the analysis stops first.
func (c *Collector) Run(ctx context.Context) error {
	group, running := errgroup.WithContext(ctx)
	sending, stopSending := context.WithCancel(context.WithoutCancel(ctx))
	defer stopSending()
	context.AfterFunc(running, func() { time.AfterFunc(stopTime, stopSending) })
	start := func(run func(context.Context, *sender)) {
		group.Go(func() error {
			s := &sender{c: c, ctx: sending}
			run(running, s)
			if ctx.Err() != nil {
				return nil //nolint:nilerr // a stop isn't a failure
			}
			return s.err
		})
	}
	start(c.files.run)
	if c.journal != nil {
		start(c.journal.run)
	}
	for _, s := range c.sections {
		if _, absence := s.look(); absence != "" {
			c.o.Log.Warn(absence, "setting", s.Setting)
		} else {
			c.o.Log.Info("Reading a log of this machine.", "location", s.Title(), "format", s.Format)
		}
		if s.IsCommand() {
			start(s.repeat)
		}
	}
	return group.Wait()
}

// flaw is a reason why a log line was dropped or altered on its way to the analysis.
type flaw struct {
	reason string // label value in the metric
	isLoss bool
	text   string
}

var (
	tooLong    = flaw{"too_long", true, "An event is longer than 64 KiB; the rest of it isn't analysed."}
	splitGroup = flaw{"split", false, "The lines of one event are longer than 64 KiB together, and are analysed as several events."}
	hasNUL     = flaw{"nul", false, "A log has NUL bytes. They are skipped around a line, and become spaces inside one."}
	notJSON    = flaw{"not_json", false, "A line isn't a JSON object, and is analysed as plain text. Check <log_format>."}
	unfinished = flaw{"unfinished", false, "A file's last line has no line end. It is analysed as it is, and again if it grows."}
	isBinary   = flaw{"binary", true, "A file isn't text, and is skipped because of <ignore_binaries>."}
	overSize   = flaw{"max_size", true, "A file's unread part is larger than max-size; the oldest lines are skipped."}
	notFound   = flaw{"gone", true, "A log was truncated or removed, and no copy was found. Lines written just before that may be missing."}
	badEntry   = flaw{"bad_entry", true, "An entry of the journal is skipped, because it is damaged or larger than 8 MiB."}
	badCommand = flaw{"command", false, "The command of a <localfile> failed."}
)

// note counts and logs a flaw.
func (c *Collector) note(o *outlet, f flaw, attrs ...slog.Attr) {
	c.o.Metrics.Inc(flawsTotal, f.reason)
	if f.isLoss {
		o.drops.Add(1)
	}
	c.warnings.Log(c.o.Log, slog.LevelWarn, f.text+" Source: '"+logging.Quote(cmp.Or(o.title, o.location))+"'.", attrs...)
}

// inHome makes a path from ossec.conf absolute, resolving it against home.
func inHome(home, path string) string {
	if filepath.IsAbs(path) {
		return path
	}
	home, _ = filepath.Abs(home)
	return filepath.Join(home, path)
}
