package alertsearch

import (
	"errors"
	"slices"
	"time"

	"testudo/internal/analysis/alerts/alertbucket"
	"testudo/internal/api/functions/inbox"
)

// maxWanted bounds the groups, and the values of each field, that a request asks for by name.
const maxWanted = 4000

// request is a Query for one node. Its Now is set.
type request struct {
	Query
	Chart     axis `json:"chart,omitzero"`      // time axis of Result.Bars
	GroupAxis axis `json:"group_axis,omitzero"` // time axis of Group.Bars

	// Handover says that the indexer supplies the alerts before reply.Oldest; see Store.find.
	Handover bool `json:"handover,omitempty"`

	IsShared bool `json:"is_shared,omitempty"` // the reply may be merged with others

	// Lost holds the losses in the period. The Cluster reports them, so a node needn't.
	Lost []Loss `json:"lost,omitempty"`

	// HasBucket says that the cluster has a bucket. With Bucket, the node searches that instead of its files.
	HasBucket bool           `json:"has_bucket,omitempty"`
	Bucket    *bucketRequest `json:"bucket,omitempty"`

	Trace *traceRequest `json:"trace,omitempty"` // asks for reply.Traces

	// These don't change the search. They only add to the reply.
	Sent      time.Time `json:"sent,omitzero"` // by the asking node's clock
	WantsHeld bool      `json:"wants_held,omitempty"`
	Wanted    wanted    `json:"wanted,omitzero"`

	KnowsAccounts bool `json:"knows_accounts,omitempty"` // see accountProblems

	Inbox inbox.Version `json:"inbox,omitzero"` // with Query.State; a running search keeps its own
}

// wanted lists the groups and values that other nodes have reported. Each node adds its counts
// of them, so that the sums over all nodes are exact.
type wanted struct {
	Groups []groupKey `json:"groups,omitempty"`
	Values [][]string `json:"values,omitempty"` // for each of Query.Top
}

func (w *wanted) isEmpty() bool {
	return len(w.Groups) == 0 && !slices.ContainsFunc(w.Values, func(values []string) bool { return len(values) > 0 })
}

// setAxes lets the charts cover the times from first to last.
func (r *request) setAxes(first, last time.Time) {
	if r.Bars > 0 {
		r.Chart = roundAxis(first, last, r.Bars)
	}
	if r.Groups > 0 {
		r.GroupAxis = axis{first.UnixMilli(), (last.UnixMilli()-first.UnixMilli())/GroupBars + 1, GroupBars}
	}
}

func (r *request) validate() error {
	hasAxes := r.Chart.isValid(MaxBars) && r.GroupAxis.isValid(GroupBars) && (r.Groups == 0 || r.GroupAxis.Count > 0)
	isBounded := len(r.Lost) <= maxWanted && len(r.Wanted.Groups) <= maxWanted && len(r.Wanted.Values) <= len(r.Top)
	isValid := !r.Now.IsZero() && hasAxes && isBounded
	for _, values := range r.Wanted.Values {
		isValid = isValid && len(values) <= maxWanted
	}
	if !isValid || !r.Bucket.isValid() || !r.Trace.isValid() {
		return errors.New("the request exceeds a limit")
	}
	return r.Validate()
}

// axis divides a period into equal intervals. Its times are in milliseconds.
type axis struct {
	Start int64 `json:"start"`
	Step  int64 `json:"step"`
	Count int   `json:"count"`
}

func (a axis) isValid(limit int) bool {
	return a.Count == 0 || a.Count > 0 && a.Count <= limit && a.Step > 0
}

// index returns the interval of a time. The last one also takes the alerts of a node whose
// clock is ahead.
func (a axis) index(ms int64) int { return int(min(max((ms-a.Start)/a.Step, 0), int64(a.Count-1))) }

var roundSteps = []time.Duration{
	time.Second, 5 * time.Second, 15 * time.Second, 30 * time.Second,
	time.Minute, 2 * time.Minute, 5 * time.Minute, 10 * time.Minute, 15 * time.Minute, 30 * time.Minute,
	time.Hour, 2 * time.Hour, 3 * time.Hour, 6 * time.Hour, 12 * time.Hour, day, week,
}

const (
	day  = 24 * time.Hour
	week = 7 * day
)

// roundAxis covers the times from first to last with at most limit intervals of a round length.
func roundAxis(first, last time.Time, limit int) axis {
	for i, step := 0, time.Duration(0); ; i++ {
		if i < len(roundSteps) {
			step = roundSteps[i]
		} else {
			step *= 2
		}
		a := axis{Start: first.Truncate(step).UnixMilli(), Step: step.Milliseconds()}
		a.Count = int((last.UnixMilli()-a.Start)/a.Step) + 1
		if a.Count <= limit || step > 5000*week {
			a.Count = min(a.Count, limit)
			return a
		}
	}
}

// reply is a node's answer to a request.
type reply struct {
	Done     bool          `json:"done"`
	Progress float64       `json:"progress"`
	Took     time.Duration `json:"took"`
	Uptime   time.Duration `json:"uptime,omitempty"` // 0 from Testudo 0.4

	Oldest time.Time `json:"oldest,omitzero"`  // the start of the node's records; zero if it has none
	Pruned bool      `json:"pruned,omitempty"` // it had earlier records, which were deleted

	Rows     []Row  `json:"rows"` // in the order of compareRows
	More     bool   `json:"more"` // further rows follow
	Counts   Counts `json:"counts"`
	AnyLevel Counts `json:"any_level"`
	Bars     []Bar  `json:"bars"`

	Firsts map[int]time.Time `json:"firsts,omitempty"` // nil from Testudo 0.4 and from the indexer

	Top    []nodeTop  `json:"top"`
	Groups nodeGroups `json:"groups"`
	Traces *traces    `json:"traces,omitempty"` // with request.Trace, once Done; Testudo 0.4 sends none

	Problems []string `json:"problems"` // sentences about files that weren't fully searched

	// Only with request.HasBucket.
	Deleted []string          `json:"deleted,omitempty"` // the Problems about deleted files
	Disk    uint64            `json:"disk,omitempty"`    // see alertbucket.Life
	Held    *alertbucket.Held `json:"held,omitempty"`    // with request.WantsHeld
	Bucket  *bucketReply      `json:"bucket,omitempty"`  // with request.Bucket, once Done

	doubtFlags

	HasStates     bool `json:"has_marks,omitempty"` // the node has applied Query.State
	KnowsRemoved  bool `json:"knows_removed"`       // false from Testudo 0.4, which forgets the groups of removed agents
	KnowsAccounts bool `json:"knows_accounts"`      // see accountProblems
	Withholds     bool `json:"withholds"`           // always true; see errOutdated

	KnowsArchiveGaps bool `json:"knows_archive_gaps"` // false from Testudo 0.4; see archiveProblems

	lacksRemoved     bool // set by the asking node; see lacksRemovedNote
	lacksArchiveGaps bool // likewise
}
