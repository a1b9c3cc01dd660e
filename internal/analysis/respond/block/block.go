package block

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"testudo/internal/platform/terminal"
)

// Module is the module of the API's functions for blocks.
const Module = "testudo.blocks"

// Limits of a block.
const (
	DefaultDuration = "4h"
	MinDuration     = time.Minute
	MaxDuration     = 30 * day
	MaxReason       = 500 // characters

	day = 24 * time.Hour
)

// EarlyEnd tells a user beforehand whether a block can be lifted early.
const EarlyEnd = "It can be lifted early, except on agents that are disconnected then, or that have their own <repeated_offenders>."

// Evidence says what a confirmation proves.
const Evidence = "Confirmed means that the agent's firewall program has run to its end without reporting an error."

// Request asks for a block. Exactly one of Agents, Group and All is set.
type Request struct {
	IP       string   `json:"ip"`
	Agents   []string `json:"agents,omitempty"` // ids or names
	Group    string   `json:"group,omitempty"`
	All      bool     `json:"all,omitempty"`
	Duration string   `json:"duration,omitempty"` // see ParseDuration; DefaultDuration if empty
	Reason   string   `json:"reason"`
}

// ParseAddress returns an address that a firewall can block, with an IPv4-mapped one as IPv4.
func ParseAddress(text string) (netip.Addr, error) {
	address, err := netip.ParseAddr(text)
	if err != nil || address.Zone() != "" {
		return netip.Addr{}, fmt.Errorf("%.60q isn't one IPv4 or IPv6 address; networks and names can't be blocked", text)
	}
	return address.Unmap(), nil
}

// ParseDuration parses a block's length, such as "90m", "4h" or "7d".
func ParseDuration(text string) (time.Duration, error) {
	d, err := time.ParseDuration(text)
	if days, isDays := strings.CutSuffix(text, "d"); isDays {
		var n uint64
		n, err = strconv.ParseUint(days, 10, 16)
		d = time.Duration(n) * day
	}
	if err != nil || d < MinDuration || d > MaxDuration {
		return 0, fmt.Errorf("%.40q isn't a time from 1m to 30d; write it like 30m, 4h or 7d", text)
	}
	return d, nil
}

// CheckReason returns an error unless a reason is one line of at most MaxReason characters.
func CheckReason(reason string) error {
	switch {
	case strings.TrimSpace(reason) == "":
		return errors.New("say why the address is blocked")
	case utf8.RuneCountInString(reason) > MaxReason:
		return fmt.Errorf("shorten it to %d characters", MaxReason)
	case !utf8.ValidString(reason) || strings.ContainsFunc(reason, unicode.IsControl):
		return errors.New("write it as one line without control characters")
	}
	return nil
}

// State is the state of a block as a whole.
type State string

// The states of a block.
const (
	Active  State = "active"
	Expired State = "expired"
	Lifted  State = "lifted" // before its time
)

// Outcome is the state of a block on one agent.
type Outcome string

// The outcomes of an active block, and then those of an ended one.
const (
	Confirmed    Outcome = "confirmed"
	Waiting      Outcome = "waiting"
	Failed       Outcome = "failed"
	NoAnswer     Outcome = "no_answer"
	Disconnected Outcome = "disconnected"
	Skipped      Outcome = "skipped"

	Lifting     Outcome = "lifting"
	MayRemain   Outcome = "may_remain"
	Unconfirmed Outcome = "timer_ended"
	OtherBlock  Outcome = "other_block"
	Removed     Outcome = "removed"
)

// Outcomes lists all outcomes, those that need attention first.
var Outcomes = []Outcome{Failed, MayRemain, NoAnswer, Disconnected, Skipped, Waiting, Lifting, OtherBlock, Unconfirmed, Confirmed, Removed}

var outcomeTexts = map[Outcome]string{
	NoAnswer:    "no answer",
	MayRemain:   "may still block",
	Unconfirmed: "ended unconfirmed",
	OtherBlock:  "under another block",
	Removed:     "unblocked",
}

// Text returns the outcome in words.
func (o Outcome) Text() string {
	if text, ok := outcomeTexts[o]; ok {
		return text
	}
	return string(o)
}

// Agent is the outcome of a block on one agent.
type Agent struct {
	ID      string    `json:"id"`
	Name    string    `json:"name"`
	Outcome Outcome   `json:"outcome"`
	Detail  string    `json:"detail,omitempty"`
	Since   time.Time `json:"since,omitzero"` // when the agent confirmed the block, or its end
}

// Block is a block as one user may see it.
type Block struct {
	ID      string     `json:"id"`
	IP      netip.Addr `json:"ip"`
	State   State      `json:"state"`
	Group   string     `json:"group,omitempty"`
	All     bool       `json:"all,omitempty"`
	Reason  string     `json:"reason,omitempty"` // empty for a user who sees only some of the agents
	Author  string     `json:"author"`
	Created time.Time  `json:"created"`
	Until   time.Time  `json:"until"` // when it ends, or has ended

	LiftedBy      string `json:"lifted_by,omitempty"`
	LiftedBecause string `json:"lifted_because,omitempty"` // set if no user has lifted it

	MayLift bool            `json:"may_lift"`
	Total   int             `json:"total"` // the agents that it is for
	Counts  map[Outcome]int `json:"counts"`
	Agents  []Agent         `json:"agents,omitempty"` // left out of lists
}

// Target names the agents that the block is for.
func (b *Block) Target() string {
	switch {
	case b.All:
		return "all agents"
	case b.Group != "":
		return "the group " + b.Group
	}
	return terminal.Plural(b.Total, "agent")
}

// Summary counts the outcomes, as in "1 failed, 198 confirmed".
func (b *Block) Summary() string {
	var parts []string
	for _, o := range Outcomes {
		if n := b.Counts[o]; n > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", n, o.Text()))
		}
	}
	return strings.Join(parts, ", ")
}

// IsSettled reports whether no answer of an agent is expected in the next seconds.
func (b *Block) IsSettled() bool { return b.Counts[Waiting]+b.Counts[Lifting] == 0 }

// IsComplete reports whether each agent blocks the address, or after the block's end, whether none is known
// to be able to.
func (b *Block) IsComplete() bool {
	if b.State == Active {
		return b.Total > 0 && b.Counts[Confirmed] == b.Total
	}
	return !slices.ContainsFunc([]Outcome{Lifting, MayRemain, OtherBlock}, func(o Outcome) bool { return b.Counts[o] > 0 })
}

// List is one page of blocks: the active ones first, and the newest first.
type List struct {
	Blocks []Block `json:"blocks"`
	Total  int     `json:"total"`
}
