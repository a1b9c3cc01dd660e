package wazuhversion

import "cmp"

// This file lists how the distributed API differs between releases
// (docs/internals/dapi.md#other-releases).

// span is the range of releases that have a feature. A zero bound means no limit at that
// end.
type span struct{ since, before Release }

var (
	since460  = span{since: Release{4, 6, 0}}
	since4140 = span{since: Release{4, 14, 0}}
	before480 = span{before: Release{4, 8, 0}}
)

// calls lists the features of the distributed API that only some releases have. A key is
// "FUNCTION", "FUNCTION ARGUMENT" or "FUNCTION ARGUMENT=VALUE". The table omits functions
// that are never sent to another node, and arguments that a method such as HasOldArguments
// covers.
var calls = map[string]span{
	"wazuh.agent.get_agent_groups q":                     since460,
	"wazuh.agent.get_agent_groups select":                since460,
	"wazuh.agent.get_agent_groups distinct":              since460,
	"wazuh.agent.get_agents distinct":                    since460,
	"wazuh.agent.get_agents_in_group distinct":           since460,
	"wazuh.agent.get_group_files q":                      since460,
	"wazuh.agent.get_group_files select":                 since460,
	"wazuh.agent.get_group_files distinct":               since460,
	"wazuh.cdb_list.get_lists q":                         since460,
	"wazuh.cdb_list.get_lists distinct":                  since460,
	"wazuh.cluster.get_nodes_info distinct":              since460,
	"wazuh.decoder.delete_decoder_file relative_dirname": since460,
	"wazuh.decoder.get_decoder_file relative_dirname":    since460,
	"wazuh.decoder.upload_decoder_file relative_dirname": since460,
	"wazuh.manager.ossec_log select":                     since460,
	"wazuh.manager.ossec_log distinct":                   since460,
	"wazuh.manager.read_ossec_conf distinct":             since460,
	"wazuh.rule.delete_rule_file relative_dirname":       since460,
	"wazuh.rule.get_rule_file relative_dirname":          since460,
	"wazuh.rule.upload_rule_file relative_dirname":       since460,
	"wazuh.security.get_policies q":                      since460,
	"wazuh.security.get_policies distinct":               since460,
	"wazuh.security.get_roles q":                         since460,
	"wazuh.security.get_roles distinct":                  since460,
	"wazuh.security.get_rules q":                         since460,
	"wazuh.security.get_rules distinct":                  since460,
	"wazuh.security.get_users q":                         since460,
	"wazuh.security.get_users distinct":                  since460,
	"wazuh.syscollector.get_item_agent distinct":         since460,

	"wazuh.vulnerability.get_agent_cve":          before480,
	"wazuh.vulnerability.get_inventory_summary":  before480,
	"wazuh.vulnerability.last_scan":              before480,
	"wazuh.vulnerability.run_vulnerability_scan": before480,

	"wazuh.manager.get_update_information":    {since: Release{4, 8, 0}},
	"wazuh.agent.get_file_conf raw":           {since: Release{4, 9, 0}},
	"wazuh.agent.upgrade_agents package_type": {since: Release{4, 9, 0}},
	"wazuh.agent.check_uninstall_permission":  {since: Release{4, 10, 0}},
	"wazuh.agent.get_agents_summary":          {since: Release{4, 13, 0}},
	"wazuh.analysis.reload_ruleset":           {since: Release{4, 13, 0}},

	"wazuh.syscollector.get_item_agent element_type=users":              since4140,
	"wazuh.syscollector.get_item_agent element_type=groups":             since4140,
	"wazuh.syscollector.get_item_agent element_type=services":           since4140,
	"wazuh.syscollector.get_item_agent element_type=browser_extensions": since4140,
}

// WhyNoCall returns "" if a node of this release accepts the feature from another node, and
// otherwise the reason, such as "needs Wazuh 4.13.0 or later". feature has the form
// "FUNCTION", "FUNCTION ARGUMENT" or "FUNCTION ARGUMENT=VALUE", where FUNCTION is qualified
// by its module, as in "wazuh.agent.get_full_overview".
func (r Release) WhyNoCall(feature string) string {
	r = cmp.Or(r, Baseline)
	switch s := calls[feature]; {
	case r.Compare(s.since) < 0:
		return "needs Wazuh " + s.since.String() + " or later"
	case s.before != Release{} && r.Compare(s.before) >= 0:
		return "was removed in Wazuh " + s.before.String()
	case r.runsOnlyExposed() && (feature == "wazuh.agent.get_full_overview" || feature == "wazuh.manager.get_update_information"):
		return "runs in Wazuh " + r.String() + " only for the node's own API"
	}
	return ""
}

// runsOnlyExposed reports whether a node refuses the functions that aren't marked for use
// by other nodes.
func (r Release) runsOnlyExposed() bool {
	return r.Since(4, 14, 5) || r.Since(4, 10, 4) && !r.Since(4, 11, 0)
}

// HasOldArguments reports whether get_agent_groups takes "sort" and "search", and
// update_user lacks "current_user".
func (r Release) HasOldArguments() bool { return !cmp.Or(r, Baseline).Since(4, 6, 0) }

// HasCustomCommands reports whether the API function run_command accepts the argument
// "custom".
func (r Release) HasCustomCommands() bool { return !r.Since(4, 8, 0) }

// HasCompilationDate reports whether get_basic_info returns "compilation_date".
func (r Release) HasCompilationDate() bool { return !r.Since(4, 8, 0) }

// HasRawGroupFiles reports whether get_file_conf takes "raw" in place of "return_format",
// and parses merged.mg.
func (r Release) HasRawGroupFiles() bool { return r.Since(4, 9, 0) }

// ListsOutdatedInFull reports whether get_outdated_agents returns all fields by default.
func (r Release) ListsOutdatedInFull() bool { return r.Since(4, 9, 0) }

// MissingValue returns the placeholder that agent summaries show for a field without a
// value.
func (r Release) MissingValue() string {
	if r.Since(4, 9, 0) {
		return "N/A"
	}
	return "unknown"
}

// CapitalisesMetadata reports whether the message of mitre_metadata has "Metadata" in place
// of "metadata".
func (r Release) CapitalisesMetadata() bool { return !r.Since(4, 9, 0) }

// IsNotReadyInternal reports whether this release classes error 1017 (daemons not ready) as
// an internal error rather than a bad request.
func (r Release) IsNotReadyInternal() bool { return r.Since(4, 9, 1) }

// HasAsyncAgentCalls reports whether the functions that restart agents or change their
// groups need "is_async".
func (r Release) HasAsyncAgentCalls() bool { return r.Since(4, 13, 0) }

// HasInstallationID reports whether get_basic_info returns "uuid".
func (r Release) HasInstallationID() bool { return r.Since(4, 13, 0) }

// revisions maps releases to their revisions. It omits releases for which the default in
// [Release.Revision] is right.
var revisions = map[Release]any{
	{4, 4, 0}: 40405, {4, 4, 1}: 40406, {4, 4, 2}: 40408, {4, 4, 3}: 40409, {4, 4, 4}: 40411, {4, 4, 5}: 40413,
	{4, 5, 0}: 40500, {4, 5, 1}: 40503, {4, 5, 2}: 40505, {4, 5, 3}: 40508, {4, 5, 4}: 40510, {4, 6, 0}: 40603,
	{4, 7, 0}: 40704, {4, 7, 1}: 40709, {4, 7, 2}: 40711, {4, 7, 3}: 40714, {4, 7, 4}: 40717, {4, 7, 5}: 40720,
	{4, 8, 0}: 40812, {4, 8, 1}: 40817, {4, 8, 2}: 40819, {4, 9, 0}: 40907, {4, 9, 1}: 40914, {4, 9, 2}: 40921,
	{4, 10, 0}: 41008, {4, 10, 1}: 41011, {4, 10, 2}: 41021, {4, 10, 3}: 41031, {4, 10, 4}: 41041,
	{4, 11, 0}: 41103, {4, 11, 1}: 41112, {4, 11, 2}: 41122,
	{4, 13, 0}: "rc5", {4, 14, 0}: "rc2", {4, 14, 1}: "rc2", {4, 14, 2}: "rc4", {4, 14, 3}: "rc3", {4, 14, 4}: "rc2", {4, 14, 6}: "rc2",
}

// Revision returns the revision that the HTTP API reports: an int before 4.12.0, and a string
// such as "rc1" since.
func (r Release) Revision() any {
	r = cmp.Or(r, Baseline)
	if known, ok := revisions[r]; ok {
		return known
	}
	if r.Since(4, 12, 0) {
		return "rc1"
	}
	return r.Major*10000 + r.Minor*100 + r.Patch
}
