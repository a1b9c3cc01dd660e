package sigma

import (
	"errors"

	"go.yaml.in/yaml/v3"

	"testudo/internal/analysis/event"
)

// advice returns a rule's own advice. After a mistake, it returns none.
func (d *document) advice() (event.Advice, error) {
	var advice event.Advice
	at := member(d.Node, "advice")
	if at == nil || isNull(at) {
		return advice, nil
	}
	if err := checkKeys(at, "'advice'", event.AdviceKeys...); err != nil {
		return advice, err
	}
	for key, value := range pairs(at) {
		if value.Kind != yaml.ScalarNode {
			return event.Advice{}, mistake(key, "'%s' must be one text; put it in single quotes", key.Value)
		}
		if err := advice.Set(key.Value, textOf(at, key.Value)); err != nil {
			return event.Advice{}, mistake(key, "'%s' is too long: %v", key.Value, err)
		}
	}
	return advice, nil
}

// checkAdvice warns of a mistake in a rule's advice. The rule stays active, because it detects the same without.
func (l *loader) checkAdvice(d *document) {
	_, err := d.advice()
	if o, ok := errors.AsType[*Omission](err); ok {
		l.warn(d.file, o.Line, "The Sigma rule's advice is left out: %s.", o.Reason)
	}
}
