package coverage

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"testudo/internal/analysis/coverage/eventtype"
	"testudo/internal/installation/agent"
)

const maxTextBytes = 1000

// Acceptance accepts that the agents of a group don't report a kind of events, or only in part.
type Acceptance struct {
	Group   string         `json:"group"`
	Kind    eventtype.Kind `json:"kind"`
	Reason  string         `json:"reason"`
	Author  string         `json:"author"`
	Created time.Time      `json:"created"`
}

// Check returns an error if the acceptance can't be stored.
func (a *Acceptance) Check() error {
	if err := agent.CheckGroupName(a.Group); err != nil {
		return err
	}
	if err := CheckKind(a.Kind); err != nil {
		return err
	}
	if strings.TrimSpace(a.Reason) == "" {
		return errors.New("give a reason")
	}
	return errors.Join(checkText("reason", a.Reason), checkText("author", a.Author))
}

func checkText(field, text string) error {
	if len(text) > maxTextBytes {
		return fmt.Errorf("shorten the %s to %d bytes", field, maxTextBytes)
	}
	if !utf8.ValidString(text) || strings.ContainsFunc(text, unicode.IsControl) {
		return fmt.Errorf("write the %s in UTF-8, without control characters", field)
	}
	return nil
}

// CheckKind returns an error that lists the kinds, unless k is one.
func CheckKind(k eventtype.Kind) error {
	if !slices.Contains(eventtype.Kinds, k) {
		return fmt.Errorf("%.40q is no kind of events; use one of %v", k, eventtype.Kinds)
	}
	return nil
}
