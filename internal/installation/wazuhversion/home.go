package wazuhversion

// This file describes how an installation's configuration, ruleset and users differ between
// releases (docs/reference/wazuh.md#homes-of-later-releases).

// HasIndexer reports whether the release uses <indexer> and <vulnerability-detection>
// instead of <vulnerability-detector>. Such a release also drops the detector's policies
// from rbac.db.
func (r Release) HasIndexer() bool { return r.Since(4, 8, 0) }

// ListsNestedOptions reports whether the API wraps the value of each nested option of
// ossec.conf in a list.
func (r Release) ListsNestedOptions() bool { return r.Since(4, 8, 0) }

// PassesIntegrationLimits reports whether the programs of integrations get <timeout> and
// <retries> as arguments.
func (r Release) PassesIntegrationLimits() bool { return r.Since(4, 8, 0) }

// HasAutoTLS reports whether the default of the API's ssl_protocol is "auto".
func (r Release) HasAutoTLS() bool { return r.Since(4, 8, 0) }

// HasAPICache reports whether api.yaml has defaults for "cache".
func (r Release) HasAPICache() bool { return !r.Since(4, 9, 0) }

// HasLogFilters reports whether the release supports lists of <filter> and <ignore>
// elements in <localfile>.
func (r Release) HasLogFilters() bool { return r.Since(4, 9, 0) }

// HasAPIHostList reports whether "host" in api.yaml is a list. That list defaults to all
// IPv4 and IPv6 addresses.
func (r Release) HasAPIHostList() bool { return r.Since(4, 9, 1) }

// HasUninstallRight reports whether agents have <anti_tampering>, and the default policies
// allow agent:uninstall.
func (r Release) HasUninstallRight() bool { return r.Since(4, 10, 0) }

// HasLoginPool reports whether api.yaml has authentication_pool_size.
func (r Release) HasLoginPool() bool { return r.Since(4, 11, 2) }

// JoinsGroupLines reports whether line breaks in a rule's <group> are dropped.
func (r Release) JoinsGroupLines() bool { return r.Since(4, 14, 0) }

// HasJSONUserAlias reports whether the JSON decoder stores the key "user" as dstuser.
func (r Release) HasJSONUserAlias() bool { return r.Since(4, 14, 1) }

// ComparesUploads reports whether the API enforces its upload restrictions by comparing the
// uploaded configuration with the current one. If so, a restricted option may be present,
// but must not change.
func (r Release) ComparesUploads() bool {
	return r.Since(4, 14, 3) || r.Since(4, 10, 4) && !r.Since(4, 11, 0)
}

// HasDatabaseOutput reports whether wazuh-dbd and its section <database_output> exist.
func (r Release) HasDatabaseOutput() bool { return !r.Since(4, 14, 7) }

// UpgradeChunkSize returns the default of <agent-upgrade><chunk_size>.
func (r Release) UpgradeChunkSize() int {
	if r.Since(4, 10, 0) {
		return 32768
	}
	return 512
}

// KeepsTLSNames reports whether the API looks for its TLS files under their names as
// written, and not in lower case.
func (r Release) KeepsTLSNames() bool { return r.Since(4, 14, 2) }
