package doctor

import (
	"cmp"
	"context"
	"path/filepath"
	"slices"
	"strings"

	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/node/preflight"
	"testudo/internal/node/selfcheck"
	"testudo/internal/platform/lazyregexp"
)

// checkOfSetting maps the first component of a [config.Problem]'s Path, such as "auth",
// to the name of the doctor's check on the same subject.
var checkOfSetting = map[string]string{
	"cluster":   "ports",
	"metrics":   "ports",
	"auth":      "enrolment",
	"enrolment": "enrolment",
	"remote":    "agents",
	"ruleset":   "analysis",
	"files":     "files",
	"sockets":   "sockets",
	"databases": "databases",
	"content":   "content",
	"api":       "api",
	"masters":   "masters",
	"indexer":   "indexer",
}

// conditionsOfSetting maps a [config.Problem]'s Path to the conditions that a running node raises for
// the same fault, in other words.
var conditionsOfSetting = map[string][]string{
	"api.logs":          {"api-unserved"},
	"api.https":         {"api-unserved", "api-certificate-unusable"},
	"indexer.inventory": {"inventory-index-off"},
	"backup.url":        {"backup-failing", "backup-unprepared"},
}

func isMainService(setting string) bool {
	return slices.ContainsFunc(config.MainServices(), func(s config.Service) bool { return s.Setting() == setting })
}

// start adds the problems that `testudo node -t` finds, so that the two commands never
// disagree. It skips a problem if the matching check already has a finding about the
// same file or address that is at least as severe.
func (x *exam) start(ctx context.Context) {
	if ctx.Err() != nil || x.isUnusable() {
		return
	}
	if _, isOurs := home.LockHolder(x.Home); x.Running && !isOurs {
		return // the running node is Wazuh's wazuh-clusterd, not Testudo
	}
	own := slices.Clone(x.Findings)
	for _, p := range preflight.Check(ctx, x.cfg, x.Running) {
		word, _, _ := strings.Cut(p.Path, ".")
		check := cmp.Or(checkOfSetting[word], "configuration")
		severity := Warning
		if p.Severity == config.SeverityError {
			severity = Error
		}
		subject := x.subjectOf(p)
		// These may be settings without effect, which no other check finds, so match the whole text.
		if check == "configuration" || strings.HasPrefix(p.Path, "ruleset.") {
			subject = p.Text
		} else if p.Path == "indexer" { // p.File only holds the setting
			subject = cmp.Or(pathOrAddress.FindString(p.Text), p.Text)
		}

		covers := func(f Finding) bool {
			return f.Check == check && f.Severity >= severity && strings.Contains(f.Text, subject)
		}
		isKnown := slices.ContainsFunc(own, covers)
		if isKnown && severity == Error {
			i := slices.IndexFunc(x.Findings, covers)
			x.Findings[i].about(thisNode, selfcheck.StartBlocked.Name)
		}
		hasOwnCheck := word == "version" || isMainService(p.Path)
		if isKnown || hasOwnCheck || p.Severity == config.SeverityInfo {
			continue
		}
		x.Findings = slices.DeleteFunc(x.Findings, func(f Finding) bool { return f.Check == check && f.Severity == Fine })
		x.add(check, severity, strings.TrimSuffix(p.String(), ".")+".", "Correct it; 'testudo node -t' checks it again.").
			quoting(p.Text).about(thisNode, conditionsOfSetting[p.Path]...)
	}
}

// pathOrAddress matches words such as etc/client.keys and 0.0.0.0:1516.
var pathOrAddress = lazyregexp.New(`[\w./-]*/[\w./-]*\w|\S*:\d+\b`)

// subjectOf returns the text to look for in other findings, to tell whether they already
// cover p. That is the file that has the problem, or else the first path or address in
// p.Text, or else all of p.Text. Paths are relative to the home.
func (x *exam) subjectOf(p config.Problem) string {
	subject := p.File
	if p.Line > 0 || strings.HasSuffix(p.File, config.ConfPath) { // p.File only holds the setting, so look for the subject in the text
		subject = cmp.Or(pathOrAddress.FindString(p.Text), p.Text)
	}
	return strings.TrimPrefix(filepath.Clean(subject), filepath.Clean(x.cfg.Home)+"/")
}
