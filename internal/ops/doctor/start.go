package doctor

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/node"
)

// checkOfSetting names the check that a problem of the start belongs to, by the first
// word of the problem's setting.
var checkOfSetting = map[string]string{
	"cluster": "ports", "metrics": "ports", "auth": "enrolment", "enrolment": "enrolment", "remote": "agents",
	"ruleset": "analysis", "files": "files", "sockets": "sockets", "databases": "databases", "content": "content",
}

// start adds what "node -t" finds, so that the two never disagree. A check that has
// already found something as bad keeps its own words.
func (x *exam) start(ctx context.Context) {
	if ctx.Err() != nil || config.HasErrors(x.problems) || x.cfg.Cluster.Disabled {
		return
	}
	if _, isOurs := home.LockHolder(x.Home); x.Running && !isOurs {
		return // the daemon of 4.7.5 answers
	}
	own := slices.Clone(x.Findings)
	for _, p := range node.Check(ctx, x.cfg, x.Running) {
		word, _, _ := strings.Cut(p.Path, ".")
		check, severity := cmp.Or(checkOfSetting[word], "configuration"), Warning
		if p.Severity == config.SeverityError {
			severity = Error
		}
		isKnown := slices.ContainsFunc(own, func(f Finding) bool { return f.Check == check && f.Severity.rank() >= severity.rank() })
		if isKnown || word == "services" { // see isLeft
			continue
		}
		x.Findings = slices.DeleteFunc(x.Findings, func(f Finding) bool { return f.Check == check && f.Severity == Fine })
		x.add(check, severity, strings.TrimSuffix(p.String(), ".")+".", "Correct it; 'testudo node -t' checks it again.")
	}
}
