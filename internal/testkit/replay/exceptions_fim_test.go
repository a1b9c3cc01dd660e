package replay

import "strings"

// fimExceptions lists the differences in file integrity monitoring.
var fimExceptions = []exception{
	{
		record: "fim-reg-no-version-del", parts: []string{"requests"}, wazuh: "(null)", ours: `HKEY_LOCAL_MACHINE\Software\x`,
		reason: "Wazuh never deletes the row of a registry entry without an index",
	},
	{
		record: "fim2-long-delete", parts: []string{"requests"}, ours: "agent 001 syscheck delete /" + strings.Repeat("d", 7000) + "\n",
		reason: "Wazuh stores a path of more than 6 KB, but doesn't delete its row",
	},
	{
		record: "fim2-key-case", parts: []string{"requests"}, wazuh: `"type":"added",`,
		reason: "Wazuh leaves out only the first of two members that differ in case; the database ignores the other",
	},
	{record: "fold-audit", parts: []string{"requests"}, reason: "a malformed message is refused before the database is asked"},
	{record: "fold-bad-sum", parts: []string{"requests"}, reason: "a malformed message is refused before the database is asked"},
}
