package config

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"testudo/internal/installation/ossecxml"
)

// LocalFiles holds the <localfile> sections (docs/get-logs-in.md#read-this-machines-logs).
// They are read only if the node runs LocalLogService. An invalid option in them causes
// only a warning.
type LocalFiles struct {
	List     []LocalFile
	Unusable []Problem // the errors in the sections that were skipped
}

// Values of <log_format> that have their own reader. In all other formats, each line is one
// event.
const (
	FormatJSON        = "json"
	FormatAudit       = "audit"
	FormatLines       = "multi-line"
	FormatRegex       = "multi-line-regex"
	FormatCommand     = "command"
	FormatFullCommand = "full_command"
	FormatJournal     = "journald"
)

// LocalFile is one <localfile> section.
type LocalFile struct {
	Setting  string // the section's name in Problem.Path, such as "localfile.2"
	Format   string // <log_format>; for FormatLines, without the line count
	Location string // a path, possibly with wildcards and date patterns; for a command, the location that its events show

	Command   string
	Frequency time.Duration

	Exclude        []string
	Age            time.Duration // 0 for no limit
	IgnoreBinaries bool
	ReadsPast      bool  // <only-future-events> is "no", so earlier events are read too
	MaxSize        int64 // maximum bytes of a file's backlog to read at start-up; 0 for all

	Lines     int // number of lines per event, for FormatLines
	Multiline Multiline
	Filters   []JournalFilter

	Ignore, Restrict []LogPattern
	Labels           []Label
	OutFormat        string
}

// Multiline is the option <multiline_regex>.
type Multiline struct {
	Pattern string
	Match   string // "start", "end" or "all"
	Replace string // "no-replace", "none", "wspace" or "tab"
	Timeout time.Duration
}

// JournalFilter is a condition on a field of the journal's entries.
type JournalFilter struct {
	Field           string `json:"field"`
	Pattern         string `json:"expression"`
	IgnoreIfMissing bool   `json:"ignore_if_missing"`
}

// LogPattern is the value of <ignore> or <restrict>.
type LogPattern struct {
	Text string `json:"value"`
	Type string `json:"type"` // "pcre2", "osregex" or "osmatch"
}

// Title names the section in the log. It omits a command's arguments, which may hold a password.
func (f *LocalFile) Title() string {
	if f.IsCommand() && f.Location == f.Command {
		return withoutArguments(f.Command)
	}
	return f.Location
}

// withoutArguments returns a command's first word, up to any "=".
func withoutArguments(command string) string {
	command = strings.TrimSpace(command)
	if end := strings.IndexAny(command, " \t\n="); end >= 0 {
		return command[:end] + " ..."
	}
	return command
}

// IsCommand reports whether the section reads the output of a command.
func (f *LocalFile) IsCommand() bool {
	return f.Format == FormatCommand || f.Format == FormatFullCommand
}

// IsFile reports whether the section reads files.
func (f *LocalFile) IsFile() bool { return !f.IsCommand() && f.Format != FormatJournal }

var (
	logFormats = strings.Fields("syslog apache generic iis snort-fast squid json audit multi-line multi-line-regex command full_command journald")

	// LocalFileOptions are the names of the options in <localfile>, on a node and on an agent.
	LocalFileOptions = strings.Fields(`age alias command exclude filter frequency ignore ignore_binaries label location log_format
		multiline_regex only-future-events out_format query reconnect_time restrict target`)
)

// takes reports whether an option has an effect with the section's format.
func (f *LocalFile) takes(option string) bool {
	switch option {
	case "alias", "command", "frequency":
		return f.IsCommand()
	case "age", "exclude", "ignore_binaries":
		return f.IsFile()
	case "location", "only-future-events":
		return !f.IsCommand()
	case "filter":
		return f.Format == FormatJournal
	case "label":
		return f.Format == FormatJSON
	case "multiline_regex":
		return f.Format == FormatRegex
	}
	return option != "query" && option != "reconnect_time"
}

// localFileReader reads one <localfile> section.
type localFileReader struct {
	destinationReader
	file LocalFile
}

func (d *daemonReader) localFile(section *ossecxml.Element) {
	all := &d.config.LocalFiles
	r := localFileReader{
		destinationReader{daemonReader: d, section: section, consequence: "the section is ignored", unusable: &all.Unusable},
		LocalFile{Setting: numbered(section.Name, len(all.List)), Frequency: 6 * time.Minute},
	}
	r.format()
	if r.failed {
		return
	}
	f := &r.file
	for _, option := range section.Children {
		switch {
		case !slices.Contains(LocalFileOptions, option.Name):
			r.warn(option, "there is no such option%s; it is ignored",
				strings.TrimSuffix(didYouMean(option.Name, LocalFileOptions), "?"))
		case !f.takes(option.Name):
			r.warn(option, "has no effect with the format %s; remove it", f.Format)
		case !r.listOption(option):
			if last := section.Child(option.Name); last != option {
				r.warn(last, "overrides the value on line %d; give each a <localfile> of its own", option.Line)
			} else {
				r.option(option, strings.TrimSpace(option.Text))
			}
		}
	}
	switch {
	case f.Format == FormatJournal:
		f.Location = FormatJournal
	case f.IsCommand() && f.Command == "":
		r.reject("command", "<command> is missing")
	case f.IsCommand():
		f.Location = cmp.Or(f.Location, f.Command)
	case f.Location == "":
		r.reject("location", "<location> is missing")
	case f.Format == FormatRegex && f.Multiline.Pattern == "":
		r.reject("multiline_regex", "<multiline_regex> is missing")
	case slices.ContainsFunc(all.List, func(other LocalFile) bool { return other.IsFile() && other.Location == f.Location }):
		r.warnf(section.Line, "localfile.location", "an earlier <localfile> reads %.64q already; remove one of the two", f.Location)
		return
	}
	if r.accept(len(all.List)) {
		all.List = append(all.List, *f)
	}
}

func (r *localFileReader) warn(option *ossecxml.Element, format string, args ...any) {
	r.warnf(option.Line, "localfile."+printable(option.Name), format, args...)
}

func (r *localFileReader) format() {
	const name = "log_format"
	format, count, _ := strings.Cut(childText(r.section, name), ":")
	format = strings.TrimSpace(format)
	r.file.Format = format
	switch format {
	case "":
		r.reject(name, "<log_format> is missing")
	case FormatLines:
		if r.file.Lines, _ = strconv.Atoi(strings.TrimSpace(count)); r.file.Lines < 1 {
			r.reject(name, "needs the number of lines, as in \"multi-line: 3\"")
		}
	case "eventchannel", "eventlog", "macos":
		r.reject(name, "%s is for agents on Windows or macOS; move the section to the agent.conf of their group", format)
	case "djb-multilog", "mssql_log", "mysql_log", "nmapg", "ossecalert", "postgresql_log", "snort-full", "syslog-pipe":
		r.reject(name, "a node can't read %s; let an agent on this machine read it%s, or use syslog or multi-line-regex with a regular file", format, besideAgent)
	default:
		r.choice(name, logFormats...)
	}
}

// listOption reads an option that may be repeated. It returns false if the option isn't of
// that kind.
func (r *localFileReader) listOption(option *ossecxml.Element) bool {
	f := &r.file
	switch option.Name {
	case "exclude":
		f.Exclude = append(f.Exclude, strings.TrimSpace(option.Text))
	case "ignore", "restrict":
		list := map[string]*[]LogPattern{"ignore": &f.Ignore, "restrict": &f.Restrict}[option.Name]
		if option.Text == "" {
			r.warn(option, "is empty; remove it")
		} else {
			*list = append(*list, LogPattern{option.Text, r.attribute(option, "type", "pcre2", "osregex", "osmatch")})
		}
	case "label":
		if key, _ := option.Attr("key"); key == "" || key[0] == '_' {
			r.warn(option, "needs a key that doesn't begin with \"_\"; the label is ignored")
		} else {
			f.Labels = append(slices.DeleteFunc(f.Labels, func(l Label) bool { return l.Key == key }), Label{Key: key, Value: option.Text})
		}
	case "filter":
		field, _ := option.Attr("field")
		if field == "" || option.Text == "" {
			r.rejectAt(option.Line, option.Name, "needs the attribute field and a pattern")
		}
		f.Filters = append(f.Filters, JournalFilter{field, option.Text, r.attribute(option, "ignore_if_missing", "no", "yes") == "yes"})
	case "out_format":
		if target, _ := option.Attr("target"); target != "" && target != "agent" {
			r.warn(option, "has no effect, because a node has only the target agent; remove it")
		} else if target != "" || f.OutFormat == "" {
			f.OutFormat = option.Text
		}
	default:
		return false
	}
	return true
}

// option reads an option with a single value.
func (r *localFileReader) option(option *ossecxml.Element, text string) {
	f := &r.file
	switch option.Name {
	case "location", "alias":
		f.Location = r.text(option.Name)
	case "command":
		f.Command = text
	case "frequency":
		seconds := cmp.Or(map[string]string{"hourly": "3600", "daily": "86400"}[text], text)
		f.Frequency = cmp.Or(time.Duration(r.amount(option, seconds, timeUnits))*time.Second, f.Frequency)
	case "age":
		f.Age = time.Duration(r.amount(option, text, timeUnits)) * time.Second
	case "ignore_binaries":
		f.IgnoreBinaries = r.oneOf(option, text, "no", "yes") == "yes"
	case "only-future-events":
		f.ReadsPast = r.oneOf(option, text, "yes", "no") == "no"
		if size, ok := option.Attr("max-size"); ok && f.IsFile() {
			f.MaxSize = r.amount(option, strings.TrimSuffix(strings.ToLower(size), "b"), sizeUnits)
		} else if ok {
			r.warn(option, "max-size has no effect on the journal; remove it")
		}
	case "multiline_regex":
		f.Multiline = Multiline{
			Pattern: option.Text, Match: r.attribute(option, "match", "start", "end", "all"),
			Replace: r.attribute(option, "replace", "no-replace", "none", "wspace", "tab"), Timeout: 5 * time.Second,
		}
		if timeout, ok := option.Attr("timeout"); ok {
			f.Multiline.Timeout = cmp.Or(time.Duration(r.amount(option, timeout, timeUnits))*time.Second, f.Multiline.Timeout)
		}
	case "target":
		const noSockets = "a node sends lines only to its analysis, the target agent; remove the other targets, or let an agent on this machine read this log" + besideAgent
		if targets := strings.Fields(strings.ReplaceAll(text, ",", " ")); !slices.Contains(targets, "agent") {
			r.reject(option.Name, noSockets)
		} else if len(targets) > 1 {
			r.warn(option, noSockets)
		}
	}
}

// attribute is like oneOf, for an attribute of the option. The attribute may be missing.
func (r *localFileReader) attribute(option *ossecxml.Element, name string, values ...string) string {
	text, _ := option.Attr(name)
	return r.oneOf(option, cmp.Or(text, values[0]), values...)
}

// oneOf returns text in lower case if that is one of values. Otherwise it warns and returns
// values[0].
func (r *localFileReader) oneOf(option *ossecxml.Element, text string, values ...string) string {
	if slices.Contains(values, strings.ToLower(text)) {
		return strings.ToLower(text)
	}
	r.warn(option, "%.32q is not one of %s; %s is used", text, strings.Join(values, ", "), values[0])
	return values[0]
}

// units holds the unit suffixes that a number may have, such as "m" or "h", with their
// multipliers.
type units struct {
	factors  map[string]int64
	examples string
}

var (
	timeUnits = units{map[string]int64{"": 1, "s": 1, "m": 60, "h": 3600, "d": day, "w": 7 * day}, "a time such as 90, 30m or 2d"}
	sizeUnits = units{map[string]int64{"": 1, "k": 1 << 10, "m": 1 << 20, "g": 1 << 30}, "a size such as 500KB or 10MB"}
)

// amount parses a positive number with a unit suffix, and returns the number multiplied by
// the unit's factor. For invalid text it adds a warning and returns 0.
func (r *localFileReader) amount(option *ossecxml.Element, text string, u units) int64 {
	suffix := strings.TrimLeft(text, "0123456789")
	n, err := strconv.ParseInt(strings.TrimSuffix(text, suffix), 10, 32)
	if n *= u.factors[strings.TrimSpace(suffix)]; err != nil || n < 1 || n > 2*math.MaxInt32 {
		r.warn(option, "%.32q is not %s; the default is used", text, u.examples)
		return 0
	}
	return n
}
