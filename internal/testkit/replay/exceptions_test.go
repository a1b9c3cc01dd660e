package replay

// An exception is a deliberate difference from Wazuh. The recorded part is compared after
// replacing wazuh with ours; the test fails if the part doesn't contain wazuh.
type exception struct {
	record      string
	parts       []string // keys of results
	wazuh, ours string   // if wazuh is "", ours replaces the whole part
	reason      string
}

var exceptions = fimExceptions

func init() {
	for _, name := range []string{"hostinfo-new", "host-0", "host-1", "host-3", "host-agent"} {
		exceptions = append(exceptions, exception{
			name, []string{"alerts.json", "archives.json"}, `"name":"hostinfo_modified"`, `"name":"hostinfo_new"`,
			"the alert names the decoder that the rule has matched",
		})
	}
	exceptions = append(exceptions,
		exception{"upgrade-other-id", []string{"sent"}, `"agents":[3],`, "", "an agent may report only about itself"},
		exception{"upgrade-parameters-text", []string{"sent"}, "", "", "an agent may send only its report, not the commands of the API"},

		exception{"old-program", []string{"requests"}, "de|sc", "de¦sc", "the bar would shift the later columns"},
		exception{"sca-check-percent-pipe", []string{"requests"}, "7008|c|d|", "7008|c¦d|", "the bar would shift the later columns"},
		exception{"sca-unknown-agent", []string{"requests"}, "", "agent 077 sca query_scan p1\n", "the first refusal ends the requests"},
		exception{"sca2-odd", []string{"requests"}, "agent 001 sca insert_compliance 7101|a|(null)\n", "", "an array isn't a requirement"},
	)
}
