package sigmarefresh

import (
	"fmt"
	"strings"
	"time"

	"testudo/internal/analysis/author/sigmaimport"
	"testudo/internal/analysis/rules/sigma"
	"testudo/internal/cluster/exchange/health"
	"testudo/internal/platform/status"
	"testudo/internal/platform/terminal"
)

// condStale means that the master hasn't been able to update the Sigma rules from their URL for two
// periods, or since the settings or the rules were edited (docs/reference/files.md#sigma-rules-from-a-url).
var condStale = status.Declaration{
	Name:     "sigma-stale",
	Severity: status.Warning,
	Title:    "The Sigma rules can't be updated from their URL",
}

const (
	removeDir = "delete the directory on the master, and run 'testudo files --accept'."

	maxProblems = 20  // that the state names
	maxText     = 300 // characters of a path or a reason
)

// Rules counts the rules of a release.
type Rules struct {
	Active    int `json:"active"`
	NotChosen int `json:"not_chosen"` // because of sigma.level and sigma.status
	LeftOut   int `json:"left_out"`   // they have no source or placeholder, or a copy replaces them
	// Unused counts the files that are withheld or broken, and the rules with a mistake. Problems names
	// the first of them.
	Unused   int       `json:"unused"`
	Problems []Problem `json:"problems,omitempty"`
}

// Problem says why a file of a release isn't used.
type Problem struct {
	File   string `json:"file"`
	Reason string `json:"reason"`
}

func rulesOf(review *sigmaimport.Review) Rules {
	rules := Rules{Active: review.Active, NotChosen: review.NotChosen.Level + review.NotChosen.Status}
	for _, w := range review.Withheld {
		rules.addProblem(w.File, w.Reason)
	}
	for _, o := range review.LeftOut {
		if o.Cause == sigma.BrokenFile || o.Cause == sigma.Mistake {
			rules.addProblem(strings.TrimPrefix(o.File, review.Dir+"/"), o.Reason)
		} else {
			rules.LeftOut++
		}
	}
	return rules
}

func (r *Rules) addProblem(file, reason string) {
	r.Unused++
	if len(r.Problems) < maxProblems {
		r.Problems = append(r.Problems, Problem{shortened(file), shortened(reason)})
	}
}

// shortened makes a publisher's text fit for a message.
func shortened(text string) string { return terminal.Printable(fmt.Sprintf("%.*s", maxText, text)) }

func printable(err error) string { return terminal.Printable(fmt.Sprintf("%.*s", 2*maxText, err)) }

// Status is the key "sigma_release" of /status.
type Status struct {
	Dir          string    `json:"directory"`
	Server       string    `json:"server,omitempty"` // the URL without its secret parts
	Checked      time.Time `json:"checked,omitzero"` // the last check that succeeded
	Updated      time.Time `json:"updated,omitzero"`
	Rules        Rules     `json:"rules,omitzero"`  // as of Checked
	Error        string    `json:"error,omitempty"` // of the last check
	IsOff        bool      `json:"off,omitempty"`   // the setting is gone, but the rules are still there
	IsRolledBack bool      `json:"rolled_back,omitempty"`
	IsEdited     bool      `json:"edited,omitempty"` // the files differ from the release
}

// Status returns nil if there is neither a URL nor a directory of downloaded rules.
func (r *Refresher) Status() *Status {
	settings := r.cfg.Settings()
	r.mu.Lock()
	defer r.mu.Unlock()
	s := &r.state
	if !r.isLoaded || !settings.IsUsed() && s.Dir == "" {
		return nil
	}
	status := &Status{
		Dir: s.Dir, Server: s.Server, Checked: s.Checked, Updated: s.Updated, Rules: s.Rules,
		IsOff: !settings.IsUsed(), IsRolledBack: s.IsRolledBack, IsEdited: s.isEdited(),
	}
	if s.Dir == "" {
		status.Dir = settings.Dir()
	}
	if r.failure != nil {
		status.Error = printable(r.failure)
	}
	return status
}

// Explain implements health.Explainer. The advice is part of the text, because "testudo status" shows
// no remedy of a note.
func (s *Status) Explain() health.Finding {
	text := s.inUse(time.Now())
	switch {
	case s.IsOff:
		text = retiredText(s.Dir, s.Checked)
	case s.IsRolledBack:
		text += " They stay so until the next release, or until you undo the rollback."
	case !s.IsEdited:
		text += s.Rules.omissions()
	}
	if s.Error != "" {
		text += " The last check failed: " + s.Error + "."
	}
	return health.Finding{Severity: health.Note, Text: text}
}

func retiredText(dir string, checked time.Time) string {
	return fmt.Sprintf("The Sigma rules in %s stay in use, but get no updates without sigma.url; last checked %s. To remove them, %s",
		dir, timeText(checked, time.Now()), removeDir)
}

// inUse says which rules the directory has, and how old they are. s may be nil.
func (s *Status) inUse(now time.Time) string {
	switch {
	case s == nil || s.Updated.IsZero():
		return "The master has recorded no download of Sigma rules yet."
	case s.IsRolledBack:
		return fmt.Sprintf("The Sigma rules in %s are as a rollback left them, not those of the update of %s; last checked %s.",
			s.Dir, timeText(s.Updated, now), timeText(s.Checked, now))
	case s.IsEdited:
		return fmt.Sprintf("The Sigma rules in %s differ from the update of %s, and some may be missing.", s.Dir, timeText(s.Updated, now))
	}
	return fmt.Sprintf("Sigma rules from %s: %d active, updated %s, last checked %s.",
		s.Server, s.Rules.Active, timeText(s.Updated, now), timeText(s.Checked, now))
}

// timeText returns a time, with its age from two days on.
func timeText(at, now time.Time) string {
	text := at.Local().Format("2006-01-02 15:04 MST")
	if days := now.Sub(at) / (24 * time.Hour); days >= 2 {
		return fmt.Sprintf("%s (%d days ago)", text, days)
	}
	return text
}

// omissions returns sentences about the rules that aren't active, each with a leading blank.
func (r Rules) omissions() (text string) {
	if r.NotChosen > 0 {
		text += fmt.Sprintf(" Not chosen by sigma.level and sigma.status: %d.", r.NotChosen)
	}
	if r.LeftOut > 0 {
		text += fmt.Sprintf(" Without a source or a list, or replaced by a copy: %d.", r.LeftOut)
	}
	if len(r.Problems) > 0 {
		text += fmt.Sprintf(" Withheld or broken: %d, such as %s (%s).", r.Unused, r.Problems[0].File, r.Problems[0].Reason)
	}
	return text
}
