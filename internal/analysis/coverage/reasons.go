package coverage

import (
	"strings"

	"testudo/internal/analysis/coverage/eventtype"
)

// reason says why rules can't fire on a host, and what to do.
type reason struct {
	detail string
	step   string // with the placeholders {group} and {system}
}

// stepFor returns the step for the hosts of a group. system is the argument of "testudo agents setup".
func (r reason) stepFor(group, system string) string {
	return strings.NewReplacer("{group}", group, "{system}", system).Replace(r.step)
}

const (
	hostStep  = "Run on each host what 'testudo agents setup {system} --only host' prints."
	bothSteps = "Run 'testudo groups collect {group}', and on each host what 'testudo agents setup {system} --only host' prints."
)

// RulesStep says what to do about events that no rule can judge.
const RulesStep = "Run 'testudo ruleset install', and check that ossec.conf excludes none of its files. " +
	"If that doesn't help, import Sigma rules for these events, or stop collecting them."

var (
	noRules = reason{"The events arrive, but no rule can alert on them.", RulesStep}

	noLogin   = reason{detail: "The authentication log arrives, but it has had no login."}
	noAuthLog = reason{
		"No line of the authentication log arrives: either it isn't read, or nobody has logged in.",
		"Log in once. If that doesn't show, add a <localfile> for the journal or the authentication log to the agent.conf of {group}.",
	}
	noSecurityLog = reason{
		"No event of the Security log arrives.",
		"Add a <localfile> for the event channel Security to the agent.conf of {group}.",
	}
	noLogons = reason{"The Security log arrives without logons: either they aren't audited, or nobody has logged on.", hostStep}

	noWindowsProcesses = reason{"Neither Sysmon's events nor event 4688 arrive.", bothSteps}
	noCommandLines     = reason{
		"Event 4688 arrives without command lines.",
		"Turn on the policy \"Include command line in process creation events\". " + hostStep,
	}
	noSysmon          = reason{"Event 4688 arrives, but only Sysmon reports the registry, files and access to processes.", bothSteps}
	noSysmonProcesses = reason{"Sysmon's events arrive, but none about a new process.", "Sysmon's configuration must include ProcessCreate. " + hostStep}
	narrowSysmon      = reason{
		"Sysmon reports processes, but nothing about the registry, files or access to processes.",
		"Unless nothing of the sort has happened, its configuration lacks these events. " + hostStep,
	}
	fewTypes = reason{
		"Some rules need types of events that haven't arrived: either they aren't collected, or nothing of the sort has happened.",
		hostStep,
	}
	noAuditLog      = reason{"The audit log doesn't arrive.", bothSteps}
	onlySudoAndCron = reason{"The audit log doesn't arrive. These rules can fire only on the commands of sudo and cron.", bothSteps}
	noExecve        = reason{"The audit log arrives without execve records.", "auditd needs a rule for execve. " + hostStep}
	noCollector     = reason{
		"Testudo reads no log of processes on this system.",
		"Accept that with 'testudo coverage accept processes --group {group} --reason TEXT'.",
	}

	noScriptBlocks = reason{
		"PowerShell's events arrive, but no ordinary script block: either their logging is off, or no script has run.",
		"Turn on PowerShell's script block logging. " + hostStep,
	}
)

// absences has the reason for the kinds that have only one.
var absences = map[eventtype.Kind]reason{
	eventtype.Scripts: {"No event of PowerShell arrives.", bothSteps},
	eventtype.FileChanges: {
		"File integrity monitoring sends neither changes nor scans.",
		"Put <syscheck><disabled>no</disabled></syscheck> with some <directories> into the agent.conf of {group}.",
	},
	eventtype.Inventories: {
		"The inventory sends neither changes nor checksums.",
		`Put <wodle name="syscollector"><disabled>no</disabled></wodle> into the agent.conf of {group}.`,
	},
	eventtype.PolicyScans: {
		"No result of a policy scan arrives.",
		"Put <sca><enabled>yes</enabled></sca> into the agent.conf of {group}, and check that the agent has a policy for its system.",
	},
}
