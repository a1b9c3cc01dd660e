package fakeagent

import (
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"time"

	"testudo/internal/analysis/respond/block"
)

// maxBlocked limits the addresses on an agent's list.
const maxBlocked = 10_000

// firewall simulates wazuh-execd with firewall-drop or netsh.exe, for the commands of blocks
// (see package block).
type firewall struct {
	isWindows, isBroken bool
	offer               func(event []byte) bool

	mu     sync.Mutex
	timers map[string]*time.Timer // by address
}

// Blocks reports whether the agent's firewall would drop the packets of an address.
func (a *Agent) Blocks(address string) bool {
	a.firewall.mu.Lock()
	defer a.firewall.mu.Unlock()
	return a.firewall.timers[address] != nil && !a.firewall.isBroken
}

// reset ends all blocks without a line that reaches a node, as a restart does.
func (f *firewall) reset() {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, timer := range f.timers {
		timer.Stop()
	}
	f.timers = nil
}

// timeoutOf returns the timeout of a command in the text of ar.conf.
func timeoutOf(name, commands string) (_ time.Duration, isListed bool) {
	for line := range strings.Lines(commands) {
		fields := strings.Split(strings.TrimSpace(line), " - ")
		if len(fields) == 3 && fields[0] == name {
			seconds, err := strconv.Atoi(fields[2])
			return time.Duration(seconds) * time.Second, err == nil
		}
	}
	return 0, false
}

// run carries out a node's command, if ar.conf lists it.
func (f *firewall) run(message []byte, commands string) {
	var c struct {
		Command    string
		Parameters struct{ Alert json.RawMessage }
	}
	if json.Unmarshal(message, &c) != nil || !strings.HasPrefix(c.Command, block.CommandPrefix) {
		return
	}
	var alert struct{ Data struct{ SrcIP string } }
	timeout, isListed := timeoutOf(c.Command, commands)
	if !isListed || json.Unmarshal(c.Parameters.Alert, &alert) != nil {
		return
	}
	address := alert.Data.SrcIP

	f.mu.Lock()
	defer f.mu.Unlock()
	earlier := f.timers[address]
	switch {
	case earlier != nil:
		earlier.Stop()
		f.log("Starting", f.input("add", c.Parameters.Alert), f.input("abort", c.Parameters.Alert), "Aborted")
	case len(f.timers) >= maxBlocked:
		return
	default:
		f.log("Starting", f.input("add", c.Parameters.Alert), f.input("continue", c.Parameters.Alert))
		f.logEnd()
	}
	if f.timers == nil {
		f.timers = map[string]*time.Timer{}
	}
	var timer *time.Timer
	timer = time.AfterFunc(timeout, func() {
		f.mu.Lock()
		defer f.mu.Unlock()
		if f.timers[address] == timer {
			delete(f.timers, address)
			f.log("Starting", f.input("delete", c.Parameters.Alert))
			f.logEnd()
		}
	})
	f.timers[address] = timer
}

func (f *firewall) program() string {
	if f.isWindows {
		return "active-response/bin/netsh.exe"
	}
	return "active-response/bin/firewall-drop"
}

// input returns the line that the program gets from wazuh-execd.
func (f *firewall) input(command string, alert []byte) string {
	return fmt.Sprintf(`{"version":1,"origin":{"name":"testudo","module":"wazuh-execd"},"command":%q,`+
		`"parameters":{"extra_args":[],"alert":%s,"program":%q}}`, command, alert, f.program())
}

func (f *firewall) logEnd() {
	switch {
	case f.isBroken && f.isWindows:
		f.log(`{"message":"Active response may not have an effect","firewall":{},"status":"inactive","script":"netsh"}`, "Ended")
	case f.isBroken:
		f.log("The iptables file 'iptables' is not accessible: No such file or directory (2)")
	default:
		f.log("Ended")
	}
}

// log sends lines of active-responses.log.
func (f *firewall) log(lines ...string) {
	location := "/var/ossec/logs/active-responses.log"
	if f.isWindows {
		location = `active-response\active-responses.log`
	}
	for _, line := range lines {
		f.offer(fmt.Appendf(nil, "1:%s:%s %s: %s", location, time.Now().Format("2006/01/02 15:04:05"), f.program(), line))
	}
}
