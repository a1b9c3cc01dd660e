package agentless

import (
	"testudo/internal/installation/config"
	"testudo/internal/platform/jsontext"
)

// ConfigSection returns a section of the active configuration as wazuh-agentlessd reports
// it to the API, or nil if there is no such section.
func ConfigSection(checks []config.AgentlessCheck, section string) *jsontext.Object {
	if section != "agentless" {
		return nil
	}
	list := make([]*jsontext.Object, len(checks))
	for i, check := range checks {
		hosts := make([]string, len(check.Hosts))
		for j, host := range check.Hosts {
			hosts[j] = map[string]string{"": " ", "use_su": "s", "use_sudo": "o"}[host.Become] + host.Name
		}
		o := new(jsontext.Object)
		o.Add("host", hosts)
		o.Add("port", 0)
		o.Add("frequency", int(check.Frequency.Seconds()))
		o.Add("state", map[bool]string{false: "periodic", true: "periodic_diff"}[check.Diff])
		o.Add("arguments", check.Arguments.Reveal())
		o.Add("type", check.Script)
		list[i] = o
	}
	answer := new(jsontext.Object)
	answer.Add("agentless", list)
	return answer
}
