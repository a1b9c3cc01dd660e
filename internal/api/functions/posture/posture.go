// Package posture sums up how exposed the hosts are: their known exploited CVEs, their failing checks,
// and which of them are silent or half blind. The master records these figures once a day, so that
// the overview of the web UI can show trends.
//
// A survey asks the scanner, the coverage and the sources with one user's permissions. The daily
// record comes from a survey of all hosts. It has a row for each host, so that a user of one group
// gets the trend of that group alone.
package posture

import (
	"context"
	"log/slog"
	"time"

	"testudo/internal/analysis/coverage"
	"testudo/internal/analysis/input/source"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/call/result"
	"testudo/internal/api/functions/agentapi"
	"testudo/internal/api/functions/fleetapi"
	"testudo/internal/installation/ledger"
	"testudo/internal/installation/trustedtime"
)

// Days is the length of a trend, including today.
const Days = 30

// maxNamed bounds the hosts or updates that a figure names.
const maxNamed = 5

// The permissions for the figures.
const (
	readAgents   = "agent:read"
	readFindings = "vulnerability:read"
	readChecks   = "sca:read"

	agentResource = "agent:id"
)

// Summary is the posture of the hosts that a user may read.
type Summary struct {
	Watched   int       `json:"watched"` // agents, and devices without an agent
	Exploited Exploited `json:"exploited"`
	Checks    Checks    `json:"checks"`
	Sight     Sight     `json:"sight"`
}

// Figure is a number with its limits and its past.
type Figure struct {
	Value   int      `json:"value"`
	Failure string   `json:"failure,omitempty"` // why Value is unknown, in sentences
	Gaps    []string `json:"gaps,omitempty"`    // why Value may be too low
	// IsDenied means that the user lacks the permission for the figure. Failure then names it.
	IsDenied bool    `json:"denied,omitempty"`
	Trend    []Point `json:"trend"` // the oldest first; it lacks the days without a record
}

// Point is the value of a figure on one day.
type Point struct {
	DaysAgo   int  `json:"days_ago"`
	Value     int  `json:"value"`
	IsPartial bool `json:"partial,omitempty"` // the true value may be higher
}

// Exploited counts the distinct known exploited CVEs that nobody has accepted.
type Exploited struct {
	Figure
	Hosts   int      `json:"hosts"`   // that have such a CVE
	First   []Host   `json:"first"`   // those with the most
	Updates []Update `json:"updates"` // those that the most hosts need

	// These leave out the hosts of groups that have accepted the lack of an inventory.
	Unscanned     int `json:"unscanned"`
	PartlyScanned int `json:"partly_scanned"` // their facts are outdated, or no feed covers some package
}

// Update is a package to upgrade.
type Update struct {
	Name  string `json:"name"`
	Hosts int    `json:"hosts"`
}

// Checks counts the failing checks of policies, once for each host.
type Checks struct {
	Figure
	Passed    int    `json:"passed"`
	Hosts     int    `json:"hosts"`     // on which a check fails
	Unchecked int    `json:"unchecked"` // hosts without results
	First     []Host `json:"first"`     // those with the most
}

// Sight counts the hosts that are silent, half blind or unknown. Accepted gaps don't count.
type Sight struct {
	Figure
	Disconnected int    `json:"disconnected"` // agents that aren't active, unless they are ephemeral
	Silent       int    `json:"silent"`       // devices whose logs have stopped
	Blind        int    `json:"blind"`        // some kind of events or some log is missing, or isn't understood
	Unknown      int    `json:"unknown"`      // no node can say what they send
	First        []Host `json:"first"`        // in this order of states
}

// Host names an agent or a device in a figure.
type Host struct {
	ID     string `json:"agent_id"` // "000" for a device
	Name   string `json:"name"`
	Count  int    `json:"count,omitempty"`  // of CVEs or checks
	Reason string `json:"reason,omitempty"` // a few words, such as "disconnected"
}

// Fleet supplies the findings and checks. fleetapi.API implements it.
type Fleet interface {
	TallyExploited(context.Context, *dapi.Call, func(fleetapi.Tally)) (fleetapi.Coverage, error)
	TallyChecks(context.Context, *dapi.Call, func(fleetapi.Tally)) (fleetapi.Coverage, error)
}

// Config holds the dependencies of a Service.
type Config struct {
	Node     string
	Agents   func(context.Context, agentapi.Range) ([]agentapi.Record, error)
	Fleet    Fleet
	Coverage func(context.Context, rbac.Permissions, coverage.Query) (*coverage.Report, error)
	Sources  func(context.Context, rbac.Permissions) (source.List, error)
	Store    *ledger.Store // of Table
	Clock    *trustedtime.Clock
	Log      *slog.Logger
}

// Service answers and records the posture on the master. It is safe for concurrent use.
type Service struct{ cfg Config }

// New returns a Service. The caller must call Run.
func New(cfg Config) *Service { return &Service{cfg} }

// Functions implements functions.Part.
func (s *Service) Functions() []dapi.Function {
	return []dapi.Function{dapi.Typed(dapi.Function{
		Module: "testudo.posture",
		Name:   "get_posture",
		Type:   dapi.LocalMaster,
		Needs:  []dapi.Permission{{Action: readAgents, Resource: agentResource}},
	}, s.getPosture)}
}

func (s *Service) getPosture(ctx context.Context, c *dapi.Call, _ struct{}) (result.Result, error) {
	summary, err := s.summarise(ctx, c, time.Now())
	if err != nil {
		return nil, err
	}
	return result.Data(summary)
}

func (s *Service) summarise(ctx context.Context, c *dapi.Call, now time.Time) (*Summary, error) {
	if !c.Permissions.AllowsAny(readAgents) || c.Permissions.DeniesAll(readAgents, agentResource) {
		return nil, rbac.Denied(agentResource)
	}
	v, err := s.survey(ctx, c)
	if err != nil {
		return nil, err
	}
	records, _ := s.cfg.Store.Load(ctx) // the Store raises a condition, and the trends show that days are missing
	v.addTrends(records, now)
	return &v.Summary, nil
}
