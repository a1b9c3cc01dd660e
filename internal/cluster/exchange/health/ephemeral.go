package health

import (
	"cmp"
	"fmt"

	"testudo/internal/platform/logging"
)

// withEphemeral marks the reports on ephemeral workers, and says why the absent ones haven't left.
func (m *Master) withEphemeral(reports []Report) []Report {
	if m.cfg.Ephemeral == nil {
		return reports
	}
	obstacles := m.cfg.Ephemeral()
	for i := range reports {
		r := &reports[i]
		_, r.Ephemeral = obstacles[r.Node]
		for j := range r.Findings {
			f := &r.Findings[j]
			node := cmp.Or(f.Node, r.Node)
			if obstacle, isEphemeral := obstacles[node]; isEphemeral && f.Name == NodeDown.Name {
				f.explainEphemeral(node, obstacle)
			}
		}
	}
	return reports
}

func (f *Finding) explainEphemeral(node, obstacle string) {
	if obstacle == "" {
		f.Text += " It is ephemeral, but hasn't finished its work, so its disk may have events and alerts that exist nowhere else."
	} else {
		f.Text += " It is ephemeral, but couldn't leave, because " + logging.Printable(obstacle) + "."
	}
	f.Remedy = fmt.Sprintf("Mend the cause, start it again with its disk, and stop it. If its disk is gone, run 'testudo ctl forget %s'.", node)
}
