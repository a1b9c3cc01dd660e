package ruleset

import (
	"fmt"

	"testudo/internal/analysis/rules/trust"
	"testudo/internal/installation/layout"
)

// TrustedFile is the list of trusted addresses, and the reason why its file can't be read; see trust.File.List.
type TrustedFile struct {
	List *trust.List // may be nil
	Err  error
}

func readTrusted(home string) TrustedFile {
	list, err := trust.NewFile(home).List()
	return TrustedFile{list, err}
}

// addTrusted gives the ruleset the trusted addresses. No mistake in their list refuses it.
func (l *loading) addTrusted(r *Ruleset) {
	f := l.source.Trusted
	r.Trusted = f.List
	warn := func(line int, text string) {
		l.problems = append(l.problems, &Problem{File: layout.TrustedList, Line: line, Text: text, Warning: true, OwnText: true})
	}
	switch {
	case f.Err != nil && f.List != nil:
		warn(1, fmt.Sprintf("Can't read the trusted addresses, so the last good list stays in effect: %v.", f.Err))
	case f.Err != nil:
		warn(1, fmt.Sprintf("Can't read the trusted addresses, so their scans raise alerts: %v.", f.Err))
	case f.List != nil && len(f.List.Mistakes) > 0:
		first := f.List.Mistakes[0]
		warn(first.Line, fmt.Sprintf("The line trusts nothing: %v. Such lines: %d.", first.Err, len(f.List.Mistakes)))
	}
}
