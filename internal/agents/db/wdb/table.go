package wdb

// table returns the commands of every database, keyed by a request's first word
// (docs/internals/agentdb.md#the-socket).
func (s *Server) table() map[string]*actor {
	agents := s.newActor(s.agentVerbs())
	agents.dispatch, agents.opens = s.handleAgent, true
	global := s.newActor(s.globalVerbs())
	global.opens = true
	files := s.newActor([]verb{{name: "remove", group: "db", do: s.removeFiles}})
	files.dispatch = s.handleWazuhDB
	mitre := s.newActor([]verb{{name: "sql", group: "db", do: s.mitreSQL}})
	mitre.dispatch = s.handleMitre
	return map[string]*actor{
		"global":  global,
		"agent":   agents,
		"wazuhdb": files,
		"mitre":   mitre,
		"task":    s.newActor(s.taskVerbs()),
	}
}

func (s *Server) globalVerbs() []verb {
	return []verb{
		// Maintenance and raw SQL (docs/internals/agentdb.md#the-socket, docs/reference/databases.md).
		{name: "backup", group: "db", flags: slow, do: s.backup},
		{name: "sql", group: "db", do: s.sql},
		{name: "vacuum", group: "db", flags: argsOptional | slow, do: s.vacuum},
		{name: "get_fragmentation", group: "db", flags: argsOptional, do: s.fragmentation},
		{name: "sleep", group: "db", do: sleep},
		// Agents, their status and their synchronisation (docs/internals/agentdb.md#the-socket).
		{name: "delete-agent", group: "agent", do: s.deleteAgent},
		{name: "disconnect-agents", group: "agent", do: s.disconnectAgents},
		{name: "find-agent", group: "agent", do: s.findAgent},
		{name: "get-agent-info", group: "agent", do: s.byAgentID((*store).AgentInfo)},
		{name: "get-agents-by-connection-status", group: "agent", do: s.agentsByStatus},
		{name: "get-all-agents", group: "agent", do: s.allAgents},
		{name: "get-distinct-groups", group: "agent", flags: argsOptional, do: s.distinctGroups},
		{name: "get-groups-integrity", group: "agent", do: s.groupsIntegrity},
		{name: "recalculate-agent-group-hashes", group: "agent", flags: argsOptional, do: s.recalculate},
		{name: "insert-agent", group: "agent", do: s.insertAgent},
		{name: "reset-agents-connection", group: "agent", do: s.resetConnections},
		{name: "select-agent-group", group: "agent", do: s.byAgentID((*store).AgentGroup)},
		{name: "select-agent-name", group: "agent", do: s.byAgentID((*store).AgentName)},
		{name: "set-agent-groups", group: "agent", do: s.setGroups},
		{name: "sync-agent-groups-get", group: "agent", do: s.syncGroups},
		{name: "sync-agent-info-get", group: "agent", flags: argsOptional, do: s.syncInfo},
		{name: "sync-agent-info-set", group: "agent", do: s.setSyncInfo},
		{name: "update-agent-data", group: "agent", do: s.updateData},
		{name: "update-agent-name", group: "agent", do: s.renameAgent},
		{name: "update-connection-status", group: "agent", do: s.updateConnectionStatus},
		{name: "update-status-code", group: "agent", do: s.updateStatusCode},
		{name: "update-keepalive", group: "agent", do: s.updateKeepalive},
		{name: "list-agents", group: "agent", flags: argsOptional, do: s.listAgents},   // Testudo extension (docs/internals/agentdb.md#verbs-that-only-testudo-has)
		{name: "count-agents", group: "agent", flags: argsOptional, do: s.countAgents}, // Testudo extension (docs/internals/agentdb.md#verbs-that-only-testudo-has)
		// Groups and their members (docs/internals/agentdb.md#groups).
		{name: "get-group-agents", group: "belongs", do: s.agentsOfGroup},
		{name: "select-group-belong", group: "belongs", do: s.byAgentID((*store).GroupsOfAgent)},
		{name: "delete-group", group: "group", do: s.deleteGroup},
		{name: "find-group", group: "group", do: s.findGroup},
		{name: "insert-agent-group", group: "group", do: s.insertGroup},
		{name: "select-groups", group: "group", flags: argsOptional, do: s.groups},
		// Labels (docs/internals/agentdb.md#labels).
		{name: "get-labels", group: "labels", do: s.byAgentID((*store).Labels)},
	}
}

// agentVerbs returns the verbs for the database of a single agent
// (docs/internals/agentdb.md#the-actor-agent).
func (s *Server) agentVerbs() []verb {
	verbs := []verb{
		{name: "begin", group: "db", flags: argsOptional, doAgent: s.agentCommit},
		{name: "close", group: "db", flags: argsOptional, doAgent: s.agentClose},
		{name: "commit", group: "db", flags: argsOptional, doAgent: s.agentCommit},
		{name: "remove", group: "db", flags: argsOptional, doAgent: s.removeFile},
		{name: "sql", group: "db", doAgent: s.agentSQL},
		{name: "vacuum", group: "db", flags: argsOptional | slow, doAgent: s.agentVacuum},
		{name: "get_fragmentation", group: "db", flags: argsOptional, doAgent: s.agentFragmentation},
		{name: "sleep", group: "db", do: sleep},
	}
	// The package agenttable executes the remaining verbs. They are listed for getstats.
	for _, list := range [][2]string{
		{"ciscat", "ciscat"},
		{"rootcheck", "rootcheck"},
		{"sca", "sca"},
		{"sync", "dbsync"},
		{"syscheck", "fim_file fim_registry fim_registry_key fim_registry_value syscheck"},
		{"syscollector", "syscollector_hotfixes syscollector_hwinfo syscollector_network_address syscollector_network_iface " +
			"syscollector_network_protocol syscollector_osinfo syscollector_packages syscollector_ports syscollector_processes " +
			"syscollector_users syscollector_groups syscollector_browser_extensions syscollector_services"},
		{"syscollector.deprecated", "hardware hotfix netaddr netinfo netproto osinfo package port process"},
		{"vulnerability", "vuln_cves"},
	} {
		for _, name := range words(list[1]) {
			verbs = append(verbs, verb{name: name, group: list[0]})
		}
	}
	return verbs
}
