package localfile

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/pattern/match"
	"testudo/internal/installation/config"
)

// section is a <localfile> section with its patterns compiled.
type section struct {
	*config.LocalFile
	home             string
	ignore, restrict []*match.Pattern
	filters          []*match.Pattern // compiled patterns of LocalFile.Filters
	multiline        *match.Pattern
	template         []field         // parsed <out_format>; nil if there is none
	due              time.Time       // when the command runs next
	skipped          map[string]bool // listing.skipped of the last scan
}

func newSection(f *config.LocalFile, home string) (*section, error) {
	s := &section{LocalFile: f, home: home}
	var failure error
	compile := func(option, language, text string) *match.Pattern {
		l, _ := match.ParseLanguage(language)
		p, err := match.Compile(l, text)
		if err != nil {
			failure = fmt.Errorf("<%s> %.64q for %.64q: %w", option, text, f.Title(), err)
		}
		return p
	}
	for _, p := range f.Ignore {
		s.ignore = append(s.ignore, compile("ignore", p.Type, p.Text))
	}
	for _, p := range f.Restrict {
		s.restrict = append(s.restrict, compile("restrict", p.Type, p.Text))
	}
	for _, filter := range f.Filters {
		s.filters = append(s.filters, compile("filter", "pcre2", filter.Pattern))
	}
	if f.Format == config.FormatRegex {
		s.multiline = compile("multiline_regex", "pcre2", f.Multiline.Pattern)
	}
	s.template, _ = parseTemplate(f.OutFormat)
	return s, failure
}

// accepts reports whether an event matches no <ignore> and every <restrict>.
func (s *section) accepts(text string) bool {
	return !slices.ContainsFunc(s.ignore, func(p *match.Pattern) bool { return p.Match(text) }) &&
		!slices.ContainsFunc(s.restrict, func(p *match.Pattern) bool { return !mayMatch(p, text) })
}

// mayMatch is like p.Match, but also returns true if the search gave up at its limit.
// Otherwise an attacker could get an event filtered out by padding it.
func mayMatch(p *match.Pattern, text string) bool {
	end, ok := p.End(text, nil)
	return ok || end == match.GaveUp
}

// outlet is one location of events: a file's path, a command, or the journal.
type outlet struct {
	location string
	title    string // replaces location in the log, if set
	prefix   string // "1:LOCATION:", the start of each message

	events, bytes, drops atomic.Int64
	earlier              counts // the totals when the current interval began; guarded by Collector.mu
}

func newOutlet(location string) *outlet {
	escaped := event.EscapeLocation(location)
	if strings.HasPrefix(escaped, "[") { // the analysis would parse a leading "[" as the start of an agent id
		escaped = " " + escaped
	}
	return &outlet{location: location, prefix: "1:" + escaped + ":"}
}

// outlet returns the outlet for a location, and lists it in the statistics.
func (c *Collector) outlet(location string) *outlet {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.outlets[location] == nil {
		c.outlets[location] = newOutlet(location)
	}
	return c.outlets[location]
}

// maxMessage is the size of the longest message that wazuh-analysisd accepts.
const maxMessage = 65535

// sender passes the events of one goroutine to the analysis.
type sender struct {
	c       *Collector
	ctx     context.Context // ends stopTime after Run's context
	err     error           // set once the analysis stops accepting events; nothing is sent afterwards
	message []byte

	// source and position say where reading must go on after the next event. source is "" if
	// the event has no position.
	source   string
	position []byte
}

// send submits an event unless it is blank or the section filters it out.
func (s *sender) send(from *section, o *outlet, text string) {
	if s.err != nil || strings.TrimSpace(text) == "" || !from.accepts(text) {
		return
	}
	if from.Format == config.FormatJSON && len(text) <= maxMessage {
		var ok bool
		if text, ok = formatJSON(text, from.Labels); !ok {
			s.c.note(o, notJSON)
		}
	}
	s.message = append(s.message[:0], o.prefix...)
	if from.template == nil {
		s.message = append(s.message, text...)
	}
	for _, appendField := range from.template {
		s.message = appendField(s.message, fieldValues{text, o.location, s.c.host})
	}
	if len(s.message) > maxMessage {
		s.message = s.message[:maxMessage]
		s.c.note(o, tooLong)
	}
	switch err := s.submit(); {
	case err == nil:
		o.events.Add(1)
		o.bytes.Add(int64(len(text) + 1))
		s.c.o.Metrics.Inc(eventsTotal)
	case errors.Is(err, syscall.EMSGSIZE): // too long for wazuh-analysisd's socket, which has a small buffer
		s.c.note(o, tooLong)
	default:
		s.err = err
	}
}

func (s *sender) submit() error {
	if s.c.o.Spool == nil {
		return s.c.o.Submit(s.ctx, s.message)
	}
	return s.c.o.Spool.AddAt(s.ctx, s.message, s.source, s.position)
}

// announce submits a status event such as "File size reduced", in wazuh-logcollector's
// wording so that existing rules match it.
func (s *sender) announce(what, path string) {
	s.source = ""
	s.send(&section{LocalFile: &config.LocalFile{}}, newOutlet("logcollector"), "ossec: "+what+": '"+path+"'.")
}

// withoutNUL replaces NUL bytes, at which the analysis would stop reading.
func (s *sender) withoutNUL(o *outlet, text string) string {
	if strings.IndexByte(text, 0) < 0 {
		return text
	}
	s.c.note(o, hasNUL)
	return ReplaceNUL(text)
}

// ReplaceNUL drops the NUL bytes at the end of text, and replaces the others with spaces.
func ReplaceNUL(text string) string {
	return strings.ReplaceAll(strings.TrimRight(text, "\x00"), "\x00", " ")
}
