package webui

// views returns all routes of the web UI that need a logged-in user.
func (h *Handler) views() []view {
	return append(h.adminViews(), []view{
		{pattern: "GET /{$}", section: "Overview", withoutMaster: true, serve: h.overview},
		{pattern: "GET /page/nodes", section: "Nodes", withoutMaster: true, sharesUpdates: true, serve: h.nodes},
		{pattern: "GET /page/nodes/{name}", section: "Nodes", withoutMaster: true, sharesUpdates: true, serve: h.node},
		{pattern: "GET /page/groups", section: "Groups", sharesUpdates: true, serve: h.groups},
		{pattern: "POST /page/groups", section: "Groups", serve: h.createGroup},
		{pattern: "GET /page/groups/{name}", section: "Groups", serve: h.groupMembers},
		{pattern: "POST /page/groups/{name}", section: "Groups", serve: h.groupMembers},
		{pattern: "GET /page/groups/{name}/add", section: "Groups", serve: h.groupCandidates},
		{pattern: "POST /page/groups/{name}/add", section: "Groups", serve: h.groupCandidates},
		{pattern: "GET /page/groups/{name}/configuration", section: "Groups", serve: h.editGroupFile},
		{pattern: "POST /page/groups/{name}/configuration", section: "Groups", maxForm: maxDraftForm, keepsDraft: true, serve: h.editGroupFile},
		{pattern: "GET /page/rules", section: "Rules", sharesUpdates: true, serve: h.rules},
		{pattern: "GET /page/rules/new", section: "Rules", serve: h.newRuleFile},
		{pattern: "GET /page/rules/file", section: "Rules", serve: h.editRuleFile},
		{pattern: "POST /page/rules/file", section: "Rules", maxForm: maxDraftForm, keepsDraft: true, serve: h.editRuleFile},
		{pattern: "GET /page/rules/silences", section: "Rules", serve: h.silences},
		{pattern: "POST /page/rules/silences", section: "Rules", serve: h.silences},
		{pattern: "GET /page/rules/search", section: "Rules", serve: h.searchRules},
		{pattern: "GET /page/rules/try", section: "Rules", serve: h.tryLogs},
		{pattern: "POST /page/rules/try", section: "Rules", maxForm: maxTrialForm, serve: h.tryLogs},
		{pattern: "GET /page/rules/{id}", section: "Rules", serve: h.rule},
		{pattern: "POST /page/signout/everywhere", serve: h.logOutEverywhere},

		{pattern: "GET /page/alerts", section: "Alerts", sharesUpdates: true, serve: h.alerts},
		{pattern: "GET /page/alerts/export", section: "Alerts", serve: h.exportAlerts},
		{pattern: "GET /page/alerts/{node}/{position}", section: "Alerts", sharesUpdates: true, serve: h.alert},
		{pattern: "POST /page/inbox/{action}", section: "Alerts", maxForm: maxDraftForm, keepsDraft: true, serve: h.triage},
		{pattern: "GET /page/agents", section: "Agents", serve: h.agents},
		{pattern: "GET /page/agents/{id}", section: "Agents", serve: h.agent},
		{pattern: "POST /page/agents/{id}/restart", section: "Agents", serve: h.restartAgent},
		{pattern: "POST /page/agents/{id}/move", section: "Agents", serve: h.moveAgent},
		{pattern: "POST /page/agents/{id}/join", section: "Agents", serve: h.joinGroup},
		{pattern: "GET /page/agents/add", section: "Agents", serve: h.addAgent},
		{pattern: "GET /page/agents/{id}/timeline", section: "Agents", isCostly: true, serve: h.agentTimeline},
		{pattern: "GET /page/agents/{id}/system", section: "Agents", serve: h.agentSystem},
		{pattern: "GET /page/agents/{id}/{report}", section: "Agents", serve: h.agentReport},
		{pattern: "GET /page/agents/{id}/policies/{policy}", section: "Agents", serve: h.agentChecks},
		{pattern: "GET /page/agents/{id}/vulnerabilities", section: "Agents", isCostly: true, serve: h.vulnerabilities},
		{pattern: "GET /page/agents/{id}/vulnerabilities/{list}", section: "Agents", isCostly: true, serve: h.vulnerabilities},

		{pattern: "GET /page/vulnerabilities", section: "Vulnerabilities", isCostly: true, serve: h.vulnerabilities},
		{pattern: "GET /page/vulnerabilities/{list}", section: "Vulnerabilities", isCostly: true, serve: h.vulnerabilities},
		{pattern: "GET /page/vulnerabilities/acceptances", section: "Vulnerabilities", serve: h.acceptances},
		{pattern: "GET /page/vulnerabilities/accept", section: "Vulnerabilities", serve: h.accept},
		{pattern: "POST /page/vulnerabilities/accept", section: "Vulnerabilities", maxForm: maxForm, serve: h.accept},
		{pattern: "POST /page/vulnerabilities/revoke", section: "Vulnerabilities", serve: h.revoke},

		{pattern: "GET /page/fleet", section: "Fleet", isCostly: true, serve: h.fleet},
		{pattern: "GET /page/fleet/{topic}", section: "Fleet", isCostly: true, serve: h.fleet},
		{pattern: "GET /page/fleet/{topic}/agents", section: "Fleet", isCostly: true, serve: h.fleet},

		{pattern: "GET /page/address", section: "Alerts", isCostly: true, serve: h.addressView},
		{pattern: "GET /page/account", section: "Alerts", isCostly: true, serve: h.accountView},
		{pattern: "GET /page/host", section: "Agents", isCostly: true, serve: h.hostView},
		{pattern: "GET /page/find", isCostly: true, serve: h.find},

		{pattern: "GET /page/report", section: "Report", isCostly: true, serve: h.periodReport},

		{pattern: "GET /page/blocks", section: "Blocks", serve: h.blocks},
		{pattern: "GET /page/blocks/new", section: "Blocks", repeats: "agent", serve: h.newBlock},
		{pattern: "POST /page/blocks/new", section: "Blocks", maxForm: maxForm, serve: h.newBlock},
		{pattern: "GET /page/blocks/{id}", section: "Blocks", serve: h.block},
		{pattern: "POST /page/blocks/{id}/lift", section: "Blocks", serve: h.liftBlock},

		{pattern: "GET /page/sources", section: "Sources", serve: h.sources},
		{pattern: "POST /page/sources/{id}/accept", section: "Sources", serve: h.acceptSource},
		{pattern: "GET /page/coverage", section: "Coverage", serve: h.coverage},
		{pattern: "GET /page/coverage/rules", section: "Coverage", serve: h.coverageRules},
		{pattern: "POST /page/coverage/accept", section: "Coverage", serve: h.acceptKind},
		{pattern: "POST /page/coverage/revoke", section: "Coverage", serve: h.revokeKind},

		{pattern: "GET /page/silence/{node}/{position}", section: "Alerts", serve: h.silence},
		{pattern: "POST /page/silence/{node}/{position}", section: "Alerts", maxForm: maxForm, serve: h.silence},

		{pattern: "GET /page/trusted", section: "Blocks", serve: h.trusted},
		{pattern: "GET /page/trusted/new", section: "Blocks", serve: h.newTrusted},
		{pattern: "POST /page/trusted/new", section: "Blocks", maxForm: maxForm, serve: h.newTrusted},
		{pattern: "POST /page/trusted/remove", section: "Blocks", serve: h.removeTrusted},

		{pattern: "GET /page/settings/tokens", section: "Settings", serve: h.apiTokens},
		{pattern: "POST /page/settings/tokens/remove", section: "Settings", serve: h.removeAPIToken},
		{pattern: "GET /page/settings", section: "Settings", serve: h.settings},
		{pattern: "POST /page/settings", section: "Settings", maxForm: maxSettingsForm, serve: h.saveSettings},
		{pattern: "POST /page/checklist/dismiss", section: "Settings", serve: h.dismissItem},
		{pattern: "POST /page/checklist/restore", section: "Settings", serve: h.restoreItem},

		{pattern: "GET /page/help/{$}", section: "Help", withoutMaster: true, serve: h.helpContents},
		{pattern: "GET /page/help/{file...}", section: "Help", withoutMaster: true, serve: h.help},

		{pattern: "GET /page/", serve: notFound},
	}...)
}

// adminViews returns the routes about users, roles, destinations and senders, and those that remove and upgrade agents.
func (h *Handler) adminViews() []view {
	return []view{
		{pattern: "GET /page/password", serve: h.ownPassword},
		{pattern: "POST /page/password", serve: h.ownPassword},
		{pattern: "GET /page/agents/remove", section: "Agents", repeats: "agent", serve: h.confirmRemoval},
		{pattern: "POST /page/agents/remove", section: "Agents", serve: h.removeAgents},
		{pattern: "GET /page/agents/upgrades", section: "Agents", serve: h.upgrades},
		{pattern: "POST /page/agents/upgrades", section: "Agents", serve: h.upgrades},
		{pattern: "GET /page/settings/destinations", section: "Settings", serve: h.destinations},
		{pattern: "GET /page/settings/destinations/new", section: "Settings", serve: h.newDestination},
		{pattern: "POST /page/settings/destinations/new", section: "Settings", maxForm: maxDestinationForm, serve: h.newDestination},
		{pattern: "POST /page/settings/destinations/edit", section: "Settings", serve: h.editDestination},
		{pattern: "POST /page/settings/destinations/test", section: "Settings", serve: h.testDestination},
		{pattern: "POST /page/settings/destinations/remove", section: "Settings", serve: h.removeDestination},
		{pattern: "GET /page/settings/users", section: "Settings", serve: h.users},
		{pattern: "GET /page/settings/users/new", section: "Settings", serve: h.newUser},
		{pattern: "POST /page/settings/users/new", section: "Settings", serve: h.newUser},
		{pattern: "GET /page/settings/users/user", section: "Settings", serve: h.user},
		{pattern: "POST /page/settings/users/roles", section: "Settings", serve: h.changeRoles},
		{pattern: "POST /page/settings/users/password", section: "Settings", serve: h.setPassword},
		{pattern: "POST /page/settings/users/remove", section: "Settings", serve: h.removeUser},
		{pattern: "GET /page/settings/roles", section: "Settings", serve: h.roles},
		{pattern: "GET /page/settings/roles/new", section: "Settings", serve: h.newRole},
		{pattern: "POST /page/settings/roles/new", section: "Settings", serve: h.newRole},
		{pattern: "POST /page/settings/roles/remove", section: "Settings", serve: h.removeRole},
		{pattern: "GET /page/settings/senders", section: "Settings", serve: h.senders},
		{pattern: "POST /page/settings/senders", section: "Settings", serve: h.addSender},
		{pattern: "POST /page/settings/senders/remove", section: "Settings", serve: h.removeSender},
	}
}
