package alertsearch

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strings"
	"time"

	"testudo/internal/installation/agent"
)

// Values for the indexed fields, odd ones among them.
var (
	oddTags     = []string{"sshd", "SSHD", "pam", "T1110", "T1110.001", "T11100", "10.2.4", "", "жук", `a"b`, "7"}
	oddAccounts = []string{
		"ann", "Ann", "anne", `CORP\ann`, `CORP\\\\Ann`, `other\ann`, "ann@corp.example", "bob@other.example", "root(uid=0)", "root", "-", "",
		"CN=Ann,OU=Staff,DC=corp,DC=example", `CN=Doe\, Jo,DC=other`, "Жук", "10.0.0.1", "7", `ann\`, "https://x/ann@corp", "extra_args",
	}
	oddDomains   = []string{"CORP", "corp.example", "OTHER", "-", ""}
	oddAddresses = []string{
		"10.0.0.1", "10.0.0.12", "010.0.0.1", "10.0.0.256", "10.0.0.1:22", "0.0.0.0", "2001:db8::1", "::ffff:10.0.0.9", "-", "", "ann",
	}
)

// randomAlerts returns lines from a time on. Their tags differ within a rule, and their fields hold
// texts, lists and objects. Some echo an alert of another agent.
func randomAlerts(seed uint64, start time.Time, count int) string {
	random := rand.New(rand.NewPCG(seed, 1))
	pick := func(list []string) any {
		one := func() string { return list[random.IntN(len(list))] }
		switch random.IntN(24) {
		case 0, 1, 2, 3:
			return []string{one(), one()}
		case 4:
			return object{"name": one()}
		case 5:
			return []any{7, nil, strings.Repeat(one(), 100*random.IntN(9))}
		}
		return one()
	}
	var text strings.Builder
	for i := range count {
		id := agent.ID(random.IntN(4))
		alert := object{
			"timestamp": start.Add(time.Duration(i) * time.Second).Format("2006-01-02T15:04:05.000-0700"),
			"agent":     object{"id": id.String(), "name": "Web-" + id.String()},
			"rule":      object{"level": 5, "id": fmt.Sprint(100 + random.IntN(2)), "description": fmt.Sprint("alert", i)},
		}
		for _, field := range []struct {
			values []string
			paths  string
		}{
			{oddTags, "rule.groups rule.mitre.id rule.pci_dss"},
			{oddAddresses, "data.srcip data.win.eventdata.ipAddress data.src_ip"},
			{oddAccounts, "data.dstuser data.user data.win.eventdata.subjectUserName syscheck.audit.login_user.name data.ObjectId"},
			{oddDomains, "data.win.eventdata.subjectDomainName"},
		} {
			for path := range strings.FieldsSeq(field.paths) {
				if random.IntN(3) == 0 {
					setPath(alert, path, pick(field.values))
				}
			}
		}
		if random.IntN(8) == 0 {
			quoted := testAlert{agent: agent.ID(random.IntN(4)), log: "secret"}.line()
			alert[logField] = `{"parameters":{"extra_args":[],"alert":` + strings.TrimSpace(quoted) + `}}`
		}
		line, _ := json.Marshal(alert)
		text.Write(append(line, '\n'))
	}
	return text.String()
}

func setPath(o object, path string, value any) {
	name, below, isNested := strings.Cut(path, ".")
	if !isNested {
		o[name] = value
		return
	}
	if o[name] == nil {
		o[name] = object{}
	}
	setPath(o[name].(object), below, value)
}
