// Package response sends active responses: commands that run on an agent or on this node
// when a rule fires (docs/active-response.md).
//
// A command for a single machine is sent directly by the analysis worker. Commands for many
// agents or for agents of other nodes take longer, so they wait in bounded queues for
// [Responder.Run].
package response

import (
	"context"
	"log/slog"
	"strings"
	"sync/atomic"

	"testudo/internal/analysis/alerts/agentlabels"
	"testudo/internal/analysis/event"
	"testudo/internal/analysis/module"
	"testudo/internal/analysis/respond/guard"
	"testudo/internal/installation/config"
	"testudo/internal/platform/logging"
)

// Values of <location>.
const (
	local        = "local"
	server       = "server"
	definedAgent = "defined-agent"
	definedGroup = "defined-group"
	all          = "all"
)

// Config configures a Responder.
type Config struct {
	Node     string // name of this node
	Database agentlabels.Database
	Sender   module.Sender
	Log      *slog.Logger

	// Publish is called with the responses' lines for ar.conf, whenever the settings are
	// read. It may be nil.
	Publish func(lines string)
	// Relay sends a command to agents that are connected to other nodes. If Relay is
	// nil, all commands go to this node's listener.
	Relay func(ctx context.Context, c Command) (Relayed, error)
	// KnowsAllAgents reports whether the database has the present state of other nodes' agents, as
	// the master's has. It may be nil.
	KnowsAllAgents func() bool
	// Guard knows the addresses that are protected like those of the white list. It may be nil.
	Guard *guard.Guard
}

// Alert is an event for which a rule has fired.
type Alert struct {
	Event    *event.Event
	Verdict  *event.Verdict
	Position int64 // the second part of the alert's id
	// Render returns the JSON object of an alert.
	Render func(e *event.Event, v *event.Verdict, position int64) []byte
	// OfCluster is set for the alert of a cluster-wide rule, whose agent may be
	// connected to any node.
	OfCluster bool
}

// Stats counts commands since the start.
type Stats struct {
	Sent        uint64 `json:"sent"`         // passed to a local socket or to another node; counted once per receiver
	WhiteListed uint64 `json:"white_listed"` // not sent, because the source is on the white list, or otherwise protected
	Refused     uint64 `json:"refused"`      // not sent, because the user or source has suspicious characters
	Absent      uint64 `json:"absent"`       // not sent to one of many agents, because it isn't connected
	Failed      uint64 `json:"failed"`       // not sent for another reason, which is logged
}

// Responder selects and sends responses. It is safe for concurrent use.
type Responder struct {
	c     Config
	table atomic.Pointer[table]

	broadcasts chan *message
	relays     chan Command

	sent, whiteListed, refused, absent, failed atomic.Uint64
	badUsers, badSources, failures             logging.Recurring
	spared, absences                           logging.Refusals
}

// New returns a Responder for the responses in the settings.
func New(c Config, a *config.Analysis) *Responder {
	r := &Responder{c: c, broadcasts: make(chan *message, maxQueued), relays: make(chan Command, maxQueued)}
	r.Use(a)
	return r
}

// Use switches to new settings.
func (r *Responder) Use(a *config.Analysis) {
	t := newTable(a, r.c.Log)
	if r.c.Publish != nil {
		r.c.Publish(t.commandLines())
	}
	r.table.Store(t)
}

// Settings returns the settings in use.
func (r *Responder) Settings() *config.Analysis { return r.table.Load().settings }

// ForgetRules empties the cache of selected rules, so that an old ruleset can be freed.
func (r *Responder) ForgetRules() { r.table.Load().byRule.Clear() }

// Stats returns the counters.
func (r *Responder) Stats() Stats {
	return Stats{r.sent.Load(), r.whiteListed.Load(), r.refused.Load(), r.absent.Load(), r.failed.Load()}
}

// Selects reports whether a rule triggers any response. The rule may be nil.
func (r *Responder) Selects(rule *event.Rule) bool { return len(r.table.Load().of(rule)) > 0 }

// Respond sends the responses to an alert. It keeps no reference to the alert after it
// returns.
func (r *Responder) Respond(ctx context.Context, a *Alert) {
	t := r.table.Load()
	definitions := t.of(a.Verdict.Rule)
	if len(definitions) == 0 {
		return
	}
	if r.isCrafted(a.Event) {
		r.refused.Add(uint64(len(definitions)))
		return
	}
	rendered := ""
	for _, d := range definitions {
		targets := d.targetsOf(a.Event)
		if r.isProtected(ctx, t, d, targets, a.Verdict.Rule) {
			continue
		}
		if rendered == "" {
			rendered = a.render()
		}
		r.failIf(d.name, r.deliver(ctx, newMessage(d, r.c.Node, a, rendered, targets), a))
	}
}

const alphanumeric = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"

// isCrafted reports whether the event's user or source has characters that could mislead
// a response's program. It logs them with Wazuh's error numbers.
func (r *Responder) isCrafted(e *event.Event) (crafted bool) {
	if user, _ := e.Static.Get(event.DstUser); strings.Trim(user, alphanumeric+"._@?-") != "" {
		r.badUsers.Fail(r.c.Log, slog.LevelWarn, "(1272): Invalid username. Possible logging attack.", slog.String("user", logging.Cut(user)))
		crafted = true
	}
	if source, _ := e.Static.Get(event.SrcIP); strings.Trim(source, alphanumeric+".:_-") != "" {
		r.badSources.Fail(r.c.Log, slog.LevelWarn, "(1271): Invalid IP Address. Possible logging attack.", slog.String("srcip", logging.Cut(source)))
		crafted = true
	}
	return crafted
}

// failIf counts and logs a command that couldn't be sent. It does nothing if err is nil.
func (r *Responder) failIf(command string, err error) {
	if err == nil {
		return
	}
	r.failed.Add(1)
	r.failures.Fail(r.c.Log, slog.LevelError, "Can't send the active response "+command+".", slog.Any("err", err))
}
