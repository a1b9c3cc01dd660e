package web

import (
	"regexp"
	"strings"

	"testudo/internal/installation/config"
	"testudo/internal/testkit/apitest"
)

const rulesBody = `<group name="local,">
  <rule id="111111" level="5">
    <if_sid>5716</if_sid>
    <srcip>192.0.2.7</srcip>
    <description>A login from the test network has failed.</description>
  </rule>
</group>
`

const decoderBody = `<decoder name="new-decoder">
  <program_name>new-program</program_name>
</decoder>
`

const listBody = "north:1\nsouth:2\neast:3\nwest:4\ncentre:5\n"

const labelsBody = `<agent_config>
  <labels>
    <label key="site">north</label>
    <label key="rack" hidden="yes">7</label>
  </labels>
</agent_config>
`

const localFile = "  <localfile>\n    <log_format>syslog</log_format>\n    <location>/var/log/a.log</location>\n  </localfile>\n"

const queryList = `<agent_config>
  <localfile>
    <location>Security</location>
    <log_format>eventchannel</log_format>
    <query>
      \<QueryList>
        \<Query Id="0" Path="Security">
          \<Select Path="Security">*\</Select>
        \</Query>
      \</QueryList>
    </query>
  </localfile>
</agent_config>
`

var clusterSection = regexp.MustCompile(`(?s)\n  <cluster>.*?</cluster>`)

// namedBody returns the request body that "$fixture:NAME" stands for. A body that replaces
// ossec.conf includes the current cluster section of node n.
func namedBody(name string, n *apitest.Node) (body string, ok bool) {
	conf := "<ossec_config>\n  <alerts>\n    <log_alert_level>300</log_alert_level>\n  </alerts>" +
		clusterSection.FindString(n.Read(config.ConfPath)) + "\n</ossec_config>\n"
	body, ok = map[string]string{
		"new_rules":                      rulesBody,
		"new_rules_with_syntax_error":    strings.Replace(rulesBody, "</rule>", "", 1),
		"corrupted_rules_file":           strings.Replace(rulesBody, `level="5"`, `level="XXX"`, 1),
		"new_decoder":                    decoderBody,
		"new_decoder_with_syntax_error":  strings.Replace(decoderBody, "</program_name>", "</program_name", 1),
		"new_cdb_list":                   listBody,
		"new_cdb_list_with_syntax_error": strings.TrimPrefix(listBody, "north"),
		"file_xml":                       labelsBody,
		"invalid_file_xml":               strings.TrimPrefix(labelsBody, "<"),
		"wrong_file_xml":                 "<agent_settings>\n" + localFile + localFile + "</agent_settings>\n",
		"query_list_xml":                 queryList,
		"valid_ossec_conf":               conf,
		"invalid_ossec_conf":             strings.Replace(conf, "</alerts>", "", 1),
		"syslog_line":                    "Mar  1 08:00:00 web-01 sshd[812]: Failed password for root from 192.0.2.7 port 50000 ssh2",
	}[name]
	return body, ok
}
