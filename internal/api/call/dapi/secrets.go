package dapi

import (
	"encoding/json"
	"slices"

	"testudo/internal/api/call/redact"
	"testudo/internal/api/call/result"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/errcode"
)

// This file hides secrets from users who may read a node's configuration but not change it
// (docs/internals/functions.md#secrets).

// showsNodeSecrets and showsGroupSecrets list the functions whose answers can hold a secret.
var (
	showsNodeSecrets = []string{
		"wazuh.manager.read_ossec_conf", "wazuh.manager.get_config", "wazuh.cluster.read_config_wrapper", "wazuh.agent.get_agent_config",
		"wazuh.manager.ossec_log", "wazuh.manager.validation", "wazuh.stats.get_agents_component_stats_json",
	}
	showsGroupSecrets = []string{"wazuh.agent.get_agent_conf", "wazuh.agent.get_file_conf"}
)

// MaySeeGroupSecrets reports whether the user may see the secrets in a group's
// configuration. That requires permission to change the configuration.
func (c *Call) MaySeeGroupSecrets(group string) bool {
	return c.Permissions.Allows("group:update_config", "group:id:"+group)
}

// hidesSecrets reports whether the answer of the named node to r must be masked.
func hidesSecrets(r *Request, node string) bool {
	if slices.Contains(showsGroupSecrets, r.Function.Key()) {
		var groups []string
		c := Call{Permissions: r.Permissions}
		return json.Unmarshal(r.Args.Get("group_list"), &groups) != nil || len(groups) == 0 || !c.MaySeeGroupSecrets(groups[0])
	}
	return slices.Contains(showsNodeSecrets, r.Function.Key()) && !r.Permissions.Allows("cluster:update_config", "node:id:"+node)
}

// refuseMasks returns an error if r uploads a masked configuration to a Wazuh node, which
// would store the asterisks.
func (l *link) refuseMasks(r *Request) *errcode.Error {
	argument := map[string]string{"wazuh.manager.update_ossec_conf": "new_conf", "wazuh.agent.upload_group_file": "file_data"}[r.Function.Key()]
	var text string
	if argument == "" || !slices.Contains([]string{l.peer(), masterName}, l.answeringNode(r)) ||
		json.Unmarshal(r.Args.Get(argument), &text) != nil || !redact.HasMask(text) {
		return nil //nolint:nilerr // the peer reports an argument that isn't a string
	}
	return errcode.New(errcode.InvalidConfig, "a Wazuh node would store "+redact.Mask+" as a credential; write the credentials instead")
}

// maskOwn masks the secrets in a result of this node, unless the user may change the
// configuration. If the cluster is disabled, the permission for that is
// manager:update_config.
func (e *engine) maskOwn(r *Request, res result.Result) {
	managesNode := e.cfg.Alone && r.Permissions.Allows("manager:update_config", "*:*:*")
	if !hidesSecrets(r, e.cfg.Node) || managesNode && slices.Contains(showsNodeSecrets, r.Function.Key()) {
		return
	}
	switch res := res.(type) {
	case *result.Plain:
		res.Body = redact.JSON(res.Body)
	case *result.Affected:
		for i, item := range res.Items {
			res.Items[i] = redact.JSON(item)
		}
	}
}

// maskPeers masks the secrets in the peer's answer to r. It is needed because most Wazuh
// releases mask fewer secrets than we do, or none.
func (l *link) maskPeers(r *Request, answer session.Pieces) session.Pieces {
	if answer == nil || !hidesSecrets(r, l.answeringNode(r)) {
		return answer
	}
	return session.Pieces{redact.JSON(answer.Join())}
}
