package wazuhversion

import "time"

// This file holds the release-dependent behaviour of the agent port and the enrolment port
// (docs/reference/wazuh.md#agents-of-later-releases).

// DisconnectionTime returns the default of agents_disconnection_time.
func (r Release) DisconnectionTime() time.Duration {
	if r.Since(4, 13, 0) {
		return 15 * time.Minute
	}
	return 10 * time.Minute
}

// ChecksAgentVersions reports whether a manager can refuse an agent that is newer than itself.
func (r Release) ChecksAgentVersions() bool { return r == Release{} || r.Since(4, 6, 0) }

// AllowsHigherVersions returns the default of allow_higher_versions.
func (r Release) AllowsHigherVersions() bool { return r != Release{} && !r.Since(4, 7, 0) }

// RefusesAgentsOf reports whether a manager with its default settings refuses agents of
// another release.
func (r Release) RefusesAgentsOf(other Release) bool {
	return !r.AllowsHigherVersions() && !r.Since(other.Major, other.Minor, 0)
}

// ReadsServicePacks reports whether the service pack in an OS version, such as the 7 in
// "15-SP7", is stored as os_minor.
func (r Release) ReadsServicePacks() bool { return r.Since(4, 14, 3) }

// HasControlQueue reports whether wazuh-remoted's statistics count the control messages that
// wait for the database.
func (r Release) HasControlQueue() bool { return r.Since(4, 13, 0) }

// ReportsTrueOptions reports whether wazuh-remoted reports the configured recv_timeout and
// merge_shared. Earlier releases report recv_timeout as 0 and invert merge_shared.
func (r Release) ReportsTrueOptions() bool { return r.Since(4, 14, 1) }

// JoinsRefusals reports whether the enrolment port sends a refusal as one message, not two.
func (r Release) JoinsRefusals() bool { return r.Since(4, 13, 0) }

// RefusesHiddenNames reports whether the enrolment port refuses an agent's name that begins
// with a dot.
func (r Release) RefusesHiddenNames() bool { return r.Since(4, 14, 6) }

// RestrictsEnrolledGroups reports whether agents may enrol only in groups whose names
// consist of letters, digits, '.', '_' and '-'.
func (r Release) RestrictsEnrolledGroups() bool {
	return r.Since(4, 14, 5) || r.Since(4, 10, 4) && !r.Since(4, 11, 0)
}

// RefusesMorePlatforms reports whether the platforms "solaris", "suse" 11 and "ol" 5 can't
// be upgraded.
func (r Release) RefusesMorePlatforms() bool { return r.Since(4, 9, 0) }
