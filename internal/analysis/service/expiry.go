package service

import (
	"log/slog"
	"time"

	"testudo/internal/analysis/rules/ruleset"
)

// expiry is the end of the next silence in the ruleset in use. It is zero if no silence expires.
type expiry struct {
	at time.Time
	// source is that ruleset's. The files on disk won't do, because they may be broken by then.
	source *ruleset.Source
}

func expiryOf(source *ruleset.Source, rules *ruleset.Ruleset) expiry {
	if rules.Expires.IsZero() {
		return expiry{}
	}
	return expiry{rules.Expires, source}
}

// due returns a channel that fires at the expiry, or nil.
func (e expiry) due() <-chan time.Time {
	if e.source == nil {
		return nil
	}
	return time.After(time.Until(e.at))
}

// dropExpired returns the ruleset in use without the silences that have expired, or nil if none has.
func (l *loader) dropExpired() *ruleset.Ruleset {
	source := l.expiry.source
	if source == nil || time.Now().Before(l.expiry.at) {
		return nil
	}
	rules, problems, err := source.Compile()
	if err != nil {
		l.expiry = expiry{}
		l.log.Error("An expired silence still hides alerts, because the ruleset doesn't load without it; correct the rules that refer to it.",
			slog.Any("error", err))
		if faults := l.faults(&candidate{problems: problems, err: err}); faults != nil {
			l.refuse(faults)
		}
		return nil
	}
	l.expiry = expiryOf(source, rules)
	before := l.state.Load()
	state := stateOf(rules, before.Warnings)
	state.Fault = before.Fault
	l.state.Store(state)
	l.log.Info("A silence has expired, so its events raise alerts again.")
	return rules
}
