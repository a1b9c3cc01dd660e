package page

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"testudo/internal/api/page/survey"
	"testudo/internal/cluster/exchange/why"
	"testudo/internal/platform/status"
)

const (
	expiresSoon = 30 * 24 * time.Hour // remaining life below which a certificate needs attention
	maxTitle    = 90                  // maximum bytes of a condition's detail that are used as a heading
)

// task is something that an operator should do. The "tasks" template renders it.
type task struct {
	Tone  tone
	Title string   // what is wrong
	Text  []string // the consequences of the problem
	Steps []step   // what to do
	Nodes []string // the nodes that report the problem, unless Title names them
	Since time.Time
	Link  *link
}

// step is an instruction, possibly followed by a command to copy.
type step struct{ Text, Command string }

// tasks returns the problems that need attention, the most urgent first. A problem that
// several nodes report is listed once.
func (c *cluster) tasks() []task {
	var tasks []task
	if c.NoMaster != nil {
		tasks = c.noMasterTasks()
	}
	for i := range c.Nodes {
		for _, t := range c.nodeTasks(&c.Nodes[i]) {
			same := slices.IndexFunc(tasks, func(o task) bool { return o.Title == t.Title && slices.Equal(o.Text, t.Text) })
			if same >= 0 {
				tasks[same].Nodes = append(tasks[same].Nodes, t.Nodes...)
			} else {
				tasks = append(tasks, t)
			}
		}
	}
	tasks = append(tasks, c.memberTasks()...)
	for _, f := range c.Strangers {
		tasks = append(tasks, withFindings(task{Tone: warn, Title: "A peer can’t join the cluster"}, []why.Finding{f}))
	}
	slices.SortStableFunc(tasks, func(a, b task) int { return strings.Compare(string(a.Tone), string(b.Tone)) }) // bad, then warn
	return tasks
}

func (c *cluster) noMasterTasks() []task {
	outage, master := c.NoMaster, c.MasterName()
	repair := task{Tone: bad, Title: "What to do", Steps: []step{
		{Text: "Check that " + master + " runs. Start it if it doesn’t: no other node takes its place."},
		{"If it runs, check the network from " + c.Here + " to " + outage.Address + ", and run this on both nodes:", "testudo doctor"},
		{"To see how its attempts to connect end, run this on " + c.Here + ":", "testudo doctor"},
	}}
	if outage.Reason != "" {
		repair.Text = []string{sentence(outage.Reason) + " " + outage.Remedy}
	}
	if t, ok := c.electionTask(); ok {
		repair = t
	}
	return []task{repair, {Tone: bad, Title: "Until the master is back", Text: []string{
		why.StillWorks, why.DoesNotWork,
		"Of the other pages, only Nodes works. You stay logged in until your token expires, which can’t be renewed without the master.",
	}}}
}

// nodeTasks returns the problems on one node that need the operator's attention.
func (c *cluster) nodeTasks(n *survey.Node) (tasks []task) {
	details := &link{"See what is known about " + n.Name, nodePath(n.Name)}
	switch {
	case n.State == why.Gone:
		return []task{c.downTask(n, details)}
	case n.State == why.Refused:
		return []task{withFindings(task{Tone: bad, Title: "The master refuses " + n.Name, Since: n.Since}, n.Findings)}
	case n.Silent:
		tasks = append(tasks, task{
			Tone: warn, Title: n.Name + " doesn’t answer", Link: details,
			Text:  []string{"It is still connected, but didn’t answer the master within two seconds. It may be overloaded, stopped or cut off."},
			Steps: []step{{"Check its load and its network. On " + n.Name + ":", "testudo doctor"}},
		})
	case isBehind(n):
		t := withFindings(task{
			Tone: warn, Title: n.Name + " is " + behindText(n) + " the master", Since: n.BehindSince, Link: details,
			Text: []string{"Until it catches up, it may use old keys, rules or settings of groups."},
		}, n.Findings)
		t.Steps = append(t.Steps, step{"To see what it waits for, run this on " + c.MasterName() + ":", "testudo doctor " + n.Name})
		tasks = append(tasks, t)
	case len(n.Findings) > 0 && !isSettling(n):
		tasks = append(tasks, withFindings(task{Tone: warn, Title: "The master has trouble with " + n.Name, Link: details}, n.Findings))
	}
	if n.Vitals != nil {
		tasks = append(tasks, c.ownTasks(n)...)
	}
	return tasks
}

func (c *cluster) downTask(n *survey.Node, details *link) task {
	t := task{Tone: bad, Title: "Bring back " + n.Name, Link: details, Steps: []step{
		{Text: "Check that its machine (" + n.Address + ") and the node run. Start them if they don’t."},
		{"If they run, ask the node why it isn’t connected. On " + n.Name + ":", "testudo doctor"},
		{"If it has left for good, run this on " + c.MasterName() + ":", "testudo ctl forget " + n.Name},
	}}
	for _, f := range n.Findings {
		t.Text = append(t.Text, f.Text)
	}
	for _, f := range c.memberWarnings(n.Name) {
		t.Text = append(t.Text, f.Text)
		t.Steps = append(t.Steps, step{"If it has left for good, also remove it from the election:", "testudo ctl masters remove " + n.Name})
	}
	return t
}

// withFindings adds the master's findings and their remedies to t.
func withFindings(t task, findings []why.Finding) task {
	for _, f := range findings {
		t.Text = append(t.Text, f.Text)
		if remedy := (step{Text: f.Remedy}); f.Remedy != "" && !slices.Contains(t.Steps, remedy) {
			t.Steps = append(t.Steps, remedy)
		}
	}
	return t
}

// ownTasks returns the problems that a node reports about itself.
func (c *cluster) ownTasks(n *survey.Node) (tasks []task) {
	v := n.Vitals
	for _, f := range v.Faults() {
		tasks = append(tasks, c.faultTask(f, v))
	}
	for _, condition := range v.Conditions {
		if !hasOtherTask(n, condition) {
			tasks = append(tasks, conditionTask(condition))
		}
	}
	if why.RateDisk(v.DiskFree, v.DiskTotal) != why.Note {
		tasks = append(tasks, task{
			Tone: warn, Title: "Only " + size(v.DiskFree) + " of disk space is left",
			Text:  []string{"When the disk is full, alerts can’t be written."},
			Steps: []step{{Text: "Free space on the disk that holds logs/."}},
		})
	}
	if !v.Certificate.IsZero() && time.Until(v.Certificate) < expiresSoon {
		tasks = append(tasks, task{
			Tone: warn, Title: "The certificate for enrolment ends on " + v.Certificate.UTC().Format("2 January 2006"),
			Text:  []string{"From that day, agents that verify it can’t enrol."},
			Steps: []step{{"To see how to replace it, run this on the node:", "testudo doctor"}},
		})
	}
	for i := range tasks {
		tasks[i].Nodes = []string{n.Name}
	}
	return tasks
}

// hasOtherTask reports whether another task already covers one of the node's conditions:
// the task about a broken file, about the node being behind, or about the election.
func hasOtherTask(n *survey.Node, c status.Condition) bool {
	set := n.Vitals.Ruleset
	switch c.Name {
	case "ruleset-broken":
		return set != nil && set.Fault != nil && set.Fault.Path != ""
	case "files-not-applied":
		return isBehind(n)
	}
	return survey.HeldFile(c) != nil || why.IsPartOfElection(c)
}

// conditionTitles holds the headings of the health conditions whose detail text doesn't
// begin with a usable heading.
var conditionTitles = map[string]string{
	"shrink-held":       "The master holds back a deletion of files",
	"files-not-applied": "Files from the master can’t be stored",
}

// faultTitle says which file has an error, and where.
func faultTitle(f *survey.Fault) string {
	title := path.Base(f.Path)
	if group, file := splitGroupFile(f.Path); group != "" {
		title = file + " of group " + group
	}
	if f.Line == 0 {
		return title + " has an error"
	}
	return fmt.Sprintf("%s has an error in line %d", title, f.Line)
}

// faultEffect describes the consequences of a broken file.
func faultEffect(f *survey.Fault) string {
	if f.Held {
		return "The master holds the file back. The last good version stays in use, so the change has no effect."
	}
	return "The last good ruleset stays in use, so changes to rules, decoders and lists have no effect."
}

// faultTask returns the task for a broken file. v holds the vitals of the node that has the
// file.
func (c *cluster) faultTask(f *survey.Fault, v *survey.Vitals) task {
	t := task{
		Tone: warn, Title: faultTitle(f), Text: []string{faultEffect(f)},
		Steps: []step{{Text: "Correct " + f.Path + " on " + c.MasterName() + "."}},
		Link:  &link{"See the line and the reason", prefix + "rules"},
	}
	if group, _ := splitGroupFile(f.Path); group != "" {
		t.Link.Path = groupPath(group)
		return t
	}
	switch {
	case path.Base(f.Path) == "client.keys":
		t.Tone, t.Link, t.Text = bad, nil, append(t.Text, sentence(f.Reason))
	case v.Ruleset != nil && v.Ruleset.Rules == 0:
		t.Tone, t.Text = bad, []string{"There is no good ruleset to fall back on, so no events are analysed."}
	case kindOf(f.Path) == nil: // no link, because the rules view doesn't list this file
		t.Link, t.Text = nil, append(t.Text, sentence(f.Reason))
	}
	return t
}

// conditionTask turns a node's condition into a task. The first clause of its detail
// becomes the heading.
func conditionTask(c status.Condition) task {
	t := task{Tone: warn, Title: "A node needs attention", Text: []string{sentence(c.Detail)}, Since: c.Since}
	if c.Severity == status.Critical {
		t.Tone, t.Title = bad, "A node can’t do some of its work"
	}
	if c.Remedy != "" {
		t.Steps = []step{{Text: sentence(c.Remedy)}}
	}
	clause, rest := strings.TrimSuffix(c.Detail, "."), ""
	for _, separator := range []string{": ", "; ", ". "} {
		if i := strings.Index(clause, separator); i > 0 {
			clause, rest = clause[:i], c.Detail[i+len(separator):]
		}
	}
	switch {
	case conditionTitles[c.Name] != "":
		t.Title = conditionTitles[c.Name]
	case len(clause) <= maxTitle && strings.Count(clause, " ") >= 3:
		t.Title, t.Text = capitalise(clause), nil
		if rest != "" {
			t.Text = []string{sentence(rest)}
		}
	}
	return t
}
