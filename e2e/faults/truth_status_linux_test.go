package faults

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"testudo/internal/testkit/check"
	"testudo/internal/testkit/e2e"
)

// problem is a finding of "testudo status".
type problem struct{ Name, Node, Text string }

// names reports whether the problem is about a node or an agent.
func (p problem) names(subject string) bool {
	return p.Node == subject || strings.Contains(p.Text, subject)
}

type statusAnswer struct {
	Well     bool
	Problems []problem
}

func (m *machine) status() (status statusAnswer, _ error) {
	output, _ := m.command("status", "--json")
	if err := json.Unmarshal([]byte(output), &status); err != nil {
		return status, errors.New("status: " + output)
	}
	return status, nil
}

// awaitProblem waits until the status at m has a condition about the subject.
func (w *truth) awaitProblem(m *machine, condition, subject string) {
	check.Within(w.t, settleTime, func() string {
		status, err := m.status()
		if slices.ContainsFunc(status.Problems, func(p problem) bool { return p.Name == condition && p.names(subject) }) {
			return ""
		}
		return fmt.Sprintf("the status at %s lacks %s about %s: %q (%v)", m.Name, condition, subject, status.Problems, err)
	})
}

func (w *truth) askStatus(m *machine) string {
	status, err := m.status()
	if err != nil {
		return err.Error()
	}
	if wrong := falseAlarm(status.Problems, w.story); wrong != "" {
		return w.lie(wrong)
	}
	problems := slices.DeleteFunc(status.Problems, func(p problem) bool { return e2e.IsAboutMachine(p.Name) || slices.Contains(w.excused, p.Name) })
	switch {
	case !w.reachesMaster(m) && (status.Well || len(problems) == 0):
		return "status finds everything well, without a master"
	case !w.reachesMaster(m):
		return ""
	case w.isHealed && len(problems) > 0:
		return fmt.Sprintf("status still has the problems %q", problems)
	}
	for _, other := range w.machines {
		if other.isHung {
			if !slices.ContainsFunc(problems, func(p problem) bool { return p.Name == "disk-hung" && p.Node == other.Name }) {
				return fmt.Sprintf("the disk of %s hangs, but status has the problems %q", other.Name, problems)
			}
			continue
		}
		isAbsent := !other.isForgotten && !other.isPresent()
		for name, isTrue := range map[string]bool{"node-down": isAbsent, "drained": other.isDrained && other.isPresent()} {
			isReported := slices.ContainsFunc(problems, func(p problem) bool { return p.Name == name && p.Node == other.Name })
			if isReported != isTrue || isTrue && status.Well {
				return fmt.Sprintf("%s is %t for %s, but status has the problems %q", name, isTrue, other.Name, problems)
			}
		}
	}
	return ""
}
