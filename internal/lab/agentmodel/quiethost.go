package agentmodel

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"testudo/internal/lab/eventmix"
	"testudo/internal/lab/fakeagent"
)

// quietFiles is the number of files that a default agent monitors on a small server.
const quietFiles = 3000

// quietHost is a Linux server on which nobody installs or edits anything, as a default agent of
// Wazuh 4.14 sees it.
type quietHost struct {
	random    *rand.Rand
	files     *Table
	inventory []*Table // in the order in which the agent checks them
	policy    *policy
	clock     int // Unix time of the last synchronisation, which is also its id
}

func newQuietHost(random *rand.Rand, fileCount, now int) *quietHost {
	table := func(k *kind, rows int) *Table { return newTable(k, 1, rows) }
	return &quietHost{
		random: random,
		files:  table(files, fileCount),
		inventory: []*Table{
			table(hardware, 1), table(system, 1),
			table(networkInterface, 1), table(networkProtocol, 1), table(networkAddress, 1),
			table(packages, 700), table(hotfixes, 0), table(sockets, 30), table(processes, 150),
			table(groups, 55), table(users, 30), table(services, 120), table(browserExtensions, 0),
		},
		policy: newPolicy(random),
		clock:  now,
	}
}

// copyTables returns all tables as they are now.
func (h *quietHost) copyTables() []*Table {
	tables := append([]*Table{h.files}, h.inventory...)
	for i, t := range tables {
		tables[i] = &Table{kind: t.kind, rows: slices.Clone(t.rows), seed: t.seed, next: t.next}
	}
	return tables
}

// states returns the messages that store all rows of tables.
func states(tables ...*Table) (messages []eventmix.Event) {
	for _, t := range tables {
		for i := range t.Len() {
			messages = append(messages, t.State(i))
		}
	}
	return messages
}

// policyResults returns the messages that store the result of each check.
func (h *quietHost) policyResults() []eventmix.Event {
	messages := make([]eventmix.Event, policyChecks)
	for i := range messages {
		messages[i] = h.policy.check(i)
	}
	return messages
}

// checksums returns the messages that start a new synchronisation of tables.
func (h *quietHost) checksums(tables ...*Table) []eventmix.Event {
	h.clock++
	messages := make([]eventmix.Event, len(tables))
	for i, t := range tables {
		check := fakeagent.FirstCheck(t, h.clock)
		messages[i] = t.message(check.Type, check.Data())
	}
	return messages
}

// scanInventory returns the changes of an hour. The agent's checksum of a row covers all its
// counters, and that of the operating system is the time of the scan.
func (h *quietHost) scanInventory() (messages []eventmix.Event) {
	for _, t := range h.inventory {
		n := t.Len()
		switch t.kind {
		case hardware, system, networkInterface:
			messages = append(messages, t.Modify(0))
		case sockets:
			messages = changeRows(h.random, messages, t, 0, n/10)
		case processes:
			messages = changeRows(h.random, messages, t, n/3, n/10)
		}
	}
	return messages
}

// scanSecurity returns the messages of syscheck, rootcheck and SCA for scans that find nothing new.
func (h *quietHost) scanSecurity() []eventmix.Event {
	syscheck := func(step string) eventmix.Event {
		text := fmt.Appendf(nil, `{"type":"scan_%s","data":{"timestamp":%d}}`, step, h.clock)
		return eventmix.Event{Queue: fileQueue, Location: "syscheck", Text: text}
	}
	rootcheck := func(step string) eventmix.Event {
		return eventmix.Event{Queue: '9', Location: "rootcheck", Text: []byte(step + " rootcheck scan.")}
	}
	h.policy.scans++
	return append(h.policy.conclusion(), syscheck("start"), rootcheck("Starting"), syscheck("end"), rootcheck("Ending"))
}

const (
	diskUsage = `Filesystem     1024-blocks     Used Available Capacity Mounted on
udev               8166212        0   8166212       0% /dev
tmpfs              1637444      812   1636632       1% /run
/dev/sda1         82317456 21873120  56980212      28% /
tmpfs              8187204        0   8187204       0% /dev/shm
tmpfs                 5120        0      5120       0% /run/lock
/dev/sda15          126678    11840    114838      10% /boot/efi`

	listeningPorts = `tcp 0.0.0.0:22 0.0.0.0:* 612/sshd
tcp6 :::22 :::* 612/sshd
tcp 127.0.0.1:25 0.0.0.0:* 931/master
udp 0.0.0.0:68 0.0.0.0:* 455/dhclient
tcp 0.0.0.0:80 0.0.0.0:* 702/nginx
udp 127.0.0.1:323 0.0.0.0:* 588/chronyd
tcp 0.0.0.0:443 0.0.0.0:* 702/nginx
tcp 127.0.0.1:5432 0.0.0.0:* 745/postgres`
)

// commandOutputs returns the output of the commands in a default ossec.conf. Each line of df is a
// message of its own.
func commandOutputs() (messages []eventmix.Event) {
	add := func(command, output string) {
		text := fmt.Appendf(nil, "ossec: output: '%s':%s", command, output)
		messages = append(messages, eventmix.Event{Queue: logQueue, Location: command, Text: text})
	}
	for line := range strings.SplitSeq(diskUsage, "\n") {
		add("df -P", " "+line)
	}
	add("netstat listening ports", "\n"+listeningPorts)

	var logins strings.Builder
	for day := 20; day > 0; day-- {
		fmt.Fprintf(&logins, "\ndeploy   pts/0        10.0.0.17        Mon Dec %2d 09:12 - 09:40  (00:28)", day)
	}
	add("last -n 20", logins.String()+"\nwtmp begins Mon Dec  1 08:00:01 2025")
	return messages
}
