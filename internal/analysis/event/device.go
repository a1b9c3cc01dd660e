package event

// maxDeviceName is the length in bytes of the longest host name that names a device.
const maxDeviceName = 128

// IsSyslog reports whether the event has arrived at a syslog port of this node.
func (e *Event) IsSyslog() bool { return e.Kind == syslogKind && e.AgentID == NodeID }

// Device returns the name of the event's syslog device or HTTP sender, or "" for any other event.
// A syslog device has the host name of its header, or else its address.
func (e *Event) Device() string {
	switch {
	case e.IsFromSender():
		return e.Location
	case !e.IsSyslog():
		return ""
	case e.Hostname == e.machine, e.Hostname == "localhost", len(e.Hostname) > maxDeviceName, !isHost(e.Hostname):
		return e.Location
	case e.Hostname == "last", digitsLength(e.Hostname) == len(e.Hostname): // "last message repeated", or a year
		return e.Location
	}
	return e.Hostname
}
