package agentdrops

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"testudo/internal/platform/logging"
)

// Remedy says how to keep agents from dropping log lines.
const Remedy = "Run the commands of 'testudo agents setup --tune' on each such agent; " +
	"they set retry_interval and logcollector.queue_size. " +
	"Above 400 lines a second, also raise logcollector.queue_size and the values of <client_buffer>."

// maxNamed is how many agents a warning names.
const maxNamed = 10

// Warning returns a sentence that names the agents at risk, the busiest first, or "" if there are none.
func (s Survey) Warning() string {
	risks := s.total().Risks
	if len(risks) == 0 {
		return ""
	}
	slices.SortStableFunc(risks, func(a, b Risk) int { return cmp.Compare(b.Rate, a.Rate) })
	names := make([]string, min(len(risks), maxNamed))
	for i := range names {
		names[i] = risks[i].describe()
	}
	list := strings.Join(names, ", ")
	if len(risks) > maxNamed {
		list += fmt.Sprintf(", and %d more", len(risks)-maxNamed)
	}
	return "With their settings, these agents can drop log lines when they lose their node: " + list + "."
}

func (r Risk) describe() string {
	name := logging.Quote(r.ID + " " + r.Name)
	if r.UDP {
		return name + " (at any rate, until it uses TCP)"
	}
	return fmt.Sprintf("%s (above %d lines a second; it averages %d)", name, r.Limit, r.Rate)
}

// Coverage says how many agents were asked, and which nodes are missing. It returns "" if there are no agents.
func (s Survey) Coverage() string {
	var sentences []string
	if all := s.total(); all.Connected > 0 {
		const format = "Asked %d of %d connected agents for their settings, the busiest first; %d answered."
		sentences = append(sentences, fmt.Sprintf(format, all.Asked, all.Connected, all.Answered))
	}
	for _, n := range s.Nodes {
		if n.Unknown != "" {
			const format = "The settings of the agents at %s are unknown: %s."
			sentences = append(sentences, fmt.Sprintf(format, logging.Quote(n.Node), logging.Printable(n.Unknown)))
		}
	}
	return strings.Join(sentences, " ")
}

// Answered returns the number of agents whose settings are known.
func (s Survey) Answered() int { return s.total().Answered }

func (s Survey) total() (all Sample) {
	for _, n := range s.Nodes {
		all.Connected += n.Connected
		all.Asked += n.Asked
		all.Answered += n.Answered
		all.Risks = append(all.Risks, n.Risks...)
	}
	return all
}
