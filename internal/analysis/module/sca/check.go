package sca

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"strconv"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/module"
	"testudo/internal/platform/cjson"
)

// The maximum numbers of compliance standards and rules that are read from one check. They
// limit how many database requests and event fields a check can cause.
const (
	maxStandards = 128
	maxRules     = 512
)

// notApplicable is used as a check's result if its message has no result.
const notApplicable = "not applicable"

// check is the result of one check of a policy.
type check struct {
	message, body cjson.Value
	scanID, id    int

	policy, policyID, title, result string

	description, rationale, remediation, references, reason cjson.Value
	targets                                                 [len(targets)]cjson.Value
}

// targets maps the JSON members that list what a check has examined, such as files, to
// event fields. Each member is a comma-separated list.
var targets = [...]struct{ member, field string }{
	{"file", "sca.check.file"},
	{"directory", "sca.check.directory"},
	{"registry", "sca.check.registry"},
	{"process", "sca.check.process"},
	{"command", "sca.check.command"},
}

func (c *check) read(message cjson.Value) error {
	var m members
	c.message = message
	c.scanID = m.id(message, "id")
	c.policy = m.text(message, "policy")
	c.policyID = m.policyID(message)
	c.body = m.value(message, "check")
	c.id = m.id(c.body, "id")
	c.title = m.text(c.body, "title")
	c.description = m.optionalText(c.body, "description")
	c.rationale = m.optionalText(c.body, "rationale")
	c.remediation = m.optionalText(c.body, "remediation")
	c.references = m.optionalText(c.body, "references")
	c.reason = m.optionalText(c.body, "reason")
	m.optionalText(c.body, "condition")
	for i, target := range targets {
		c.targets[i] = m.optionalText(c.body, target.member)
	}
	c.result = notApplicable
	if result := m.optionalText(c.body, "result"); result.Exists() {
		c.result = result.Text()
	}
	return m.err
}

// check stores the result of a check. It adds the check's fields to the event only if the
// result is new or has changed.
func (d *Decoder) check(ctx context.Context, e *event.Event, message cjson.Value) error {
	var c check
	if err := c.read(message); err != nil {
		return err
	}
	previous, known, err := d.find(ctx, e.AgentID, "sca query", strconv.Itoa(c.id))
	if err != nil {
		return err
	}
	hadResult := known
	turnsFailed := known && previous != c.result && c.result == "failed"
	switch isNews, isRepeat := d.moves.Check(e.AgentID, c.policyID, c.id, turnsFailed); {
	case isRepeat:
		previous = c.result
	case isNews && previous == c.result: // it had another result in between, at another node
		previous, hadResult = "", false
	}
	if previous, hadResult := e.SettleFound("check", previous, hadResult); c.result != previous {
		c.addFields(e)
		if hadResult {
			module.AddField(e, "sca.check.previous_result", previous)
		}
	}
	if known {
		return d.request.Start(e.AgentID, "sca update").
			Int(c.id).Text(c.result).Text(c.reason.Text()).Int(c.scanID).Post(ctx, d.database)
	}
	return d.insert(ctx, e.AgentID, &c)
}

// ruleTypes maps the first letter of an SCA rule to its type. As in Wazuh, a negated rule
// such as "not f:/etc/x" therefore gets the type "numeric".
var ruleTypes = [256]string{
	'f': "file", 'd': "directory", 'r': "registry", 'c': "command", 'p': "process", 'n': "numeric",
}

// insert stores a new check with its compliance standards and rules. If a rule has an
// unknown type or a limit is exceeded, it skips the affected items, stores the rest and
// returns an error.
func (d *Decoder) insert(ctx context.Context, agentID string, c *check) (skipped error) {
	if err := d.request.Start(agentID, "sca insert").Append(c.appendMessage).Post(ctx, d.database); err != nil {
		return err
	}
	for standard, requirements := range c.compliance() {
		request := d.request.Start(agentID, "sca insert_compliance").Int(c.id).Text(standard).Rest(requirements)
		if err := request.Post(ctx, d.database); err != nil {
			return err
		}
	}
	if c.body.Get("compliance").Len() > maxStandards {
		skipped = fmt.Errorf("check %d has more than %d compliance standards; the rest isn't stored", c.id, maxStandards)
	}
	count := 0
	for value := range c.body.Get("rules").All() {
		count++
		if count > maxRules {
			return fmt.Errorf("check %d has more than %d rules; the rest isn't stored", c.id, maxRules)
		}
		rule := value.Text()
		if rule == "" || ruleTypes[rule[0]] == "" {
			skipped = cmp.Or(skipped, fmt.Errorf("check %d has a rule of invalid type, which isn't stored: %q", c.id, rule))
			continue
		}
		request := d.request.Start(agentID, "sca insert_rules").Int(c.id).Text(ruleTypes[rule[0]]).Rest(rule)
		if err := request.Post(ctx, d.database); err != nil {
			return err
		}
	}
	return skipped
}

// appendMessage appends the message as JSON, with the result added if it has none.
func (c *check) appendMessage(dst []byte) []byte {
	separator := byte('{')
	for member := range c.message.All() {
		dst, separator = member.AppendMember(append(dst, separator)), ','
		if member == c.body && !c.body.Get("result").Exists() {
			dst = append(dst[:len(dst)-1], `,"result":"`+notApplicable+`"}`...)
		}
	}
	return append(dst, '}')
}

// compliance returns the standards that the check refers to, each with its
// comma-separated requirements. It skips values other than strings and numbers.
func (c *check) compliance() iter.Seq2[string, string] {
	return func(yield func(standard, requirements string) bool) {
		standards := c.body.Get("compliance")
		if !standards.IsObject() {
			return
		}
		count := 0
		for member := range standards.All() {
			count++
			if count > maxStandards {
				return
			}
			requirements := member.Text()
			if member.IsNumber() {
				requirements = strconv.Itoa(member.Int())
			} else if !member.IsString() {
				continue
			}
			if !yield(member.Name(), requirements) {
				return
			}
		}
	}
}

func (c *check) addFields(e *event.Event) {
	module.AddField(e, "sca.type", "check")
	module.AddField(e, "sca.scan_id", strconv.Itoa(c.scanID))
	module.AddField(e, "sca.policy", c.policy)
	module.AddField(e, "sca.check.id", strconv.Itoa(c.id))
	module.AddField(e, "sca.check.title", c.title)
	addOptional(e, "sca.check.description", c.description)
	addOptional(e, "sca.check.rationale", c.rationale)
	addOptional(e, "sca.check.remediation", c.remediation)
	for standard, requirements := range c.compliance() {
		module.AddField(e, "sca.check.compliance."+standard, requirements)
	}
	addOptional(e, "sca.check.references", c.references)
	for i, list := range c.targets {
		if list.Exists() {
			module.AddField(e, targets[i].field, module.ListField(list.Text()))
		}
	}
	module.AddField(e, "sca.check.result", c.result)
	addOptional(e, "sca.check.reason", c.reason)
}

// addOptional adds a field for a string that may be missing.
func addOptional(e *event.Event, name string, value cjson.Value) {
	if value.Exists() {
		module.AddField(e, name, value.Text())
	}
}
