package dropwatch

import (
	"bytes"
	"context"
	"encoding/json"
	"sync"
	"time"

	"testudo/internal/agents/link/listener"
	"testudo/internal/cluster/exchange/agentdrops"
)

const (
	// sampleTime is how long all agents of a sample have to answer.
	sampleTime = 1500 * time.Millisecond
	// safeRate is the number of lines a second that even a quiet agent should keep during a move.
	// An attack or a fault can make any agent busy.
	safeRate = 200
	// resumeSeconds lengthens each outage: the log collector looks for a connection every 5 s, and
	// reads the lines of 2 s at once.
	resumeSeconds = 7
)

// settings holds an agent's answers to three "getconfig" requests.
type settings struct {
	Client struct {
		Server []struct {
			Retries  uint16 `json:"max_retries"`
			Interval uint32 `json:"retry_interval"`
		}
	}
	Internal struct {
		Logcollector struct {
			Queue uint32 `json:"queue_size"`
		}
	}
	Buffer struct {
		Disabled string
		Queue    uint32 `json:"queue_size"`
	}
}

// limit returns how many lines a second the agent can keep while it moves to another node.
func (s *settings) limit() int64 {
	var outage int64
	for _, server := range s.Client.Server {
		attempts := int64(server.Retries)
		if len(s.Client.Server) == 1 { // a load balancer has another node for the next attempt
			attempts = 1
		}
		outage = max(outage, attempts*int64(server.Interval))
	}
	queue := s.Internal.Logcollector.Queue
	if s.Buffer.Disabled == "no" { // the whole queue enters the buffer at once
		queue = min(queue, s.Buffer.Queue)
	}
	return int64(queue) / (outage + resumeSeconds)
}

// settings returns nil unless the agent tells its servers and the size of its queue.
func (a Agents) settings(ctx context.Context, id string) *settings {
	s := new(settings)
	for _, request := range []string{"agent getconfig client", "logcollector getconfig internal", "agent getconfig buffer"} {
		answer, err := a.Ask(ctx, id, []byte(request))
		if err != nil {
			return nil
		}
		if text, ok := bytes.CutPrefix(answer, []byte("ok ")); ok && json.Unmarshal(text, s) != nil {
			return nil
		}
	}
	if len(s.Client.Server) == 0 || s.Client.Server[0].Interval == 0 || s.Internal.Logcollector.Queue == 0 {
		return nil
	}
	return s
}

// Sample is an agentdrops.Sampler.
func (a Agents) Sample(ctx context.Context) (sample agentdrops.Sample) {
	ctx, cancel := context.WithTimeout(ctx, sampleTime)
	defer cancel()
	busiest := top[listener.Activity]{
		limit:  agentdrops.SampleSize,
		weight: func(x listener.Activity) uint64 { return uint64(x.Rate) },
	}
	for agent := range a.All {
		sample.Connected++
		busiest.add(agent)
	}

	asked := busiest.sorted()
	answers := make([]*settings, len(asked))
	var asking sync.WaitGroup
	for i, agent := range asked {
		asking.Go(func() { answers[i] = a.settings(ctx, agent.ID) })
	}
	asking.Wait()

	sample.Asked = len(asked)
	for i, agent := range asked {
		if answers[i] == nil {
			continue
		}
		sample.Answered++
		limit := answers[i].limit()
		if agent.UDP || limit < max(agent.Rate, safeRate) {
			sample.Risks = append(sample.Risks, agentdrops.Risk{
				ID:    agent.ID,
				Name:  agent.Name,
				Rate:  agent.Rate,
				Limit: limit,
				UDP:   agent.UDP,
			})
		}
	}
	return sample
}
