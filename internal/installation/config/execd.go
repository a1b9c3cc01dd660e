package config

import (
	"slices"
	"strings"
	"time"

	"testudo/internal/installation/ossecxml"
)

// Execd holds the options of <active-response> that concern the commands on the node's
// own machine (docs/reference/active-response.md#commands-on-the-node).
type Execd struct {
	// Disabled is set if the first <disabled> element in any <active-response> section says
	// yes. As in Wazuh, this turns off all commands on this machine, not only those of that
	// section.
	Disabled bool
	// RepeatedOffenders lists the timeouts for the second, third and later responses to
	// the same offender, from the first <repeated_offenders>.
	RepeatedOffenders []time.Duration
	// RequestTimeout and MaxRestartLock are internal options, in seconds. They have no
	// effect; the API only shows them.
	RequestTimeout, MaxRestartLock int
}

// ExecdSettings is the "execd" section of testudo.yaml.
type ExecdSettings struct {
	TimeLimit time.Duration // a response's program is killed after this time
}

// maxOffenderTimeouts is the number of entries of <repeated_offenders> that Wazuh reads.
const maxOffenderTimeouts = 5

func execdFields() []field {
	return []field{{
		path: "execd.time_limit", min: 1, max: day, at: func(c *Config) any { return &c.Testudo.Execd.TimeLimit },
		doc: "How long the program of an active response may run on this machine before it is killed.",
		see: "docs/reference/active-response.md#commands-on-the-node",
	}}
}

func execdOptionFields() []field {
	return []field{
		{path: "execd.request_timeout", min: 1, max: 3600, at: func(c *Config) any { return &c.Execd.RequestTimeout }},
		{path: "execd.max_restart_lock", max: 3600, at: func(c *Config) any { return &c.Execd.MaxRestartLock }},
	}
}

// execd reads Config.Execd. It does so even if the service is external, because "testudo
// execd" may provide it.
func (d *daemonReader) execd(responses []*ossecxml.Element) {
	if e := firstResponseOption(responses, "disabled"); e != nil && strings.TrimSpace(e.Text) == "yes" {
		d.config.Execd.Disabled = true
		if slices.ContainsFunc(d.config.Analysis.Responses, func(r ActiveResponse) bool { return r.Locations[0] == "server" }) {
			d.warnf(e.Line, "active-response.disabled",
				"is the first of its kind, so it turns off all responses on this machine; put <disabled>no</disabled> into an earlier section")
		}
	}
	e := firstResponseOption(responses, "repeated_offenders")
	if e == nil {
		return
	}
	timeouts := &d.config.Execd.RepeatedOffenders
	for entry := range strings.FieldsFuncSeq(e.Text, func(r rune) bool { return r == ',' || r <= ' ' }) {
		minutes, err := parseDigits(entry)
		if err != nil || minutes == 0 || minutes > 10*year/60 || len(*timeouts) == maxOffenderTimeouts {
			d.warnf(e.Line, "active-response.repeated_offenders", "must list up to five numbers of minutes; %.32q and the rest are ignored", entry)
			return
		}
		*timeouts = append(*timeouts, time.Duration(minutes)*time.Minute)
	}
}

// firstResponseOption returns the first option with this name in any <active-response>,
// or nil.
func firstResponseOption(responses []*ossecxml.Element, name string) *ossecxml.Element {
	for _, section := range responses {
		if option := section.Child(name); option != nil {
			return option
		}
	}
	return nil
}
