package agentinfo

import (
	"context"
	"errors"
	"fmt"
	"log/slog"

	"testudo/internal/cluster/exchange/chunks"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/logging"
)

// wholeAgents is how many complete agent rows are read at once, about 3 MB. Up to three
// such batches are in memory: one being read, one sent and one stored.
const wholeAgents = 4000

// errNotBrief is returned when the master does not accept the short form of agent rows
// (see [BriefSource]).
var errNotBrief = errors.New("the master doesn't accept brief agent rows")

// portion is one batch of agents read from the database.
type portion struct {
	chunks  [][]byte
	last    agent.ID
	confirm func(ctx context.Context, whole []agent.ID) error

	open   int  // uploads of this batch that await the master's result
	failed bool // the master failed to store one of the uploads
	whole  []agent.ID
}

// flow describes how to send agent rows in one of their two forms: brief (only the
// fields that change often) or complete.
type flow struct {
	command, text string // the cluster command to send, and the database command in its payload
	next          func(ctx context.Context, after agent.ID) (*portion, error)
}

// sendBoth first sends brief rows, which hold only the fields that change often. Then
// it sends complete rows for the other agents, and for those that the master asked for.
// If the master can't accept or store brief rows, it returns errNotBrief, and the
// session uses only complete rows from then on.
func (c *masterLink) sendBoth(ctx context.Context, log *slog.Logger, total *chunks.Result) error {
	err := c.stream(ctx, log, total, flow{cmdBrief, briefCommand, func(ctx context.Context, after agent.ID) (*portion, error) {
		list, last, confirm, err := c.brief.PendingBrief(ctx, after, c.w.cfg.Agents)
		if len(list) == 0 || err != nil {
			return nil, err
		}
		return &portion{chunks: [][]byte{list}, last: last, confirm: confirm}, nil
	}})
	if err != nil {
		if ctx.Err() != nil || errors.Is(err, session.ErrClosed) {
			return err
		}
		log.Debug("The master doesn't accept brief agent rows; sending complete ones.", "error", logging.Cut(err.Error()))
		return errNotBrief
	}
	err = c.stream(ctx, log, total, flow{cmdString, setCommand, func(ctx context.Context, after agent.ID) (*portion, error) {
		list, last, confirm, err := c.brief.PendingWhole(ctx, after, min(wholeAgents, c.w.cfg.Agents))
		if len(list) == 0 || err != nil {
			return nil, err
		}
		return &portion{chunks: list, last: last, confirm: func(ctx context.Context, missing []agent.ID) error {
			return c.confirmExcept(ctx, log, confirm, missing)
		}}, nil
	}})
	if err == nil {
		c.w.partial.Recovered(log, "The master has stored all agents.")
	}
	return err
}

// sentPart is one upload whose result the master hasn't reported yet. It holds some of
// the chunks (JSON lists of agents) of one batch.
type sentPart struct {
	sent   *chunks.Sent
	chunks int
	of     *portion
}

// stream sends all batches of agents in a pipeline: it reads one while the previous
// ones are sent and stored. If the master fails to store a batch, stream goes on with
// the others and then returns chunks.ErrIncomplete.
func (c *masterLink) stream(ctx context.Context, log *slog.Logger, total *chunks.Result, f flow) error {
	var open []sentPart
	var fewer error
	collect := func() error {
		p := open[0]
		open = open[1:]
		r, err := p.sent.Wait(ctx, c.w.cfg.Patience)
		if err != nil {
			return err
		}
		total.Chunks += r.Chunks
		total.Errors = append(total.Errors, r.Errors...)
		p.of.open--
		p.of.failed = p.of.failed || !r.All(p.chunks)
		p.of.whole = append(p.of.whole, r.Whole...)
		switch {
		case p.of.failed:
			fewer = chunks.ErrIncomplete
		case p.of.open == 0 && len(p.of.chunks) == 0:
			if err := p.of.confirm(ctx, p.of.whole); err != nil {
				return fmt.Errorf("mark agents as sent: %w", err)
			}
		}
		return nil
	}
	for after := agent.Manager; ; {
		p, err := f.next(ctx, after)
		if err != nil {
			c.sourceFailed(ctx, log, err)
			return nil
		}
		c.w.source.Recovered(log, "The agent database can be read again.")
		if p == nil {
			break
		}
		after = p.last
		for len(p.chunks) > 0 {
			if len(open) == overlap {
				if err := collect(); err != nil {
					return err
				}
			}
			n := fit(p.chunks, c.w.cfg.Bytes)
			sent, err := c.outbox.SendAs(ctx, c.s, f.command, chunks.Encode(f.text, payload, p.chunks[:n]))
			if err != nil {
				return err
			}
			p.chunks, p.open = p.chunks[n:], p.open+1
			open = append(open, sentPart{sent, n, p})
		}
		p.chunks = nil
	}
	for len(open) > 0 {
		if err := collect(); err != nil {
			return err
		}
	}
	return fewer
}
