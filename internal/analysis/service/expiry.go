package service

import (
	"log/slog"
	"time"

	"testudo/internal/analysis/rules/ruleset"
)

// expiry says when the silences of the ruleset in use change. It is zero if no silence has an end.
type expiry struct {
	ruleset.Validity
	// source is that ruleset's. The files on disk won't do, because they may be broken by then.
	source *ruleset.Source
}

func expiryOf(source *ruleset.Source, rules *ruleset.Ruleset) expiry {
	if rules.Validity == (ruleset.Validity{}) {
		return expiry{}
	}
	return expiry{rules.Validity, source}
}

// due returns a channel that fires at the expiry, or nil.
func (e expiry) due() <-chan time.Time {
	if e.Expires.IsZero() {
		return nil
	}
	return time.After(time.Until(e.Expires))
}

// dropExpired compiles the ruleset in use again, with the silences that are in force now. It returns nil
// if the silences haven't changed, or if the ruleset doesn't compile.
func (l *loader) dropExpired() *ruleset.Ruleset {
	source := l.expiry.source
	if source == nil || !l.expiry.HasExpired() {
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
	wasClockSetBack := time.Now().Before(l.expiry.Lapsed)
	l.expiry = expiryOf(source, rules)
	before := l.state.Load()
	state := stateOf(rules, before.Warnings)
	state.Fault = before.Fault
	l.state.Store(state)
	if wasClockSetBack {
		l.log.Info("The clock was set back, so an expired silence is in force again.")
	} else {
		l.log.Info("A silence has expired, so its events raise alerts again.")
	}
	return rules
}
