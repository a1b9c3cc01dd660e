package config

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"

	"testudo/internal/installation/errcode"
)

// Severity says whether a problem prevents a node from starting.
type Severity int

// The severities.
const (
	SeverityError   Severity = iota // the node must not start
	SeverityWarning                 // the node starts, but the operator should check the setting
	SeverityInfo                    // only logged
)

// String returns the lower-case name.
func (s Severity) String() string {
	switch s {
	case SeverityError:
		return "error"
	case SeverityWarning:
		return "warning"
	}
	return "info"
}

// Problem is one error, warning or notice about the configuration.
type Problem struct {
	Severity Severity
	File     string
	Line     int          `setting:"-"` // line number, starting at 1; 0 if the problem concerns the whole file
	Path     string       // the setting's path, such as "cluster.port"; may be empty
	Code     errcode.Code // Wazuh's error number: 3004, 3005, 3006, or 0 for none
	Text     string       // what to log; begins with "Error CODE - " when Code is not 0
}

// String returns "FILE:LINE: SEVERITY: PATH: TEXT". It omits PATH for error 3005, whose
// text already includes it.
func (p Problem) String() string {
	var b strings.Builder
	b.WriteString(p.File)
	if p.Line > 0 {
		fmt.Fprintf(&b, ":%d", p.Line)
	}
	fmt.Fprintf(&b, ": %s: ", p.Severity)
	if p.Path != "" && p.Code != errcode.ClusterJSON {
		b.WriteString(p.Path + ": ")
	}
	b.WriteString(p.Reason())
	return b.String()
}

// Reason returns Text for people. For an unreadable ossec.conf it omits Wazuh's misleading preamble
// and the repeated line, which only the API and the log of wazuh-clusterd keep.
func (p Problem) Reason() string {
	if p.Code != errcode.ReadConfig {
		return p.Text
	}
	preamble := errcode.New(errcode.ReadConfig, errcode.UnknownComponent.Text()+": ").Error()
	reason := strings.TrimPrefix(p.Text, preamble)
	return strings.TrimSuffix(reason, fmt.Sprint(": line ", p.Line))
}

// HasErrors reports whether any problem prevents a node from starting.
func HasErrors(problems []Problem) bool {
	return slices.ContainsFunc(problems, func(p Problem) bool { return p.Severity == SeverityError })
}

// report collects the problems of one file.
type report struct {
	file     string
	code     errcode.Code // error number for this file's errors; 0 if none
	problems []Problem

	content []byte // replaces the file if isGiven; see LoadOptions.Files
	isGiven bool
}

func (r *report) add(severity Severity, code errcode.Code, line int, path, text string) {
	if code != 0 {
		text = errcode.New(code, text).Error()
	}
	r.problems = append(r.problems, Problem{severity, r.file, line, path, code, text})
}

// errorf reports an error at a line, with the file's error number.
func (r *report) errorf(line int, path, format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	if r.code != 0 && path != "" {
		text = path + ": " + text
	}
	r.add(SeverityError, r.code, line, path, text)
}

func (r *report) warnf(line int, path, format string, args ...any) {
	r.add(SeverityWarning, 0, line, path, fmt.Sprintf(format, args...))
}

// ifEnabled returns r, or a throw-away report if the cluster is disabled. In that case
// no service runs, so problems in the services' settings don't matter. The settings are
// still read, because commands such as "logtest" use them.
func (r *report) ifEnabled(c *Config) *report {
	if c.Cluster.Disabled {
		return &report{file: r.file}
	}
	return r
}

// LogNew logs the warnings and notices in problems that aren't among the earlier ones, and returns problems.
func LogNew(log *slog.Logger, earlier, problems []Problem) []Problem {
	for _, p := range problems {
		level := slog.LevelWarn
		if p.Severity == SeverityInfo {
			level = slog.LevelInfo
		}
		if !slices.Contains(earlier, p) {
			log.Log(context.Background(), level, p.Text, "setting", p.Path, "file", p.File, "line", p.Line)
		}
	}
	return problems
}
