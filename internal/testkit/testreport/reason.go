package main

import (
	"slices"
	"strings"
)

// A reason is short, because a CI service may show only the ten lines above "--- FAIL".
const (
	maxReasonLines = 8
	maxReasonWidth = 600 // bytes of a line
)

// line is a line of a test's output, or a piece of a long one.
type line struct {
	kind string // the OutputType of its event
	text string
}

func (l line) isFrame() bool { return l.kind == "frame" }

func (l line) isError() bool { return strings.HasPrefix(l.kind, "error") }

func (l line) isCrash() bool {
	return strings.HasPrefix(l.text, "panic: ") || strings.HasPrefix(l.text, "fatal error: ")
}

func (l line) isRace() bool { return l.text == "WARNING: DATA RACE\n" }

func (l line) isVerdict() bool { return l.isFrame() && strings.Contains(l.text, "--- FAIL") }

// output is what one test has printed.
type output []line

// String returns the output as go test prints it.
func (o output) String() string {
	var text strings.Builder
	for _, l := range o {
		text.WriteString(l.text)
	}
	return text.String()
}

// reason returns a few lines that say why a test has failed. They begin at its first error, race or
// panic. A test without these, such as a script, has the reason in its last lines.
func (o output) reason() (reason output) {
	own := slices.DeleteFunc(slices.Clone(o), line.isFrame)
	first := slices.IndexFunc(own, func(l line) bool { return l.isError() || l.isRace() || l.isCrash() })
	switch {
	case first < 0:
		own = own[max(len(own)-maxReasonLines, 0):]
	case own[first].isError():
		own = slices.DeleteFunc(own, func(l line) bool { return !l.isError() })
	default:
		own = own[first:]
	}
	for text := range strings.Lines(own.String()) {
		if len(text) > maxReasonWidth {
			text = strings.ToValidUTF8(text[:maxReasonWidth], "") + "…"
		}
		reason = append(reason, line{text: strings.TrimSuffix(text, "\n") + "\n"})
	}
	return reason[:min(len(reason), maxReasonLines)]
}

// withReasonLast repeats the reason above "--- FAIL" if other lines, such as a node's log, follow it.
func (o output) withReasonLast() output {
	verdict := slices.IndexFunc(o, line.isVerdict)
	if verdict < 0 {
		return o
	}
	reason := o.reason()
	if strings.HasSuffix(o[:verdict].String(), reason.String()) {
		return o
	}
	return slices.Concat(o[:verdict], output{{text: "    The reason, once more:\n"}}, reason, o[verdict:])
}
