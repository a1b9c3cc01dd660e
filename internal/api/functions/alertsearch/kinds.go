package alertsearch

import (
	"strconv"

	"testudo/internal/analysis/alerts/alertindex"
	"testudo/internal/analysis/alerts/alertquery"
)

// This file decides what follows from a rule and a level alone, once for all blocks of a scanner.

// maxKindVerdicts bounds the pairs of a rule and a level that a scanner remembers.
const maxKindVerdicts = 4096

// kindVerdict says what a filter makes of the alerts with one rule and level.
type kindVerdict struct {
	tests    []alertquery.Truth // Maybe for those about other fields
	mayMatch bool
}

// kindVerdicts holds a scanner's verdicts.
type kindVerdicts struct {
	known map[ruleLevel]*kindVerdict

	// By the kinds of the current block. Damaged lines may match, so that the scanner meets them.
	ofBlock  []*kindVerdict
	mayMatch []bool
}

type ruleLevel struct{ rule, level int32 }

// isOfKind reports whether a field's value follows from a row's kind.
func isOfKind(field string) bool { return field == alertquery.RuleID || field == alertquery.RuleLevel }

// judgeKinds sets the verdicts for the current block.
func (s *scanner) judgeKinds() {
	k := &s.kinds
	if k.known == nil || len(k.known) >= maxKindVerdicts {
		k.known = map[ruleLevel]*kindVerdict{}
	}
	k.ofBlock = k.ofBlock[:0]
	k.mayMatch = k.mayMatch[:0]
	for kind := range s.block.Kinds() {
		rule, level := s.block.Rule(kind)
		key := ruleLevel{int32(rule), int32(level)}
		verdict := k.known[key]
		if verdict == nil {
			verdict = s.judgeKind(kind)
			k.known[key] = verdict
		}
		k.ofBlock = append(k.ofBlock, verdict)
		k.mayMatch = append(k.mayMatch, verdict.mayMatch || kind == alertindex.Damaged)
	}
}

func (s *scanner) judgeKind(kind int) *kindVerdict {
	tests := make([]alertquery.Truth, len(s.matcher.Tests))
	for i := range tests {
		tests[i] = alertquery.Maybe
		if t := &s.matcher.Tests[i]; isOfKind(t.Field) {
			text := s.kindText(t.Field, kind)
			tests[i] = alertquery.Known(text != nil && t.Passes(text))
		}
	}
	_, level := s.block.Rule(kind)
	isTooLow := s.level > 0 && level < s.level
	return &kindVerdict{tests, !isTooLow && s.matcher.Truth(tests) != alertquery.No}
}

// kindText returns the rule or the level of a kind, or nil if it has none.
func (s *scanner) kindText(field string, kind int) []byte {
	n, level := s.block.Rule(kind)
	if field == alertquery.RuleLevel {
		n = level
	}
	if n == alertindex.Absent {
		return nil
	}
	s.digits = strconv.AppendInt(s.digits[:0], int64(n), 10)
	return s.digits
}
