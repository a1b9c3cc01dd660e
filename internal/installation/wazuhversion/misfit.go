package wazuhversion

import (
	"fmt"
	"strings"

	"testudo/internal/installation/layout"
)

// Misfit is a warning or notice about a node's version. It never keeps the node from
// starting.
type Misfit struct {
	Text, Remedy string // each starts in lower case and has no full stop
	Harmless     bool   // the node works as intended
}

const setAuto = "set version in etc/testudo.yaml to auto"

// RefusalRemedy returns advice for the operator of a worker that was refused by a master of
// the given release.
func RefusalRemedy(master Release) string {
	if !master.IsSupported() {
		return "use a master that Testudo supports: " + SupportedRange
	}
	return fmt.Sprintf("%s or %s, and restart the node", setAuto, master)
}

// DottedName says why a master refuses a worker's name with error 3060.
const DottedName = "Wazuh masters of 4.14.6 and later refuse a worker with a dot in its name"

// RenameRemedy returns the advice for an operator whose worker has a dot in its name.
func RenameRemedy(name string) string {
	return fmt.Sprintf("set <node_name> in etc/ossec.conf to a name without a dot, such as %s, and restart the node", strings.ReplaceAll(name, ".", "-"))
}

// Misfits returns the warnings and notices about the choice.
func (c Choice) Misfits() (list []Misfit) {
	add := func(harmless bool, remedy, format string, args ...any) {
		list = append(list, Misfit{fmt.Sprintf(format, args...), remedy, harmless})
	}
	switch {
	case !c.Presented.IsSupported():
		add(false, setAuto, "the node presents version %s, but Testudo supports only %s", c.Presented, SupportedRange)
	case c.Presented.IsUntested():
		add(true, "upgrade Testudo if something fails",
			"the node presents version %s, which this Testudo wasn't tested with and treats like %s", c.Presented, Newest)
	}
	if c.Refused {
		add(false, RefusalRemedy(c.Master), "the master has version %s and refused this node's version %s at the last attempt", c.Master, c.Presented)
	}
	switch {
	case !strings.Contains(c.Worker, "."):
	case c.RefusedName == c.Worker:
		add(false, RenameRemedy(c.Worker), "the master refused the name %s at the last attempt: %s", c.Worker, DottedName)
	case c.Presented.RefusesDottedNames(), c.Installed.RefusesDottedNames(), c.Master.RefusesDottedNames():
		add(true, "unless the master runs Testudo, "+RenameRemedy(c.Worker), "this worker is called %s, and %s", c.Worker, DottedName)
	}
	switch {
	case c.Stored().Compare(c.Presented) < 0:
		remedy := "upgrade or remove the installation"
		if c.IsFixed() {
			remedy += ", or " + setAuto
		}
		if c.Installed.Compare(Baseline) < 0 {
			add(true, remedy, "the node presents version %s and writes the databases of %s, which the installed Wazuh %s may not read", c.Presented, Baseline, c.Installed)
		} else {
			add(true, remedy, "the node presents version %s, but keeps its databases and sockets as the installed Wazuh %s expects them", c.Presented, c.Installed)
		}
	case c.IsFixed() && c.Installed.Compare(c.Presented) > 0:
		add(false, fmt.Sprintf("%s or %s", setAuto, c.Installed),
			"the node presents version %s, but the installed Wazuh is %s, whose daemons may need newer databases and sockets", c.Presented, c.Installed)
	}
	if c.damage != nil {
		add(true, "delete the file; the node learns its cluster's version again", "%s is ignored: %v",
			layout.SavedVersion, c.damage)
	}
	if c.badFirst != nil {
		add(true, "delete the file; if the node refuses agents then, set version in etc/testudo.yaml", "%s is ignored: %v", FirstPath, c.badFirst)
	}
	return list
}
