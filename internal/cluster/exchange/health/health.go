package health

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"testudo/internal/cluster/transport/operator"
	"testudo/internal/installation/diskreserve"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
)

// Command requests reports from a Testudo node. The argument is the name of a node, or
// empty for all nodes.
var Command = operator.Command[string, Answer]{Name: "t_why", OnWorker: operator.Answered}

// maxName bounds the length of the node name in a request, in bytes.
const maxName = 256

// State is the overall state of a node.
type State string

// States, from good to bad.
const (
	Well    State = "well"    // connected and synchronised
	Behind  State = "behind"  // connected, but with a warning or a critical finding
	Gone    State = "gone"    // was connected earlier, but isn't now
	Refused State = "refused" // tries to connect and is rejected
	Unknown State = "unknown" // the reporting node has no information about it
)

// Auth says how a node proves that it belongs to the cluster.
type Auth string

// The values of Auth.
const (
	ByIdentity Auth = "identity"
	ByKey      Auth = "key"
)

// AuthOf returns the Auth of a node.
func AuthOf(hasIdentity bool) Auth {
	if hasIdentity {
		return ByIdentity
	}
	return ByKey
}

// Report describes the state of Node as seen by the node named in ToldBy.
type Report struct {
	Node     string     `json:"node"`
	ToldBy   string     `json:"told_by"`
	At       time.Time  `json:"at,omitzero"` // time of the report, on the reporting node's clock
	State    State      `json:"state"`
	Since    *time.Time `json:"since,omitempty"` // when the node entered this state
	Summary  string     `json:"summary"`         // one sentence
	Findings []Finding  `json:"findings"`
	Auth     Auth       `json:"auth,omitempty"`   // set in a master's reports on itself and on connected workers
	Silent   bool       `json:"silent,omitempty"` // the worker is connected, but didn't tell the master its problems in time
	Known    []string   `json:"known,omitempty"`  // names of all known nodes; set only if Node is unknown

	Ephemeral bool     `json:"ephemeral,omitempty"` // set in a master's report on an ephemeral worker
	Busy      bool     `json:"busy,omitempty"`      // with Silent: the worker has answered a keep-alive
	Checked   bool     `json:"checked,omitempty"`   // the findings include the node's checks of its disks, certificates and settings
	Abridged  bool     `json:"abridged,omitempty"`  // the node has more problems than Findings holds
	Witnesses []string `json:"witnesses,omitempty"` // set in a master's report on itself; they have no reports

	Uptime time.Duration `json:"-"` // how long the node has run, or 0 if unknown; only the rounds need it

	refusesAgents bool // see workerConditions
	isSyncUnknown bool // the master's disk has kept it from comparing the worker's files

	DiskDays *diskreserve.Days `json:"disk_days,omitempty"` // how long the node's disks last; nil if unknown

	// Remark is a text that goes with the verdict, but is no problem.
	Remark string `json:"remark,omitempty"`
}

// Answer is the JSON reply to Command.
type Answer struct {
	Reports []Report `json:"reports"`
}

// finishReports completes the reports with which a node answers; by is its name. It sets the time in that
// node's own reports, and says where to run the commands that other nodes suggest.
func finishReports(by string, reports []Report) []Report {
	now := time.Now().UTC()
	for i := range reports {
		if reports[i].ToldBy == by {
			reports[i].At = now
		}
		if reports[i].Node != by {
			reports[i].placeCommands()
		}
	}
	return reports
}

func encode(reports []Report) ([]byte, error) {
	text, err := json.Marshal(Answer{reports})
	if err != nil {
		return nil, fmt.Errorf("write reports: %w", err)
	}
	return text, nil
}

// Parse parses an answer to Command.
func Parse(text []byte) ([]Report, error) {
	var a Answer
	if err := json.Unmarshal(text, &a); err != nil {
		return nil, fmt.Errorf("read reports: %w", err)
	}
	return a.Reports, nil
}

// parseName returns the node name in a request, or an error if it is too long.
func parseName(payload []byte) (name string, err error) {
	if len(payload) > maxName {
		return "", errcode.New(errcode.Unspecified, fmt.Sprintf("%s: the name has more than %d bytes", Command.Name, maxName))
	}
	return string(payload), nil
}

// add appends a finding. If the state is Well and the finding is a warning or critical,
// the state becomes Behind.
func (r *Report) add(f Finding) {
	if r.State == Well && f.Severity != Note {
		r.State, r.Since = Behind, f.Since
	}
	r.Findings = append(r.Findings, f)
}

// onThisNode and onNode begin the text of a condition in a report.
const onThisNode = "On this node: "

func onNode(name string) string { return "On " + logging.Quote(name) + ": " }

// addConditions adds a finding for each condition, and begins its text with prefix.
func (r *Report) addConditions(conditions status.Conditions, prefix string) {
	for _, c := range conditions {
		if isPartOfElection(c) {
			continue // addComponents reports these conditions
		}
		f := FindingOf(c)
		f.Text = prefix + f.Text
		r.add(f)
	}
}

// Explainer is implemented by a component's status snapshot (see [status.Publish]) that
// wants to add a finding to the report on its node. A finding without text is left out.
type Explainer interface {
	Explain() Finding
}

// Forecaster is implemented by the status snapshot that knows how long the node's disks last.
type Forecaster interface {
	DiskDays() *diskreserve.Days
}

// addComponents adds the findings about the election and the version, and those of each Explainer.
// The remark names the components that are stuck. They are no problem, because a busy disk stalls too.
// It returns the election, or nil.
func (r *Report) addComponents(registry *status.Registry) *Election {
	electors, stuckElectors := status.Snapshots[Elector](registry)
	election := electionOf(electors)
	for _, f := range election.Findings() {
		r.add(f)
	}
	finders, stuckFinders := status.Snapshots[interface{ findings() []Finding }](registry)
	for _, s := range finders {
		for _, f := range s.findings() {
			r.add(f)
		}
	}
	forecasters, stuckForecasters := status.Snapshots[Forecaster](registry)
	for _, s := range forecasters {
		r.DiskDays = s.DiskDays()
	}
	explainers, stuckExplainers := status.Snapshots[Explainer](registry)
	for _, s := range explainers {
		if f := s.Explain(); f.Text != "" {
			r.add(f)
		}
	}
	r.remarkOnStuck(slices.Concat(stuckElectors, stuckFinders, stuckForecasters, stuckExplainers))
	return election
}

// remarkOnStuck adds a sentence about the components whose findings the report lacks.
func (r *Report) remarkOnStuck(components []string) {
	if len(components) == 0 {
		return
	}
	slices.Sort(components)
	names := strings.Join(slices.Compact(components), ", ")
	text := fmt.Sprintf("The report on %s lacks the parts that wait for a slow disk: %s.", r.Node, names)
	r.Remark = strings.TrimSpace(r.Remark + " " + text)
}

// isConnected reports whether r is about the master, or about a worker that is connected to it.
func (r Report) isConnected() bool { return r.State == Well || r.State == Behind }

// sorted returns r with its findings sorted stably, the most severe first.
func (r Report) sorted() Report {
	slices.SortStableFunc(r.Findings, func(a, b Finding) int { return cmp.Compare(b.Severity, a.Severity) })
	if r.Findings == nil {
		r.Findings = []Finding{}
	}
	return r
}

// optionalTime converts t for JSON: UTC in whole milliseconds, or nil for the zero time.
func optionalTime(t time.Time) *time.Time {
	if t.IsZero() {
		return nil
	}
	t = t.UTC().Truncate(time.Millisecond)
	return &t
}

// sentence capitalises text and ends it with a full stop.
func sentence(text string) string {
	if text == "" {
		return ""
	}
	text = strings.ToUpper(text[:1]) + text[1:]
	if !strings.HasSuffix(text, ".") {
		text += "."
	}
	return text
}

// codeAndAdvice returns the error number of f and the advice for it. f may be nil.
func codeAndAdvice(f *errcode.Error) (errcode.Code, string) {
	if f == nil {
		return 0, ""
	}
	return f.Code, f.Code.Advice()
}

// formatTimes formats n as "once", "twice" or "N times".
func formatTimes(n int) string {
	switch n {
	case 1:
		return "once"
	case 2:
		return "twice"
	}
	return fmt.Sprintf("%d times", n)
}
