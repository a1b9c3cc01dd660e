package alertsearch

import (
	"bytes"
	"slices"
	"strings"

	"testudo/internal/analysis/alerts/alertindex"
	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/analysis/event"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/jsontext"
)

// This file removes other agents' data from the alerts of a user who may read only some agents
// (docs/reference/search.md#data-of-other-agents). Searches match and count the reduced alert.
// The index has no value that is withheld here; a further withheld field must not be indexed either.

// The fields that can hold data of other agents.
const (
	earlierField = "previous_output"
	originsField = "previous_agents"
	measureField = "data.sigma.measure"
	logField     = "full_log"
	dataField    = "data"
)

// An agent logs each command of an active response, with the alert that has caused it. Such a log
// is an echo. The quoted alert can be any agent's.
const (
	echoWord  = alertindex.EchoWord
	echoStart = `"parameters":{"` + echoWord + `":`
	echoAlert = `],"alert":`
	echoAgent = "data.parameters.alert.agent.id"
)

const (
	// withheldField tells the user which fields are reduced. Queries don't see it.
	withheldField = "withheld"

	maxAlertDepth = 1100 // as in alertquery.Walker
)

func (u User) isLimited() bool { return !u.Permissions.AllowsAll(agentRead, "agent:id") }

// onlyAgent returns the clearance of a user who may read one agent.
func onlyAgent(own agent.ID, ownName string) clearance {
	return func(id agent.ID, name agent.NameHash) bool {
		return id == own && (name == 0 || name == agent.HashName(ownName))
	}
}

// isCorrelated reports whether a rule can fill a field from other agents' events.
func isCorrelated(field string) bool {
	return field == earlierField || field == originsField || strings.HasPrefix(field+".", measureField+".")
}

// isEchoed reports whether an echo can fill a field from another agent's alert.
func isEchoed(field string) bool { return field == logField || strings.HasPrefix(field, dataField+".") }

// mayQuoteOthers reports whether a line may hold other agents' data. It rules out most alerts quickly.
func mayQuoteOthers(line []byte) bool {
	return bytes.Contains(line, []byte("previous_")) ||
		bytes.Contains(line, []byte("measure")) ||
		bytes.Contains(line, []byte(echoWord))
}

// quotes holds the parts of an alert that can come from other agents.
type quotes struct {
	agent, name      string
	log, previousLog string
	earlier, origins []string
	hasMeasure       bool
}

// readQuotes reads the alert at the start of text.
func readQuotes(text []byte) (q quotes, isWhole bool) {
	in := jsontext.NewScanner(text, jsontext.Lenient)
	var earlier []byte
	isWhole = new(alertquery.Walker).Walk(in.Value(maxAlertDepth), func(path, value []byte) bool {
		switch string(path) {
		case alertquery.AgentID:
			q.agent = string(value)
		case alertquery.AgentName:
			q.name = string(value)
		case logField:
			q.log = string(value)
		case "previous_log":
			q.previousLog += string(value)
		case earlierField:
			earlier = append(earlier, value...) // the indexer has a long value in pieces
		case originsField:
			q.origins = append(q.origins, string(value))
		case measureField:
			q.hasMeasure = true
		}
		return true
	})
	isDiff := string(earlier) == "Previous output:\n"+q.previousLog
	if !isDiff && len(earlier) > 0 {
		q.earlier = strings.Split(string(earlier), "\n")
	}
	return q, isWhole
}

func (c clearance) accepts(o event.Origin) bool {
	return o != event.UnknownOrigin && c(o.ID(), o.Name())
}

// hides reports whether a value of previous_agents names a hidden or unknown agent.
func (c clearance) hides(origin string) bool { return !c.accepts(event.ParseOrigin(origin)) }

// hidesOrigin reports whether a rule has counted an event of a hidden or unknown agent.
func (c clearance) hidesOrigin(q *quotes) bool {
	return len(q.origins) < max(len(q.earlier), 1) || slices.ContainsFunc(q.origins, c.hides)
}

// hidesEcho reports whether text has an echo of an alert that the user may not read whole.
func (c clearance) hidesEcho(text string) bool {
	_, command, _ := strings.Cut(text, echoStart)
	_, alert, isEcho := strings.Cut(command, echoAlert)
	if !isEcho {
		return false
	}
	q, isWhole := readQuotes([]byte(alert))
	if !isWhole || strings.Contains(alert, echoWord) { // the log was cut, or has a further echo
		return true
	}
	if q.agent == "" && q.log == "" { // a user of the API has sent the command
		return false
	}
	sender := event.NewOrigin(q.agent, agent.HashName(q.name))
	countsEvents := q.earlier != nil || q.hasMeasure
	return !c.accepts(sender) || countsEvents && c.hidesOrigin(&q)
}

// reduce returns an alert without the data of hidden agents, and the fields that it has changed.
func (c clearance) reduce(line []byte) (reduced []byte, fields []string) {
	if c == nil || !mayQuoteOthers(line) {
		return line, nil
	}
	q, _ := readQuotes(line) // callers skip a damaged line
	replace := func(field string, value []byte) {
		line = replaceField(line, field, value)
		fields = append(fields, field)
	}

	var earlier, origins []string
	for i, text := range q.earlier {
		if len(q.origins) >= len(q.earlier) && !c.hides(q.origins[i]) && !c.hidesEcho(text) {
			earlier = append(earlier, text)
			origins = append(origins, q.origins[i])
		}
	}
	var earlierJSON, originsJSON []byte
	if earlier != nil {
		earlierJSON = jsontext.AppendRaw(nil, strings.Join(earlier, "\n"))
		originsJSON = jsontext.AppendArray(nil, origins, jsontext.AppendRaw[string])
	}

	if len(earlier) < len(q.earlier) {
		replace(earlierField, earlierJSON)
	}
	if len(earlier) < len(q.earlier) || c.hidesOrigin(&q) {
		line = replaceField(line, originsField, originsJSON)
	}
	if q.hasMeasure && c.hidesOrigin(&q) {
		replace(measureField, nil)
	}
	if c.hidesEcho(q.log) || q.log == "" && c.hidesEcho(string(line)) { // without its log, an alert has the echo in its data
		replace(logField, nil)
		replace(dataField, nil)
	}
	return line, fields
}

// show returns an alert as the user gets it: reduced, and with a notice if it lacks anything.
func (c clearance) show(line []byte) []byte {
	line, fields := c.reduce(line)
	if fields == nil || !bytes.HasSuffix(line, []byte("}")) {
		return line
	}
	notice := "Data that may come from agents that you may not read is withheld from " + strings.Join(fields, " and ") + "."
	line = append(line[:len(line)-1], `,"`+withheldField+`":`...)
	return append(jsontext.AppendRaw(line, notice), '}')
}

// replaceField returns a copy of a JSON object in which the field with a dotted path has another
// value. A nil value removes the field. The result is nil if the object is damaged.
func replaceField(object []byte, path string, value []byte) []byte {
	out := append(make([]byte, 0, len(object)), '{')
	in := jsontext.NewScanner(object, jsontext.Lenient)
	for in.Enter('{'); in.More('}'); {
		name := string(in.Key())
		isObject := in.Peek() == '{'
		member := in.Value(maxAlertDepth)
		if name == path {
			member = value
		} else if below, isParent := strings.CutPrefix(path, name+"."); isParent && isObject {
			member = replaceField(member, below, value)
		}
		if member == nil {
			continue
		}
		if len(out) > 1 {
			out = append(out, ',')
		}
		out = jsontext.AppendRaw(out, name)
		out = append(out, ':')
		out = append(out, member...)
	}
	if in.End() != nil {
		return nil
	}
	return append(out, '}')
}
