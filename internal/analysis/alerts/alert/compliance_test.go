package alert

import (
	"testing"

	"testudo/internal/analysis/event"
)

func TestAppendGroups_Compliance(t *testing.T) {
	const unchanged = `,"groups":["sca"],"pci_dss":["2.2"]`
	groups := splitGroups("sca,pci_dss_2.2,").render()
	for _, test := range []struct {
		name      string
		standards [][2]string
		want      string
	}{
		{"none", nil, unchanged},
		{"new standard", [][2]string{{"cis", "1.1, 1.2,,"}}, unchanged + `,"cis":["1.1","1.2"]`},
		{"standard of the rule", [][2]string{{"cis", "1"}, {"PCI_DSS", "2.2,2.3"}}, `,"groups":["sca"],"pci_dss":["2.2","2.2","2.3"],"cis":["1"]`},
		{"same name twice", [][2]string{{"cis", "1"}, {"CIS", "2"}}, unchanged + `,"cis":["1"]`},
		{"no requirements", [][2]string{{"cis", " , "}, {"tsc", ""}}, unchanged},
		{"name with a dot", [][2]string{{"pci_dss_v4.0", "1.1"}}, unchanged},
		{"member of the rule", [][2]string{{"level", "0"}, {"ID", "1"}, {"mail", "true"}}, unchanged},
	} {
		t.Run(test.name, func(t *testing.T) {
			fields := make([]event.DynamicField, len(test.standards))
			for i, standard := range test.standards {
				fields[i] = event.DynamicField{Name: complianceField + standard[0], Value: standard[1]}
			}
			if got := string(appendGroups(nil, groups, appendStandards(nil, fields), false)); got != test.want {
				t.Errorf("got  %s\nwant %s", got, test.want)
			}
		})
	}
}
