package webui

import (
	"fmt"
	"html/template"
	"reflect"
	"strconv"
	"strings"
	"time"

	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/platform/lazyregexp"
	"testudo/internal/platform/terminal"
)

// templateFunctions are the functions that all templates can call.
var templateFunctions = template.FuncMap{
	"ago":      timeElement,
	"at":       func(t time.Time) template.HTML { return markTimes(exactTime(t)) },
	"times":    markTimes,
	"firstOf":  firstOf,
	"visible":  terminal.Escape,
	"number":   anyNumber,
	"count":    func(n any, one, many string) string { return count(toInt(n), one, many) },
	"size":     func(n any) string { return size(toInt(n)) },
	"duration": duration,
	"static":   staticAddress,
	"nodePath": nodePath,
	"rulePath": rulePath,
	"level":    levelElement,
	"rate":     rate,
	"percent":  percent,

	"addressPath": addressPath,
	"accountPath": accountPath,
	"hostPath":    hostPath,
	"helpPath":    helpPath,

	"valuePath":  valuePath,
	"hostPathOf": hostPathOf,
	"linkedHint": linkedHint,

	"editorPath":    editorPath,
	"sentence":      sentence,
	"splitCommands": splitCommands,
	"alertTitle":    alertTitle,
	"describeGaps":  describeGaps,

	"withoutVariables": alertsearch.WithoutVariables,
}

// splitCommands splits a message of the node after each command that it quotes, as in
// "run 'testudo doctor' there".
func splitCommands(text string) (parts []step) {
	for {
		before, rest, _ := strings.Cut(text, "'testudo ")
		command, after, found := strings.Cut(rest, "'")
		if !found {
			return append(parts, step{Text: text})
		}
		parts, text = append(parts, step{before, "testudo " + command}), after
	}
}

// timeElement returns a <time> element that shows t relative to now, with the exact
// time in its title. The script keeps it up to date. The zero time is "never".
func timeElement(t time.Time) template.HTML {
	if t.IsZero() {
		return "never"
	}
	t = t.UTC()
	//nolint:gosec // formatted times and numbers contain no markup
	return template.HTML(`<time datetime="` + t.Format(time.RFC3339) + `" title="` + t.Format(time.DateTime) + ` UTC">` +
		relative(time.Since(t)) + `</time>`)
}

var timeInText = lazyregexp.New(`\b(\d{4}-\d\d-\d\d) (\d\d:\d\d(?::\d\d)?) UTC\b`)

// markTimes escapes a sentence, and marks its times in the form of exactTime. The script shows
// them in the browser's zone. Cited pages of the manual become links.
// Logs must stay as they are, so don't pass them.
func markTimes(text string) template.HTML {
	marked := timeInText.ReplaceAllString(template.HTMLEscapeString(text), `<time datetime="${1}T${2}Z" data-exact>$0</time>`)
	return template.HTML(linkHelp(marked)) //nolint:gosec // the text is escaped, and the patterns admit no markup
}

// relative formats an age as "12 min ago", and a negative age as "in 3 days".
// static/page.js has an equivalent function.
func relative(age time.Duration) string {
	if age = age.Round(time.Second); age < 0 {
		return "in " + roughly(-age)
	}
	return roughly(age) + " ago"
}

// roughly formats d in its largest whole unit.
func roughly(d time.Duration) string {
	n, unit := d/(24*time.Hour), "days"
	switch {
	case d < time.Minute:
		n, unit = d/time.Second, "s"
	case d < time.Hour:
		n, unit = d/time.Minute, "min"
	case d < 48*time.Hour:
		n, unit = d/time.Hour, "h"
	case n >= 2*365:
		n, unit = n/365, "years"
	}
	return strconv.FormatInt(int64(n), 10) + "\u00a0" + unit
}

// duration is like roughly, but more precise below ten seconds.
func duration(d time.Duration) string {
	if d < time.Second {
		return fmt.Sprintf("%d\u00a0ms", d.Milliseconds())
	}
	if d < 10*time.Second {
		return fmt.Sprintf("%.1f\u00a0s", d.Seconds())
	}
	return roughly(d)
}

// number formats n with commas between the thousands.
func number[N int | int64](n N) string {
	text := strconv.FormatInt(int64(n), 10)
	for i := len(text) - 3; i > 0 && text[i-1] != '-'; i -= 3 {
		text = text[:i] + "," + text[i:]
	}
	return text
}

func anyNumber(n any) string { return number(toInt(n)) }

// toInt converts a number of any type. It panics for other values, which makes the
// template fail.
func toInt(n any) int64 { return reflect.ValueOf(n).Convert(reflect.TypeFor[int64]()).Int() }

// count formats a number with its noun: "1 agent", "1,204 agents".
func count[N int | int64](n N, one, many string) string {
	if n == 1 {
		return "1 " + one
	}
	return number(n) + " " + many
}

// size formats a number of bytes in decimal units: "14 kB", "1.5 GB".
func size(bytes int64) string {
	units := []string{"B", "kB", "MB", "GB", "TB", "PB", "EB"}
	value, i := float64(bytes), 0
	for ; value >= 999.5; i++ {
		value /= 1000
	}
	if i > 0 && value < 9.95 {
		return fmt.Sprintf("%.1f\u00a0%s", value, units[i])
	}
	return fmt.Sprintf("%.0f\u00a0%s", value, units[i])
}
