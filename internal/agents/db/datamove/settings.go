package datamove

import (
	"bytes"
	"context"
	"encoding/json"
	"time"

	"testudo/internal/agents/db/agenttable"
)

// This file asks agents which parts they don't collect, with "getconfig". A part is disabled if its module or
// table is switched off or missing, or if its daemon doesn't run startTime after the connection. Answers don't name the
// agent as a gap for a disabled part, and the remaining rows keep their old age.

const (
	parallelSurveys = 32
	surveyDelay     = 2 * time.Second // most parts are current sooner
	surveyTimeout   = 10 * time.Second
	// startTime is how long after its connection an agent may take to start its daemons.
	startTime = 30 * time.Second
)

// section is a section of the agent's configuration.
type section struct {
	request string
	parts   agenttable.Parts
}

var sections = [...]section{
	{"wmodules getconfig wmodules", agenttable.Inventory | agenttable.Policies | agenttable.Benchmarks},
	{"syscheck getconfig syscheck", agenttable.Baselines},
	{"syscheck getconfig rootcheck", agenttable.Findings},
}

// options holds the options of one module.
type options map[string]json.RawMessage

func (o options) is(name, value string) bool { return string(o[name]) == `"`+value+`"` }

func (o options) isEnabled() bool {
	return o != nil && !o.is("disabled", "yes") && !o.is("enabled", "no")
}

// inventoryOptions has the option of syscollector that enables each table.
var inventoryOptions = map[string]string{
	"sys_osinfo":             "os",
	"sys_hwinfo":             "hardware",
	"sys_programs":           "packages",
	"sys_hotfixes":           "hotfixes",
	"sys_processes":          "processes",
	"sys_ports":              "ports",
	"sys_netiface":           "network",
	"sys_netproto":           "network",
	"sys_netaddr":            "network",
	"sys_users":              "users",
	"sys_groups":             "groups",
	"sys_services":           "services",
	"sys_browser_extensions": "browser_extensions",
}

// disabled returns the parts that the agent doesn't collect, according to its reply. ok is false if the
// reply doesn't tell. A missing daemon counts only if the agent hasStarted.
func (s section) disabled(reply []byte, hasStarted bool) (parts agenttable.Parts, ok bool) {
	switch string(reply) {
	case "err No such file or directory", "err Connection refused":
		return s.parts, hasStarted
	case "err Could not get requested section": // syscheck has no directories
		return s.parts & agenttable.Baselines, true
	}

	var settings struct {
		Syscheck  options `json:"syscheck"`
		Rootcheck options `json:"rootcheck"`
		Modules   []struct {
			Inventory  options `json:"syscollector"`
			Policies   options `json:"sca"`
			Benchmarks options `json:"cis-cat"`
		} `json:"wmodules"`
	}
	err := json.Unmarshal(bytes.TrimPrefix(reply, []byte("ok ")), &settings)
	isEmpty := settings.Syscheck == nil && settings.Rootcheck == nil && settings.Modules == nil
	if err != nil || isEmpty {
		return 0, false
	}

	parts = s.parts
	keep := func(module options, collected agenttable.Parts) {
		if module.isEnabled() {
			parts &^= collected
		}
	}
	keep(settings.Syscheck, agenttable.Baselines)
	keep(settings.Rootcheck, agenttable.Findings)
	for _, m := range settings.Modules {
		keep(m.Policies, agenttable.Policies)
		keep(m.Benchmarks, agenttable.Benchmarks)
		for table, option := range inventoryOptions {
			if !m.Inventory.is(option, "no") {
				keep(m.Inventory, agenttable.PartOfTable(table))
			}
		}
	}
	return parts, true
}

// survey is the state of the questions about the agent's configuration, for one connection.
type survey struct {
	connected time.Time
	nextAt    time.Time
	open      agenttable.Parts // the parts whose section the agent hasn't sent
}

func newSurvey() survey {
	return survey{connected: time.Now(), nextAt: time.Now().Add(surveyDelay), open: agenttable.AllParts}
}

// queueSurveyLocked queues the agent for surveyAgents, if that is due. The pauses between attempts double.
func (k *Keeper) queueSurveyLocked(r *recovery) {
	if r.survey.open&r.record.Stale == 0 || time.Now().Before(r.survey.nextAt) {
		return
	}
	select {
	case k.surveys <- r:
		pause := max(startTime, time.Since(r.survey.connected))
		r.survey.nextAt = time.Now().Add(pause)
	default: // askAgents tries again
	}
}

func (k *Keeper) surveyAgents(ctx context.Context) {
	for {
		select {
		case r := <-k.surveys:
			disabled := k.askDisabled(ctx, r)
			k.confirmEmpty(ctx, r, disabled)
		case <-ctx.Done():
			return
		}
	}
}

// askDisabled asks the agent which of the stale parts it doesn't collect. It records and returns them.
func (k *Keeper) askDisabled(ctx context.Context, r *recovery) (disabled agenttable.Parts) {
	ctx, cancel := context.WithTimeout(ctx, surveyTimeout)
	defer cancel()
	k.mu.Lock()
	open := r.survey.open & r.record.Stale
	connected := r.survey.connected
	k.mu.Unlock()

	for _, s := range sections {
		if s.parts&open == 0 {
			continue
		}
		reply, err := k.c.Agents.Request(ctx, r.id, s.request)
		if err != nil {
			break
		}
		if parts, ok := s.disabled(reply, time.Since(connected) >= startTime); ok {
			disabled |= parts
			open &^= s.parts
		}
	}

	k.mu.Lock()
	defer k.mu.Unlock()
	if k.recoveries[r.id] != r || !r.survey.connected.Equal(connected) { // the agent may have restarted
		return 0
	}
	disabled &= r.record.Stale &^ r.differing
	r.survey.open = open
	r.record.Disabled |= disabled
	return disabled
}
