package coverage

import (
	"fmt"
	"slices"

	"testudo/internal/analysis/coverage/eventtype"
	"testudo/internal/analysis/coverage/rulemap"
)

// situation holds all that decides a verdict. Most hosts of a fleet share theirs.
type situation struct {
	kind     eventtype.Kind
	platform eventtype.Platform
	sent     eventtype.Set
}

// verdict is the judgement of a situation, before its age and acceptances count.
type verdict struct {
	situation
	state   State
	reason  reason
	rules   []rulemap.Rule
	usable  eventtype.Set
	canFire int
	shared  int           // those of the other rules that also read the kind's sibling
	lacking eventtype.Set // the types that the other rules need
}

// evidence holds the types that belong to no kind, but explain why one is absent.
var evidence = securityLog | eventtype.SetOf(eventtype.AuthLog, eventtype.AuditLog, eventtype.SudoCommand, eventtype.CronCommand)

// securityLog holds the types of the Security log other than logons.
var securityLog = eventtype.SetOf(eventtype.SecurityLog, eventtype.ProcessCreation, eventtype.BareProcessCreation)

func situationOf(k eventtype.Kind, a *Agent, sent eventtype.Set) situation {
	return situation{kind: k, platform: a.Platform, sent: sent & (k.On(a.Platform).All() | evidence)}
}

func (s situation) hasSent(types ...eventtype.Type) bool {
	return s.sent&eventtype.SetOf(types...) != 0
}

func (s situation) isQuiet() bool {
	return s.kind == eventtype.Logins && s.platform != eventtype.Windows && s.hasSent(eventtype.AuthLog, eventtype.SudoCommand)
}

// seen returns the types whose rules can fire. The log of a quiet host would bring its next login.
func (s situation) seen() eventtype.Set {
	if s.isQuiet() {
		return s.sent | eventtype.SetOf(eventtype.UnixLogin)
	}
	return s.sent
}

// usable returns the types on which rules can fire: those of seen that some rule is meant for.
func (s situation) usable(rules *rulemap.Map) eventtype.Set { return s.seen() &^ rules.Ignored() }

// siblings pairs the kinds that share rules: a rule for commands reads both processes and scripts.
var siblings = map[eventtype.Kind]eventtype.Kind{eventtype.Processes: eventtype.Scripts, eventtype.Scripts: eventtype.Processes}

func judge(s situation, rules *rulemap.Map) *verdict {
	v := &verdict{situation: s, rules: rules.Rules(s.kind, s.platform), usable: s.usable(rules)}
	v.countRules(rules.Rules(siblings[s.kind], s.platform))
	members := s.kind.On(s.platform)
	whole := s.seen() & members.Whole
	switch {
	case !s.kind.AppliesTo(s.platform):
		v.state = NotApplicable
	case whole != 0 && whole&^rules.Ignored() == 0:
		v.state = Unjudged
	case s.sent&members.Whole != 0:
		v.state = Reported
	case whole != 0:
		v.state = Quiet
	case s.sent&members.Partial != 0:
		v.state = Partial
	default:
		v.state = Missing
	}
	v.reason = v.explain()
	return v
}

func (v *verdict) countRules(ofSibling []rulemap.Rule) {
	for i := range v.rules {
		r := &v.rules[i]
		if r.CanFire(v.usable) {
			v.canFire++
			continue
		}
		v.lacking |= r.Types() &^ v.seen()
		if _, isShared := slices.BinarySearchFunc(ofSibling, r.Index, compareIndex); isShared {
			v.shared++
		}
	}
}

func compareIndex(r rulemap.Rule, index int) int { return r.Index - index }

// sharedNote returns a sentence about rules that may still fire through another kind, or "".
func sharedNote(rules int, kind eventtype.Kind) string {
	if rules == 0 {
		return ""
	}
	return fmt.Sprintf(" %d of the rules can still fire on %s, where those arrive.", rules, siblings[kind].Noun())
}

func (v *verdict) lost() int { return len(v.rules) - v.canFire }

func (v *verdict) explain() reason {
	switch {
	case v.state == NotApplicable:
		return reason{}
	case v.state == Unjudged:
		return noRules
	case v.state == Quiet:
		return noLogin
	case v.kind == eventtype.Processes:
		return v.explainProcesses()
	case v.state == Reported:
		return reason{}
	case v.kind == eventtype.Logins:
		return v.explainLogins()
	case v.kind == eventtype.Scripts && v.state == Partial:
		return noScriptBlocks
	}
	return absences[v.kind]
}

func (v *verdict) explainLogins() reason {
	switch {
	case v.platform != eventtype.Windows:
		return noAuthLog
	case v.sent&securityLog != 0:
		return noLogons
	}
	return noSecurityLog
}

func (v *verdict) explainProcesses() reason {
	hasSysmon := v.sent&eventtype.AllSysmon != 0
	hasWideSysmon := v.hasSent(eventtype.Sysmon(10), eventtype.Sysmon(11), eventtype.Sysmon(13)) // access to processes, files, registry
	switch {
	case v.state == Reported && v.lost() == 0:
		return reason{}
	case v.state == Reported && v.platform == eventtype.Windows && !hasSysmon:
		return noSysmon
	case v.state == Reported && v.platform == eventtype.Windows && !hasWideSysmon:
		return narrowSysmon
	case v.state == Reported:
		return fewTypes
	case v.hasSent(eventtype.BareProcessCreation):
		return noCommandLines
	case hasSysmon:
		return noSysmonProcesses
	case v.platform == eventtype.Windows:
		return noWindowsProcesses
	case v.platform != eventtype.Linux:
		return noCollector
	case v.hasSent(eventtype.AuditSyscall, eventtype.AuditLog):
		return noExecve
	case v.hasSent(eventtype.SudoCommand, eventtype.CronCommand):
		return onlySudoAndCron
	}
	return noAuditLog
}
