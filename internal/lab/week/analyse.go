package week

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/module"
	"testudo/internal/analysis/module/builtin"
	"testudo/internal/analysis/rules/engine"
	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/installation/config"
)

// analyse gives the events to the shipped decoders and rules, and calls judged with each verdict.
// One engine sees all hosts, as the master's scenarios do in a cluster.
func (w *Week) analyse(ctx context.Context, judged func(*Host, *event.Event, *event.Verdict)) error {
	settings := &config.Default("").Analysis
	rules, err := shippedEngine(settings)
	if err != nil {
		return fmt.Errorf("load the shipped rules: %w", err)
	}
	defer rules.Close()
	env := module.Env{Database: emptyDatabase{}, Sender: nowhere{}, Log: slog.New(slog.DiscardHandler)}
	modules := builtin.New(builtin.Options{Env: env, Settings: settings}).Worker()
	worker := rules.Worker()

	var e event.Event
	var hour time.Time
	for _, m := range w.events {
		if err := ctx.Err(); err != nil {
			return err
		}
		if now := m.at.Truncate(time.Hour); !now.Equal(hour) {
			hour = now
			rules.ResetHits()
		}
		text := fmt.Sprintf("%c:[%s] (%s) any->%s:%s", m.queue, m.host.ID, m.host.Name, m.location, m.text)
		if err := e.Parse(text, m.at, ""); err != nil {
			return fmt.Errorf("parse an event of %s: %w", m.host.Name, err)
		}
		toRules, err := modules.Decode(ctx, &e)
		if err != nil {
			return fmt.Errorf("decode an event of %s: %w", m.host.Name, err)
		}
		if !toRules {
			continue
		}
		verdict, findings := worker.Analyse(&e, m.queue != logQueue)
		for i := range findings {
			judged(m.host, findings[i].Event, &findings[i].Verdict)
		}
		judged(m.host, &e, &verdict)
	}
	return nil
}

func shippedEngine(settings *config.Analysis) (*engine.Engine, error) {
	source, err := ruleset.Shipped()
	if err != nil {
		return nil, err
	}
	rules, _, err := source.Compile()
	if err != nil {
		return nil, err
	}
	return engine.New(rules, engine.OptionsOf(&settings.Options))
}

// nowhere is a module.Sender that discards all messages.
type nowhere struct{}

func (nowhere) Send(module.Socket, string) {}

// emptyDatabase is a module.Database that knows nothing. That is true for each host's only policy
// scan, and changed files come with their old attributes.
type emptyDatabase struct{}

func (emptyDatabase) Query(context.Context, string) (string, error) { return "ok not found", nil }

func (emptyDatabase) Post(context.Context, string) error { return nil }
