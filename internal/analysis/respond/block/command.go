package block

import (
	"fmt"
	"net/netip"
	"strings"
	"time"
)

// CommandPrefix starts the names of the commands in ar.conf. The timeout in seconds follows.
const CommandPrefix = "testudo-block"

// LiftTimeout is the timeout of the command that lifts a block. An agent can't be told to undo a
// command, but a second command for the same address replaces the first one's timeout.
const LiftTimeout = time.Second

// Timeouts lists the timeouts of the commands that block, shortest first. They are few, because an
// agent has room for only 64 names in ar.conf.
var Timeouts = []time.Duration{time.Minute, 5 * time.Minute, 15 * time.Minute, time.Hour, 2 * time.Hour, 4 * time.Hour, 8 * time.Hour, day}

// programs lists the agents' programs that block an address. Under one name, each agent takes the
// program that it has.
var programs = []string{"firewall-drop", "netsh.exe"}

func commandName(timeout time.Duration) string {
	return fmt.Sprintf("%s%d", CommandPrefix, timeout/time.Second)
}

// CommandFile is the name of the agents' list of commands, in their shared directory.
const CommandFile = "ar.conf"

// WithCommands returns the text of a CommandFile with the lines that blocks need. They come last, so
// that they take no response's place among an agent's 64 names.
func WithCommands(text string) string {
	var lines strings.Builder
	for line := range strings.Lines(text) {
		lines.WriteString(strings.TrimSuffix(line, "\n") + "\n")
	}
	for _, timeout := range append([]time.Duration{LiftTimeout}, Timeouts...) {
		for _, program := range programs {
			fmt.Fprintf(&lines, "%s - %s - %d\n", commandName(timeout), program, timeout/time.Second)
		}
	}
	return lines.String()
}

// Command makes an agent block an address until a timeout has passed.
type Command struct {
	IP      netip.Addr    `json:"ip"`
	Timeout time.Duration `json:"timeout"` // LiftTimeout, or one of Timeouts
	Tag     uint32        `json:"tag"`     // comes back in the agent's Report; not 0
}

// Message returns the message for the agent.
func (c Command) Message() []byte {
	return fmt.Appendf(nil, `#!-execd {"version":1,"origin":{"name":"testudo","module":"testudo"},"command":%q,`+
		`"parameters":{"extra_args":[],"alert":{"testudo_block":%d,"data":{"srcip":"%s"}}}}`,
		commandName(c.Timeout), c.Tag, c.IP.WithZone(""))
}
