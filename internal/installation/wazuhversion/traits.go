package wazuhversion

// GlobalSchema returns the schema version of global.db that a node of this release writes.
// Testudo writes none older than that of [Baseline].
func (r Release) GlobalSchema() int {
	if r.Since(4, 13, 0) {
		return 7
	}
	return 6
}

// AgentSchema is like GlobalSchema for the agents' own databases.
func (r Release) AgentSchema() int {
	switch {
	case r.Since(4, 14, 0):
		return 16
	case r.Since(4, 13, 0):
		return 15
	case r.Since(4, 8, 0):
		return 14
	}
	return 13
}

// HasStatesObject reports whether this release sends agent states as one JSON object
// instead of a list of chunks.
func (r Release) HasStatesObject() bool { return r.Since(4, 13, 0) }

// RefusesOrphanLabels reports whether wazuh-db fails to store a label of an unknown agent.
func (r Release) RefusesOrphanLabels() bool { return r.Since(4, 7, 4) }

// HasDatabaseHTTP reports whether programs of this release use the agent database's HTTP
// socket.
func (r Release) HasDatabaseHTTP() bool { return r.Since(4, 13, 0) }

// HasRulesetReload reports whether wazuh-analysisd reloads its ruleset on request.
func (r Release) HasRulesetReload() bool { return r.Since(4, 13, 0) }

// RefusesDottedNames reports whether a master refuses workers with a dot in their name.
func (r Release) RefusesDottedNames() bool { return r.Since(4, 14, 6) }

// HasLongGroupHashes reports whether the hash of an agent's groups has 32 digits. Testudo knows only
// the hash with 8 (docs/reference/wazuh.md#releases-from-41410-on).
func (r Release) HasLongGroupHashes() bool { return r.Since(4, 14, 10) }

// LimitsMessages reports whether a node refuses messages and chunked payloads above 256
// MiB.
func (r Release) LimitsMessages() bool { return r.Since(4, 14, 5) }

// LimitsInflation reports whether a node refuses a bundle that exceeds max_zip_size after
// decompression.
func (r Release) LimitsInflation() bool { return r.Since(4, 14, 7) }

// CapitalisesSCA reports whether the API's messages have "SCA" in place of "sca".
func (r Release) CapitalisesSCA() bool { return r.Since(4, 9, 0) }

// HasNamesWithGroups reports whether the master must send an agent's name along with its
// groups. Without the name, a worker's wazuh-db deletes the agent's groups and stores no
// new ones.
func (r Release) HasNamesWithGroups() bool { return r.Since(4, 13, 0) }

// HasAgentsContext reports whether wazuh-db knows "get-all-agents context".
func (r Release) HasAgentsContext() bool { return r.Since(4, 8, 0) }

// ReportsGrouplessAgents reports whether wazuh-db's "delete-group" answers with an error if
// it leaves an agent without any group.
func (r Release) ReportsGrouplessAgents() bool { return r.Since(4, 8, 0) }

// ChecksInsertedGroups reports whether wazuh-db refuses to insert an agent with an invalid
// group name.
func (r Release) ChecksInsertedGroups() bool {
	return r.Since(4, 14, 5) || r.Since(4, 10, 4) && !r.Since(4, 11, 0)
}

// ListsInStatistics reports whether wazuh-db's statistics include the given "agent" command
// (verb) in this release.
func (r Release) ListsInStatistics(verb string) bool {
	switch verb {
	case "vuln_cves":
		return !r.Since(4, 8, 0)
	case "syscollector_users", "syscollector_groups", "syscollector_browser_extensions", "syscollector_services":
		return r.Since(4, 14, 0)
	}
	return true
}

// FailsOnEarlyResult reports whether a master logs an error when a worker sends the result
// of its first full group sync too quickly.
func (r Release) FailsOnEarlyResult() bool { return r.Since(4, 8, 0) }
