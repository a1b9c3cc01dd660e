package dapi

import (
	"regexp"
	"slices"

	"testudo/internal/api/result"
	"testudo/internal/cluster/session"
)

// This file hides secrets from users who may read a node's configuration but not change it
// (docs/protocol/node-functions.md#secrets).

// showsConfiguration lists the functions whose answers can hold a secret.
var showsConfiguration = []string{
	"wazuh.manager.read_ossec_conf", "wazuh.manager.get_config", "wazuh.cluster.read_config_wrapper", "wazuh.agent.get_agent_config",
}

// secrets match a secret in JSON: as a member, or as an element of XML in a string. The
// groups are the text before and after the secret. The XML isn't parsed, because secrets
// must be hidden in a malformed file and in comments too.
var secrets = []*regexp.Regexp{
	regexp.MustCompile(`("(?:authd\.pass|haproxy_password|client_cert_password)":\s*")(?:[^"\\]|\\.)+(")`),
	regexp.MustCompile(`(?i)(<(?:haproxy_password|client_cert_password)(?:[^>"\\]|\\.)*>)(?:[^<"\\]|\\.|<+[^/\w<"\\])+()`),
	regexp.MustCompile(`("key":\s*")[0-9A-Za-z]{32}(")`),
	regexp.MustCompile(`(?i)(<key(?:[^>"\\]|\\.)*>(?:\s|\\[nrt])*)[0-9a-z]{32}\b()`),
}

func maskSecrets(text []byte) []byte {
	for _, secret := range secrets {
		text = secret.ReplaceAll(text, []byte("${1}***${2}"))
	}
	return text
}

// hidesSecrets reports whether the answer of the named node to r must be masked.
func hidesSecrets(r *Request, node string) bool {
	return slices.Contains(showsConfiguration, r.Function.Key()) && !r.Permissions.Allows("cluster:update_config", "node:id:"+node)
}

// maskOwn masks the secrets in a result of this node. Without a cluster, the permission
// to change the configuration is manager:update_config.
func (e *engine) maskOwn(r *Request, res result.Result) {
	if !hidesSecrets(r, e.cfg.Node) || e.cfg.Alone && r.Permissions.Allows("manager:update_config", "*:*:*") {
		return
	}
	switch res := res.(type) {
	case *result.Plain:
		res.Body = maskSecrets(res.Body)
	case *result.Affected:
		for i, item := range res.Items {
			res.Items[i] = maskSecrets(item)
		}
	}
}

// maskPeers masks the secrets in the peer's answer to r. Most releases mask fewer, or none.
func (l *link) maskPeers(r *Request, answer session.Pieces) session.Pieces {
	if answer == nil || !hidesSecrets(r, l.answeringNode(r)) {
		return answer
	}
	return session.Pieces{maskSecrets(answer.Join())}
}
