package mitreapi

import "strings"

// A kind describes the items that one function lists.
type kind struct {
	name    string // the function's name without "mitre_"
	table   string
	columns string // space-separated column names; the first column identifies an item
	order   string // the content of the ORDER BY clause

	// relations describes the members that list related items. A kind that has relations
	// also has external references.
	relations []relation

	allMsg, noneMsg string
}

// A relation is a field of an item. It lists the IDs of related items.
type relation struct {
	name string
	sql  string // selects the ID of an item and the ID of a related item
}

// use returns a SELECT statement on the table "use", which records the software and
// techniques that each group or software uses. source and target are the types of the two
// items.
func use(columns, source, target string) string {
	return "SELECT " + columns + " FROM use WHERE source_type = '" + source + "' AND target_type = '" + target + "' ORDER BY source_id, rowid"
}

const (
	forward  = "source_id, target_id"
	backward = "target_id, source_id"

	commonColumns = "id name description created_time modified_time mitre_version revoked_by deprecated"
)

var kinds = []*kind{
	{
		name: "metadata", table: "metadata", columns: "key value", order: "key",
		allMsg: "MITRE metadata information was returned", noneMsg: "No MITRE metadata information was returned",
	},
	{
		name: "references", table: "reference", columns: "id source external_id url description type", order: "id, source, url",
		allMsg: "MITRE references information was returned", noneMsg: "No MITRE references information was returned",
	},
	{
		name: "tactics", table: "tactic", columns: "id name description short_name created_time modified_time", order: "id",
		relations: []relation{{"techniques", "SELECT tactic_id, tech_id FROM phase ORDER BY tactic_id, tech_id"}},
		allMsg:    "All tactics information was returned", noneMsg: "No tactics information was returned",
	},
	{
		name: "techniques", table: "technique", order: "id",
		columns: commonColumns + " mitre_detection network_requirements remote_support subtechnique_of",
		relations: []relation{
			{"tactics", "SELECT tech_id, tactic_id FROM phase ORDER BY tactic_id, tech_id"},
			{"mitigations", "SELECT " + backward + " FROM mitigate ORDER BY source_id, rowid"},
			{"software", use(backward, "software", "technique")},
			{"groups", use(backward, "group", "technique")},
		},
		allMsg: "MITRE techniques information was returned", noneMsg: "No MITRE techniques information was returned",
	},
	{
		name: "mitigations", table: "mitigation", columns: commonColumns, order: "id",
		relations: []relation{{"techniques", "SELECT " + forward + " FROM mitigate ORDER BY source_id, rowid"}},
		allMsg:    "MITRE mitigations information was returned", noneMsg: "No MITRE mitigations information was returned",
	},
	{
		name: "groups", table: "group", columns: commonColumns, order: "id",
		relations: []relation{{"software", use(forward, "group", "software")}, {"techniques", use(forward, "group", "technique")}},
		allMsg:    "MITRE groups information was returned", noneMsg: "No MITRE groups information was returned",
	},
	{
		name: "software", table: "software", columns: commonColumns, order: "id",
		relations: []relation{{"groups", use(backward, "group", "software")}, {"techniques", use(forward, "software", "technique")}},
		allMsg:    "MITRE software information was returned", noneMsg: "No MITRE software information was returned",
	},
}

// fieldNames returns the names of all members that an item can have, starting with the
// one that identifies it.
func (k *kind) fieldNames() []string {
	names := strings.Fields(k.columns)
	for _, r := range k.relations {
		names = append(names, r.name)
	}
	if k.relations != nil {
		names = append(names, "references", "url", "source", "external_id")
	}
	return names
}
