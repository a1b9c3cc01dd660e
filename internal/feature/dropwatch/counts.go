package dropwatch

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"strconv"
	"strings"

	"testudo/internal/analysis/event"
	"testudo/internal/cluster/exchange/agentdrops"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/sorted"
)

const (
	// maxPages limits the pages, of 64 KiB each, that are read from one agent.
	maxPages = 16
	// maxName is the length in bytes of the longest name of a log that is kept whole.
	maxName = 64
)

var (
	errNoCounters = errors.New("the agent has no counters of dropped lines")
	errRenewed    = errors.New("the agent has renewed its counters between two pages")
)

// statePage is an agent's answer to "logcollector getstate".
type statePage struct {
	Remaining bool
	Renewed   bool `json:"json_updated"`
	Data      struct {
		period           // with logcollector.state_interval=0
		Global, Interval *period
	}
}

type period struct {
	Start string
	Files []struct {
		Location string
		Events   uint64
		Targets  []struct {
			Name  string
			Drops uint64
		}
	}
}

// counts asks an agent for its counters since the start of its log collector.
func (a Agents) counts(ctx context.Context, id string) (agentdrops.Counts, error) {
	ctx, cancel := context.WithTimeout(ctx, answerTime)
	defer cancel()
	c := agentdrops.Counts{Logs: map[string]agentdrops.Count{}}
	request := "logcollector getstate"
	for i := range maxPages {
		answer, err := a.Ask(ctx, id, []byte(request))
		if err != nil {
			return c, err
		}
		var page statePage
		if json.Unmarshal(answer, &page) != nil {
			return c, errNoCounters
		}
		if i > 0 && page.Renewed {
			return c, errRenewed
		}
		sinceStart := cmp.Or(page.Data.Global, &page.Data.period)
		sinceStart.addTo(&c)
		if !page.Remaining || page.Data.Interval != nil {
			break
		}
		request = "logcollector getstate next"
	}
	if c.Start == "" {
		return c, errNoCounters
	}
	return c, nil
}

func (p *period) addTo(c *agentdrops.Counts) {
	c.Start = cmp.Or(c.Start, shorten(p.Start))
	for _, f := range p.Files {
		for _, target := range f.Targets {
			isOurs := target.Name == "agent" // other targets are sockets on the agent's machine
			if isOurs && target.Drops > 0 && len(c.Logs) < agentdrops.MaxLogs {
				c.Logs[shorten(f.Location)] = agentdrops.Count{Lines: f.Events, Drops: target.Drops}
			}
		}
	}
}

// shorten cuts a long name to its end, and adds a checksum that keeps it distinct.
func shorten(name string) string {
	if len(name) <= maxName {
		return name
	}
	end := strings.ToValidUTF8(name[len(name)-maxName*3/4:], "")
	return fmt.Sprintf("...%s (%08x)", end, crc32.ChecksumIEEE([]byte(name)))
}

// fingerprint returns a number that changes with the drops. It is 0 if there are none.
func fingerprint(c agentdrops.Counts) (sum uint64) {
	for name, count := range c.Logs {
		line := fmt.Appendln(nil, c.Start, name, count.Drops)
		sum += 1 + uint64(crc32.ChecksumIEEE(line))
	}
	return sum
}

// Event returns the event that announces a loss.
func Event(loss agentdrops.Loss) event.Health {
	var lines uint64
	var worst string
	for _, name := range sorted.Keys(loss.Logs) {
		lines += loss.Logs[name]
		if loss.Logs[name] > loss.Logs[worst] {
			worst = name
		}
	}
	return event.Health{
		State: event.HealthHappened, Severity: "warning", Condition: "agent-dropped-lines", Node: loss.Node,
		AgentID: loss.ID, AgentName: loss.Name, Lines: strconv.FormatUint(lines, 10),
		Summary: fmt.Sprintf("Agent %s (%s) has dropped %d log lines", loss.ID, logging.Cut(loss.Name), lines),
		Detail: fmt.Sprintf("Its queue was full, because it had no connection or its logs grew too fast. "+
			"The lines won't be analysed; %d of them are in %s.",
			loss.Logs[worst], worst),
		Remedy: agentdrops.Remedy,
	}
}
