package node

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"
	"time"

	"testudo/internal/api/call/localsock"
	"testudo/internal/node/statusview"
	"testudo/internal/platform/status"
	"testudo/internal/platform/status/export"
)

// statusPage is the part of /status that the tests read.
type statusPage struct {
	statusview.Identity
	statusview.Master
	Connected  time.Time             `json:"connected_to_master_since"`
	Local      *localsock.Stats      `json:"local_socket"`
	Enrolment  *statusview.Enrolment `json:"enrolment"`
	Listener   *statusview.Listener  `json:"listener"`
	Analysis   *statusview.Analysis  `json:"analysis"`
	Conditions status.Conditions     `json:"conditions"`
}

func statusOf(t *testing.T, n *instance) (page statusPage) {
	t.Helper()
	text, err := json.Marshal(n.metrics)
	if err == nil {
		err = json.Unmarshal(text, &page)
	}
	if err != nil {
		t.Fatal(err)
	}
	return page
}

// NewRegistry must declare the metrics of every component. An undeclared metric would
// be missing from /metrics until its first use.
func TestNewRegistry_MetricsExistFromTheStart(t *testing.T) {
	got := metricValues(&instance{base: &base{metrics: NewRegistry("m", "master")}})
	if got[`node_info{node="m",role="master"}`] != "1" {
		t.Errorf("node_info is missing: %v", got)
	}
	for name := range strings.FieldsSeq(`sessions received_bytes_total sent_bytes_total frames_total{direction="in"}
		frames_total{direction="out"} integrity_round_seconds_count files_in_manifest held_back bundle_bytes_total
		bundle_cache_bytes hashed_bytes_total agents_timed_out_total merged_files_written_total agentdb_commit_seconds_count
		agentdb_queue_depth wdb_request_seconds_count wdb_connections local_connections local_requests_total enrol_connections
		enrol_request_seconds_count registration_seconds_count keys registrations_held dapi_request_seconds_count
		alert_delay_seconds_count`) {
		if got[name] != "0" {
			t.Errorf("%s is %q, want 0", name, got[name])
		}
	}
}

func TestNewRegistry_NamesFollowTheRule(t *testing.T) {
	page := httptest.NewRecorder()
	export.Metrics(NewRegistry("m", "master")).ServeHTTP(page, httptest.NewRequest(http.MethodGet, "/metrics", nil))
	valid := regexp.MustCompile(`^(testudo|go|process|promhttp)_[a-z_]+ \S`)
	seen := 0
	for line := range strings.Lines(page.Body.String()) {
		if help, ok := strings.CutPrefix(line, "# HELP "); ok {
			seen++
			if !valid.MatchString(help) {
				t.Errorf("bad name or no help: %s", line)
			}
		}
	}
	if seen == 0 {
		t.Error("no metric has a help text")
	}
}
