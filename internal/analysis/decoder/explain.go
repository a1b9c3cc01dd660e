package decoder

import (
	"testudo/internal/analysis/event"
	"testudo/internal/analysis/match"
)

// Outcome is the result of a Step.
type Outcome uint8

// The outcomes. The last two are for top-level decoders that would fit.
const (
	Matched    Outcome = iota
	Failed             // the pattern doesn't fit, or the plugin found no field
	TooLate            // not tried: an earlier decoder took the event
	HasProgram         // not tried: the event has a program name and the decoder has none
)

// Step is one element of a decoder, applied to an event.
type Step struct {
	Name, Parent string // as in the file; Parent is "" for a top-level decoder
	File         string
	Line         int

	Element string // "program_name", "prematch", "regex" or "plugin_decoder"
	Pattern string // for a plugin its name
	Input   string // the text that the element got
	Outcome Outcome
	Near    bool // the prematch failed although program_name fits
}

// recorder collects the steps of one event.
type recorder struct {
	top   *node  // the top-level decoder that took the event
	below []Step // its reader, or its children
}

// Explain calls decode, which must give e to Decode once, and returns the steps
// that the decoders took.
func (w *Worker) Explain(e *event.Event, decode func()) []Step {
	r := new(recorder)
	w.recorder = r
	decode()
	w.recorder = nil

	// Decode passes over most top-level decoders by an index, so their patterns
	// are applied here to name the element that fails.
	tops, others := w.decoders.unnamed, []*node(nil)
	if e.HasProgram {
		tops, others = w.decoders.named, w.decoders.unnamed
	}
	var steps []Step
	taken := false
	for _, top := range tops {
		switch s := top.entry(e); {
		case top == r.top:
			steps, taken = append(append(steps, s), r.below...), true
		case !taken:
			steps = append(steps, s)
		case s.Outcome == Matched:
			s.Outcome = TooLate
			steps = append(steps, s)
		}
	}
	for _, top := range others {
		if s := top.entry(e); s.Outcome == Matched || top.prematch.Match(e.Full) && !taken {
			s.Outcome = HasProgram
			steps = append(steps, s)
		}
	}
	return steps
}

// entry returns the step that decides whether a top-level decoder fits.
func (n *node) entry(e *event.Event) Step {
	apply := func(element string, p *match.Pattern, input string) Step {
		return n.step(element, p.String(), input, p.Match(input))
	}
	if n.program != nil {
		if s := apply("program_name", n.program, e.Program); s.Outcome == Failed || n.prematch == nil {
			return s
		}
	}
	s := apply("prematch", n.prematch.Pattern, e.Log)
	s.Near = s.Outcome == Failed && n.program != nil && !n.program.Match("") // some fit every program
	return s
}

func (n *node) step(element, pattern, input string, matched bool) Step {
	s := Step{Name: n.name, Parent: n.info.Parent, File: n.file, Line: n.line, Element: element, Pattern: pattern, Input: input}
	if !matched {
		s.Outcome = Failed
	}
	return s
}

// recordPrematch records the result of enter.
func (d *decoding) recordPrematch(child *node, matched bool) {
	if child.prematch != nil {
		d.recorder.below = append(d.recorder.below, child.step("prematch", child.prematch.String(), d.input(child.offset), matched))
	}
}

// readRecorded applies the regex or plugin of a decoder and records the result.
func (d *decoding) readRecorded(n *node) {
	r, e := &n.reader, d.event
	input := d.input(r.offset)
	if r.plugin == nil {
		d.recorder.below = append(d.recorder.below, n.step("regex", r.regex.String(), input, d.match(r)))
		return
	}
	static, dynamic := e.Static, len(e.Dynamic)
	r.plugin(d)
	d.recorder.below = append(d.recorder.below, n.step("plugin_decoder", r.called, input, e.Static != static || len(e.Dynamic) != dynamic))
}
