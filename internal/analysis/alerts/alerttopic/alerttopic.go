// Package alerttopic says what an alert is about, from its rule's groups. So the answer also holds
// for Wazuh's and for users' rules.
package alerttopic

import "slices"

// Topic is a family of rules.
type Topic string

// The topics.
const (
	Other      Topic = ""
	Health     Topic = "health" // the cluster's own problems
	Vulnerable Topic = "vulnerable"
	Guessing   Topic = "guessing"
	Probing    Topic = "probing"
	Packages   Topic = "packages"
)

// IsNoise reports whether bots cause most alerts of the topic.
func (t Topic) IsNoise() bool { return t == Guessing || t == Probing }

// Of returns the topic of a rule with these groups.
func Of(groups []string) Topic {
	has := func(names ...string) bool { return HasGroup(groups, names...) }
	switch {
	case has("cluster_health"):
		return Health
	case has("vulnerability-detector"):
		return Vulnerable
	case has("authentication_failures"):
		return Guessing
	case has("web_scan", "multiple_drops", "modsecurity"), has("web") && has("attack", "invalid_request", "invalid_access"):
		return Probing
	case has("dpkg", "yum") && has("config_changed"):
		return Packages
	}
	return Other
}

// HasGroup reports whether groups has at least one of the names.
func HasGroup(groups []string, names ...string) bool {
	return slices.ContainsFunc(groups, func(group string) bool { return slices.Contains(names, group) })
}
