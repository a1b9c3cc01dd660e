package agentmodel

import (
	"crypto/sha256"
	"fmt"
	"math/rand/v2"
	"strings"

	"testudo/internal/lab/eventmix"
)

const (
	policyID   = "simulated_linux"
	policyName = "Simulated baseline for Linux servers"
	// policyChecks is the number of checks in the simulated policy. The CIS policies for
	// Linux have about as many.
	policyChecks = 180
	firstCheckID = 29000

	passed, failed, notApplicable = "passed", "failed", "not applicable"
)

// policy holds an agent's results of one security policy.
type policy struct {
	results [policyChecks]string
	scans   int
}

// newPolicy returns results of which 45% have passed, 45% have failed and 10% aren't
// applicable.
func newPolicy(random *rand.Rand) *policy {
	p := new(policy)
	for i := range p.results {
		switch n := random.IntN(100); {
		case n < 45:
			p.results[i] = passed
		case n < 90:
			p.results[i] = failed
		default:
			p.results[i] = notApplicable
		}
	}
	return p
}

// scan changes 1% of the results and returns the messages of a scan. An agent sends all
// checks in the first scan after its start, and later only those that have changed.
func (p *policy) scan(random *rand.Rand, all bool) (messages []eventmix.Event) {
	p.scans++
	for i, result := range p.results {
		changed := result != notApplicable && random.IntN(100) == 0
		switch {
		case changed && result == passed:
			p.results[i] = failed
		case changed:
			p.results[i] = passed
		}
		if changed || all {
			messages = append(messages, p.check(i))
		}
	}
	return append(messages, p.conclusion()...)
}

// conclusion returns the messages that end each scan, even one without changes.
func (p *policy) conclusion() []eventmix.Event {
	return []eventmix.Event{p.summary(), policyMessage(`{"type":"policies","policies":[%q]}`, policyID)}
}

func policyMessage(format string, values ...any) eventmix.Event {
	return eventmix.Event{Queue: 'p', Location: "sca", Text: fmt.Appendf(nil, format, values...)}
}

// checkFormat is the format of a check. Its texts, standards and rules have the lengths
// that are typical of a CIS policy.
const checkFormat = `{"type":"check","id":%[1]d,"policy":"` + policyName + `","policy_id":"` + policyID + `","check":{"id":%[2]d,` +
	`"title":"Ensure that the option setting%[2]d is enabled.",` +
	`"description":"The option setting%[2]d controls which local and remote users can reach the service, and which of their ` +
	`requests it records. The service reads the option at its start from its main configuration file and from the files in its drop-in directory.",` +
	`"rationale":"Without this option, any user of the network can send requests to the service, and no record of them remains. ` +
	`Enabling it reduces the attack surface of the host and helps to investigate incidents.",` +
	`"remediation":"Edit /etc/service%[3]d/main.conf and add or change this line: setting%[2]d = yes. Remove other values from ` +
	`the files in /etc/service%[3]d/conf.d. Then run the following command: # systemctl restart service%[3]d",` +
	`"compliance":{"cis":"5.%[3]d.%[4]d","cis_csc_v8":"4.8","cis_csc_v7":"9.2","pci_dss_v4.0":"2.2.4,6.4.1","nist_sp_800-53":"CM-7",` +
	`"iso_27001-2013":"A.13.1.3","mitre_techniques":"T1005,T1499"},` +
	`"rules":["f:/etc/service%[3]d/main.conf -> r:^setting%[2]d = yes","c:systemctl is-enabled service%[3]d -> r:^enabled"],` +
	`"condition":"all","references":"https://example.com/baseline/%[2]d","file":"/etc/service%[3]d/main.conf",` +
	`"command":"systemctl is-enabled service%[3]d",%[5]s}}`

func (p *policy) check(i int) eventmix.Event {
	result := `"result":"` + p.results[i] + `"`
	if p.results[i] == notApplicable {
		result = `"status":"Not applicable","reason":"Could not open the configuration file"`
	}
	return policyMessage(checkFormat, p.scans, firstCheckID+i, i/10, i%10, result)
}

func (p *policy) summary() eventmix.Event {
	count := map[string]int{}
	for _, result := range p.results {
		count[result]++
	}
	hash := sha256.Sum256([]byte(strings.ReplaceAll(strings.Join(p.results[:], ":"), notApplicable, "")))
	return policyMessage(`{"type":"summary","scan_id":%d,"name":%q,"policy_id":%q,"file":"simulated_linux.yml",`+
		`"description":"Checks the configuration of common services.","references":"https://example.com/baseline",`+
		`"passed":%d,"failed":%d,"invalid":%d,"total_checks":%d,"score":%d,"start_time":%d,"end_time":%d,"hash":"%x","hash_file":"%x"}`,
		p.scans, policyName, policyID, count[passed], count[failed], count[notApplicable], policyChecks,
		100*count[passed]/max(count[passed]+count[failed], 1), epoch+p.scans, epoch+p.scans+1, hash, sha256.Sum256([]byte(policyID)))
}
