// Package sigma loads Sigma rules, filters and correlations, and finds the rules that match an event
// (docs/reference/sigma.md). Package sigmawindow counts for the correlations.
//
// # Matching
//
// A reader turns an event into records: lists of named values. A source says which records belong to a
// logsource, and where they have the fields of its rules. The rules of one logsource form a group. A
// group's index scans each field once for the fixed texts of all its rules, so that only the few rules
// that can match are evaluated.
//
// # Linux processes
//
// auditd, Sysmon, sudo and cron each report a process in their own form; audit.go, formats.go and
// commands.go read them. A command line also implies further processes and written files, such as the
// commands in the text of "sh -c". process.go offers each of them as a record of its own, shell.go
// splits a shell's text, and programs.go knows the arguments of common programs. Nothing is expanded
// or run, so a command counts whether or not the shell reaches it.
//
// Matching keeps no state, and auditd names a process's parent only by its pid. So the engine passes each
// reported process to package ancestry, and stores the result in the event before it matches the rules.
//
// A rule matches an event at most once, however many of its records fit. A filter that drops the match
// of a process also drops the matches of the processes that it implies.
//
// sudo splits a command of about 900 bytes or more into several lines. Each line is judged alone. Only
// the first says whether sudo has refused the command, so the later ones are judged either way.
package sigma
