package ruleset_test

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/rules/engine"
	"testudo/internal/testkit/check"
)

// auditHost writes the messages of a host on which root works in /, without a login or a terminal.
type auditHost struct {
	messages []string

	agent, location       string
	seconds, serial       int
	session, uid, program string // program replaces the executable of the next process
}

func newAuditHost() *auditHost {
	return &auditHost{agent: "001", location: "/var/log/audit/audit.log", seconds: 1_800_000_000, serial: 500, session: "4294967295", uid: "0"}
}

// call adds a system call with further records, each of which has %[1]s for its header.
func (h *auditHost) call(ppid, pid int, arguments []string, fields, records string) {
	h.serial++
	header := fmt.Sprintf("msg=audit(%d.000:%d):", h.seconds, h.serial)
	executable := cmp.Or(h.program, arguments[0])
	if !path.IsAbs(executable) {
		executable = "/usr/bin/" + executable
	}
	h.program = ""
	h.messages = append(h.messages, fmt.Sprintf(`1:[%s] (web) any->%s:type=SYSCALL %s arch=c000003e success=yes %s ppid=%d pid=%d`+
		` auid=4294967295 uid=%s gid=0 tty=(none) ses=%s comm="%s" exe="%s" type=CWD %[3]s cwd="/" %[11]s`,
		h.agent, h.location, header, fields, ppid, pid, h.uid, h.session, path.Base(arguments[0]), executable,
		strings.ReplaceAll(records, "%[1]s", header)))
}

func (h *auditHost) start(ppid, pid int, arguments ...string) {
	record := "type=EXECVE %[1]s"
	for i, argument := range arguments {
		format := " a%d=%q"
		if strings.Contains(argument, " ") {
			format = " a%d=%X"
		}
		record += fmt.Sprintf(format, i, argument)
	}
	h.call(ppid, pid, arguments, "syscall=59", record)
}

func (h *auditHost) write(ppid, pid int, file string, arguments ...string) {
	records := fmt.Sprintf(`type=PATH %%[1]s item=0 name="%s" mode=0100644 nametype=NORMAL type=PROCTITLE %%[1]s proctitle=%X`,
		file, strings.Join(arguments, "\x00"))
	h.call(ppid, pid, arguments, "syscall=257 a2=441", records)
}

// upgrade starts a package's script, with the pid 30.
func (h *auditHost) upgrade() {
	h.start(5, 10, "apt-get", "upgrade")
	h.start(10, 20, "/usr/bin/dpkg", "--configure", "--pending")
	h.start(20, 30, "/bin/sh", "/var/lib/dpkg/info/example.postinst", "configure")
}

func (h *auditHost) step(ppid int) { h.start(ppid, 99, "chmod", "u+s", "/usr/bin/example") }

// sysmon adds a process of Sysmon for Linux, whose GUID is its pid with a suffix.
func (h *auditHost) sysmon(parentGUID string, pid int, command, more string) {
	ppid, _, _ := strings.Cut(parentGUID, "-")
	image, _, _ := strings.Cut(command, " ")
	h.messages = append(h.messages, fmt.Sprintf(`1:[001] (web) any->journald:Dec 25 10:00:00 web sysmon: <Event><EventID>1</EventID>`+
		`<Data Name="ProcessGuid">%d-a</Data><Data Name="ProcessId">%[1]d</Data><Data Name="Image">%s</Data>`+
		`<Data Name="CommandLine">%s</Data><Data Name="CurrentDirectory">/</Data><Data Name="User">root</Data>`+
		`<Data Name="ParentProcessGuid">%s</Data><Data Name="ParentProcessId">%s</Data>%s</Event>`, pid, image, command, parentGUID, ppid, more))
}

// afterUpgrade returns a case in which something happens between the script's start and its step.
func afterUpgrade(between func(h *auditHost)) func(*auditHost) {
	return func(h *auditHost) {
		h.upgrade()
		between(h)
		h.step(30)
	}
}

// below returns a case whose step is the child of one program.
func below(arguments ...string) func(*auditHost) {
	return func(h *auditHost) {
		h.start(1, 10, arguments...)
		h.step(10)
	}
}

// The last event of each of these cases must raise no alert.
var excusedSteps = map[string]func(*auditHost){
	"a package's script": afterUpgrade(func(*auditHost) {}),
	"dnf":                below("/usr/bin/python3", "/usr/bin/dnf", "upgrade"),
	"cloud-init":         below("/usr/bin/python3", "/usr/bin/cloud-init", "modules"),
	"a shell's text": func(h *auditHost) {
		h.upgrade()
		h.start(30, 40, "sh", "-c", "A=1 setenforce 0")
	},
	"a long script": afterUpgrade(func(h *auditHost) {
		h.start(30, 31, "make")
		for i := range 6 {
			h.seconds += 600
			h.start(31, 40+i, "cc")
		}
	}),
	"a busy host": afterUpgrade(func(h *auditHost) {
		h.start(30, 31, "true")
		for i := range 5000 {
			h.start(7, 100+i, "true")
		}
	}),
	"systemd executes itself again": func(h *auditHost) {
		h.start(70000, 70001, "dpkg")
		h.start(0, 1, "/usr/lib/systemd/systemd")
		h.start(70001, 70002, "true")
		h.start(70001, 70003, "setenforce", "0")
	},
	"a subshell with a record": func(h *auditHost) {
		h.upgrade()
		h.write(30, 35, "/etc/cron.d/example", "/bin/sh", "/var/lib/dpkg/info/example.postinst")
		h.step(35)
	},
	"a script writes a file": func(h *auditHost) {
		h.upgrade()
		h.write(30, 40, "/etc/sudoers.d/example", "tee")
	},
	"a package manager writes a file": func(h *auditHost) {
		h.program = "/usr/bin/python3.9"
		h.write(5, 10, "/etc/pam.d/sshd", "/usr/bin/python3", "/usr/bin/dnf")
	},
	"the firewall's unit": func(h *auditHost) { h.start(1, 10, "/usr/sbin/nft", "flush", "ruleset") },
	"the firewall's script": func(h *auditHost) {
		h.start(1, 10, "/bin/sh", "/lib/ufw/ufw-init", "stop")
		h.start(10, 11, "iptables", "-F")
	},
	"Sysmon": func(h *auditHost) {
		h.sysmon("5-a", 20, "/usr/bin/dpkg -i example.deb", "")
		h.sysmon("20-a", 30, "/usr/bin/dash /var/lib/dpkg/info/example.postinst", "")
		h.sysmon("30-a", 40, "/usr/sbin/setenforce 0", "")
	},
	"Sysmon names the agent": func(h *auditHost) {
		h.sysmon("5-a", 20, "/usr/bin/cat /etc/shadow",
			`<Data Name="ParentImage">/var/ossec/bin/wazuh-modulesd</Data><Data Name="ParentUser">root</Data>`)
	},
}

// The last event of each of these cases must raise an alert.
var unexcusedSteps = map[string]func(*auditHost){
	"no known parent":          func(h *auditHost) { h.step(30) },
	"a service":                below("/usr/sbin/exampled"),
	"a program named dpkg":     below("/tmp/dpkg"),
	"a script named dnf":       below("/usr/bin/python3", "/tmp/dnf"),
	"a foreign interpreter":    below("/tmp/python3", "/usr/bin/dnf"),
	"an interpreter's console": below("/usr/bin/python3", "-i", "/usr/bin/dnf"),
	"a path through a link":    below("/usr/bin/python3", "/tmp/link/../../usr/bin/dnf"),
	"a hook of apt":            below("apt-get", "update", "-o", "APT::Update::Pre-Invoke::=true"),
	"a hook of dpkg":           below("dpkg", "--pre-invoke=true"),
	"a false first argument": func(h *auditHost) {
		h.program = "/tmp/example"
		below("/usr/bin/dpkg")(h)
	},
	"a shell that has run apt": func(h *auditHost) {
		h.start(1, 5, "bash")
		h.upgrade()
		h.step(5)
	},
	"a subshell during an upgrade": func(h *auditHost) {
		h.upgrade()
		h.step(31)
	},
	"a shell from dpkg's prompt": func(h *auditHost) {
		h.upgrade()
		h.start(20, 40, "bash", "-i")
		h.step(40)
	},
	"a command from dpkg's pager": func(h *auditHost) {
		h.upgrade()
		h.start(20, 40, "less")
		h.step(40)
	},
	"a user's own dpkg": func(h *auditHost) {
		h.uid = "1000"
		h.upgrade()
		h.uid = "0"
		h.step(30)
	},
	"a reused pid":     afterUpgrade(func(h *auditHost) { h.start(6, 30, "/usr/sbin/exampled") }),
	"another session":  afterUpgrade(func(h *auditHost) { h.session = "7" }),
	"another agent":    afterUpgrade(func(h *auditHost) { h.agent = "002" }),
	"another log":      afterUpgrade(func(h *auditHost) { h.location = "/var/log/syslog" }),
	"a reboot":         afterUpgrade(func(h *auditHost) { h.serial = 40 }),
	"a long pause":     afterUpgrade(func(h *auditHost) { h.seconds += 1000 }),
	"a clock set back": afterUpgrade(func(h *auditHost) { h.seconds -= 1000 }),
	"wrapped pids":     afterUpgrade(func(h *auditHost) { h.start(7, 32000, "true") }),
	"a reported boot": afterUpgrade(func(h *auditHost) {
		h.messages = append(h.messages, event.Prefix(h.messages[0])+"type=SYSTEM_BOOT msg=audit(1800000000.000:600): pid=9 uid=0")
	}),
	"a script that has become a daemon": afterUpgrade(func(h *auditHost) {
		for i := range 40 {
			h.seconds += 600
			h.start(30, 40+i, "true")
		}
	}),
	"a service writes a file":            func(h *auditHost) { h.write(1, 10, "/etc/cron.d/example", "/usr/sbin/exampled") },
	"a program named dpkg writes a file": func(h *auditHost) { h.write(1, 10, "/etc/cron.d/example", "/tmp/dpkg") },
	"a script adds an SSH key": func(h *auditHost) {
		h.upgrade()
		h.write(30, 40, "/root/.ssh/authorized_keys", "tee")
	},
	"a service pipes a download": func(h *auditHost) {
		h.start(10, 11, "curl", "https://example.net/i")
		h.start(10, 12, "sh")
	},
	"a service empties the firewall":       func(h *auditHost) { h.start(10, 11, "/usr/sbin/nft", "flush", "ruleset") },
	"a service runs the firewall's script": func(h *auditHost) { h.start(10, 11, "/bin/sh", "/lib/ufw/ufw-init", "stop") },
	"the agent's directory": func(h *auditHost) {
		h.start(10, 11, "cat", "/etc/shadow")
		h.messages[0] = strings.Replace(h.messages[0], `cwd="/"`, `cwd="/var/ossec"`, 1)
	},
	"Sysmon with another parent": func(h *auditHost) {
		h.sysmon("5-a", 20, "/usr/bin/dpkg -i example.deb", "")
		h.sysmon("20-b", 40, "/usr/sbin/setenforce 0", "")
	},
}

// analysisWays has the ways in which events reach the Sigma rules. Each returns the last event's findings.
var analysisWays = map[string]func(e *engine.Engine, events []*event.Event) []engine.Finding{
	"test session": func(e *engine.Engine, events []*event.Event) (findings []engine.Finding) {
		w := e.Worker()
		for _, next := range events {
			w.Process(next)
			findings = w.Sigma(next)
		}
		return findings
	},
	"alternating forks": func(e *engine.Engine, events []*event.Event) (findings []engine.Finding) {
		w := e.Worker()
		forks := []*engine.Worker{w.Fork(nil), w.Fork(nil)}
		for i, next := range events {
			_, findings = forks[i%2].Analyse(next, false)
		}
		return findings
	},
	"prepared backwards": func(e *engine.Engine, events []*event.Event) (findings []engine.Finding) {
		helper := e.Preparer(nil)
		prepared := make([]engine.Prepared, len(events))
		for i, next := range slices.Backward(events) {
			helper.Prepare(next, &prepared[i])
		}
		w := e.Worker().Fork(nil)
		for i, next := range events {
			_, findings = w.Finish(next, &prepared[i])
		}
		return findings
	},
}

func (h *auditHost) events(t testing.TB) (events []*event.Event) {
	for _, message := range h.messages {
		e := new(event.Event)
		check.Must(t, e.Parse(message, time.Unix(1_800_000_000, 0), "node"))
		events = append(events, e)
	}
	return events
}

func TestShipped_OnlyAncestorsExcuseAStep(t *testing.T) {
	_, rules := shipped(t)
	indexed := engine.Index(rules)
	isLoud := func(f engine.Finding) bool { return f.Rule.Level >= 7 }
	for wantsAlert, cases := range map[bool]map[string]func(*auditHost){false: excusedSteps, true: unexcusedSteps} {
		for name, play := range cases {
			h := newAuditHost()
			play(h)
			for way, analyse := range analysisWays {
				e, err := engine.NewIndexed(indexed, engine.Options{})
				check.Must(t, err)
				if got := slices.ContainsFunc(analyse(e, h.events(t)), isLoud); got != wantsAlert {
					t.Errorf("%s, %s: raises an alert: %t", name, way, got)
				}
				check.Must(t, e.Close())
			}
		}
	}
}

// FuzzShipped_Ancestry checks that no record of auditd or Sysmon, between those of an upgrade, causes a panic.
func FuzzShipped_Ancestry(f *testing.F) {
	h := newAuditHost()
	h.upgrade()
	h.write(30, 35, "/etc/cron.d/example", "/bin/sh", "/tmp/example")
	h.sysmon("5-a", 20, "/usr/bin/dash -e example", "")
	for _, message := range h.messages {
		f.Add(strings.TrimPrefix(message, event.Prefix(message)))
	}
	_, rules := shipped(f)
	e, err := engine.New(rules, engine.Options{})
	check.Must(f, err)
	w := e.Worker()
	f.Fuzz(func(_ *testing.T, line string) {
		for _, message := range append(h.messages[:3:3], event.Prefix(h.messages[0])+line) {
			var parsed event.Event
			if parsed.Parse(message, time.Unix(1_800_000_000, 0), "node") == nil {
				w.Analyse(&parsed, false)
			}
		}
	})
}

// BenchmarkShipped_AuditProcess measures the whole analysis of a process that a package's script starts.
func BenchmarkShipped_AuditProcess(b *testing.B) {
	h := newAuditHost()
	h.upgrade()
	for i := range 10000 {
		h.start(30, 100+i, "cp", "-p", "/usr/lib/example", "/var/tmp/example")
	}
	_, rules := shipped(b)
	e, err := engine.New(rules, engine.Options{})
	check.Must(b, err)
	w := e.Worker()
	var parsed event.Event
	for i := 0; b.Loop(); i++ {
		check.Must(b, parsed.Parse(h.messages[i%len(h.messages)], time.Unix(1_800_000_000, 0), "node"))
		w.Analyse(&parsed, false)
	}
}
