package webui

import (
	"path"
	"strconv"
	"strings"
	"uuid"

	"testudo/internal/analysis/rules/ruleset"
)

// The texts that new files start from. Each loads as it is. RULE_ID, UUID and NAME get unused values.
const (
	exampleRules = `<!-- An example to change. It raises an alert for a line such as
     Mar  3 08:15:02 hall doord[41]: badge 1207 denied at east -->
<group name="local,">
  <rule id="RULE_ID" level="7">
    <program_name>^doord$</program_name>
    <match>denied</match>
    <description>Door: a badge was denied.</description>
  </rule>
</group>
`
	exampleSigma = `# An example to change. It raises an alert if a Windows host starts this command.
title: A download with certutil
id: UUID
level: medium
logsource: {product: windows, category: process_creation}
detection:
  selection:
    Image|endswith: '\certutil.exe'
    CommandLine|contains: 'urlcache'
  condition: selection
`
	exampleDecoders = `<!-- An example to change. It takes three fields out of a line such as
     Mar  3 08:15:02 hall doord[41]: badge 1207 denied at east -->
<decoder name="local-NAME">
  <program_name>^doord$</program_name>
  <regex>^badge (\d+) (\w+) at (\S+)</regex>
  <order>badge, action, gate</order>
</decoder>
`
	exampleList = `# An example to change. A line has a key, a colon and an optional value.
192.0.2.7:scanner
198.51.100.23:
`
)

// firstOwnRuleID begins the range of IDs that shipped rules don't use.
const firstOwnRuleID = 100000

// exampleFor returns the text that a new file starts from, or "" if its kind has none.
func (h *Handler) exampleFor(file string) string {
	for _, kind := range newFileKinds {
		if path.Dir(file) != kind.dir || path.Ext(file) != kind.ending {
			continue
		}
		var loaded *ruleset.Ruleset
		if h.cfg.Analysis != nil {
			loaded = h.cfg.Analysis.Rules()
		}
		return strings.NewReplacer(
			"RULE_ID", strconv.Itoa(freeRuleID(loaded)),
			"UUID", uuid.New().String(),
			"NAME", strings.TrimSuffix(path.Base(file), kind.ending),
		).Replace(kind.example)
	}
	return ""
}

// freeRuleID returns the first ID of the lowest hundred of own IDs that has no rule yet, so that the
// file has room to grow. loaded may be nil.
func freeRuleID(loaded *ruleset.Ruleset) int {
	const block = 100
	if loaded == nil {
		return firstOwnRuleID
	}
	isUsed := map[int]bool{}
	for _, r := range loaded.Rules.Rules {
		isUsed[r.ID/block] = true
	}
	id := firstOwnRuleID
	for isUsed[id/block] {
		id += block
	}
	return id
}
