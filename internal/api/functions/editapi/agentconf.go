package editapi

import (
	"fmt"
	"slices"
	"strings"

	"testudo/internal/analysis/rules/rulexml"
	"testudo/internal/installation/config"
	"testudo/internal/platform/spelling"
)

// The names that agents up to 4.14 know. A later agent may know more, so another name is only a warning.
var (
	agentAttributes = strings.Fields(`name os overwrite profile`)
	agentSections   = strings.Fields(`active-response agent-upgrade anti_tampering client client_buffer fluent-forward
		gcp-bucket gcp-pubsub github labels localfile logging ms-graph office365 rootcheck sca socket syscheck wodle`)
	agentLogFormats = strings.Fields(`apache audit command djb-multilog eventchannel eventlog full_command generic iis
		journald json macos mssql_log multi-line multi-line-regex mysql_log nmapg ossecalert postgresql_log
		snort-fast snort-full squid syslog syslog-pipe`)
)

// agentConfWarnings returns the mistakes in an agent.conf that only the agents would notice. It checks
// the attributes of <agent_config>, the names of sections, and the inside of <localfile>.
func agentConfWarnings(text string) []Mistake {
	found := warnings{}
	roots, _ := rulexml.ParseStrict([]byte(text)) // CheckText reports broken XML
	for _, root := range roots {
		for _, attribute := range root.Attrs {
			found.checkName(root.Line, "attribute", attribute.Name, agentAttributes)
		}
		for _, section := range root.Children {
			found.checkName(section.Line, "section", section.Name, agentSections)
			if section.Name == "localfile" {
				found.checkLocalFile(section)
			}
		}
	}
	return found
}

// warnings collects up to maxMistakes mistakes.
type warnings []Mistake

func (w *warnings) add(line int, text string) {
	if len(*w) < maxMistakes {
		*w = append(*w, Mistake{Line: line, Text: text})
	}
}

func (w *warnings) checkName(line int, kind, name string, known []string) {
	if len(*w) < maxMistakes && !slices.Contains(known, name) { // a suggestion is costly
		w.add(line, fmt.Sprintf("Agents have no %s %.64q%s", kind, name, spelling.Suggest(name, known)))
	}
}

func (w *warnings) checkLocalFile(section *rulexml.Element) {
	hasFormat := false
	for _, option := range section.Children {
		w.checkName(option.Line, "option", option.Name, config.LocalFileOptions)
		if option.Name == "log_format" {
			hasFormat = true
			format, _, _ := strings.Cut(option.Text, ":") // as in "multi-line: 3"
			w.checkName(option.Line, "log format", strings.TrimSpace(format), agentLogFormats)
		}
	}
	if !hasFormat {
		w.add(section.Line, "This <localfile> has no <log_format>; add one, such as syslog")
	}
}
