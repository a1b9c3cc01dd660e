package health

import (
	"errors"
	"fmt"
	"time"

	"testudo/internal/cluster/exchange/nodeinfo"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/logging"
)

// lateKeepAlive is how long a worker with default settings may be silent before a
// report warns about it.
const lateKeepAlive = 90 * time.Second

// FromHealth builds reports from a get_health response, so it also works with a Wazuh
// master. It reports on the named node, or on all nodes if name is empty.
func FromHealth(name string, h nodeinfo.Health, now time.Time) []Report {
	master := ""
	for i := range h.Nodes {
		if h.Nodes[i].Status == nil {
			master = h.Nodes[i].Name
		}
	}
	var reports []Report
	known := make([]string, 0, len(h.Nodes))
	for i := range h.Nodes {
		n := &h.Nodes[i]
		known = append(known, n.Name)
		if name == "" || n.Name == name {
			reports = append(reports, fromHealth(n, master, now))
		}
	}
	if name != "" && len(reports) == 0 {
		r := Report{Node: logging.Quote(name), ToldBy: master, State: Gone, Known: known}
		r.Summary = fmt.Sprintf("%s is not connected.", logging.Quote(name))
		r.add(Finding{
			Severity: Critical, Text: "The master doesn't list it, and a Wazuh master keeps no record of disconnected nodes.",
			Remedy: "Check the logs of the master and the node for their last connection.",
		})
		reports = append(reports, r.sorted())
	}
	return reports
}

func fromHealth(n *nodeinfo.NodeHealth, master string, now time.Time) Report {
	r := Report{Node: n.Name, ToldBy: master, State: Well}
	s := n.Status
	if s == nil {
		r.Summary = fmt.Sprintf("%s is the master and answers.", n.Name)
		return r.sorted()
	}
	r.add(Finding{Severity: Note, Text: fmt.Sprintf("It is connected from %s.", n.Address)})
	if now.Sub(s.LastKeepAlive) > lateKeepAlive {
		r.add(Declared(keepAliveLate, Finding{
			Since:  optionalTime(s.LastKeepAlive),
			Text:   "Its keep-alive is overdue.",
			Remedy: "Check the node's load and the network between it and the master.",
		}))
	}
	switch {
	case s.Check.Ended.IsZero():
		r.add(Declared(FilesBehind, Finding{
			Text:  "Its files have not been compared since it connected.",
			Waits: "its next check",
		}))
	case !s.IntegrityFree:
		r.add(Finding{Severity: Note, Text: "A check of its files is under way."})
	default:
		r.add(Finding{Severity: Note, Since: optionalTime(s.Check.Ended), Text: "Its files were compared."})
	}
	r.Summary = fmt.Sprintf("%s is connected.", n.Name)
	return r.sorted()
}

// asNumbered returns the *errcode.Error in err's chain, or nil.
func asNumbered(err error) *errcode.Error {
	if f, ok := errors.AsType[*errcode.Error](err); ok {
		return f
	}
	return nil
}
