package selfcheck

import (
	"fmt"
	"slices"
	"strings"

	"testudo/internal/installation/config"
	"testudo/internal/platform/status"
)

var (
	// SettingsInvalid means that a file of settings has an error or was emptied, so the node keeps
	// its last good settings (docs/reference/configuration.md#reload).
	SettingsInvalid = status.Declaration{
		Name: "settings-invalid", Severity: status.Warning, Title: "The settings have an error",
		CoveredBy: []string{"settings-held", "settings-unusable", "last-good-settings"},
	}
	// SettingsDoubtful means that 'testudo node -t' warns about a file of settings.
	SettingsDoubtful = status.Declaration{
		Name:      "settings-doubtful",
		Severity:  status.Warning,
		Title:     "A setting is probably wrong",
		Planned:   true,
		CoveredBy: []string{"settings-held"},
	}
	// settingsUnread means that a file of settings was edited, and the node wasn't reloaded
	// (docs/reference/configuration.md#reload).
	settingsUnread = status.Declaration{
		Name: "settings-unread", Severity: status.Warning, Title: "Edited settings aren't applied", Planned: true,
		CoveredBy: []string{"settings-held", "restart-refused"},
	}
)

// IsOpenMetrics reports whether p warns that other machines can read the metrics. That isn't a
// problem: load balancers, probes and Prometheus need it, so the warning would never end.
func IsOpenMetrics(p config.Problem) bool {
	return p.Path == "metrics.address" && strings.Contains(p.Text, "no password")
}

// IsMissingKey reports whether p says that the shared key is missing. On a node that joined with a
// token, the real cause is the loss of its identity.
func IsMissingKey(p config.Problem) bool {
	return p.Path == "cluster.key" && strings.Contains(p.Text, "Unspecified key")
}

// settingsConditions judges the files of settings. It skips the warnings that another of the raised
// conditions quotes.
func settingsConditions(problems []config.Problem, unread []string, raised status.Conditions) (found status.Conditions) {
	const remedy = "Correct the file, check it with 'testudo node -t', and run 'testudo reload'."
	var errs, warnings []config.Problem
	for _, p := range problems {
		quotes := func(c status.Condition) bool {
			return c.Name != SettingsDoubtful.Name && strings.Contains(c.Detail, p.Text)
		}
		switch {
		case p.Severity == config.SeverityError:
			errs = append(errs, p)
		case p.Severity == config.SeverityWarning && !IsOpenMetrics(p) && !slices.ContainsFunc(raised, quotes):
			warnings = append(warnings, p)
		}
	}
	if errs != nil {
		detail := "The settings have an error, so the running ones stay in force: " + firstOf(errs)
		return status.Conditions{SettingsInvalid.With(detail, remedy)}
	}
	if warnings != nil {
		found = append(found, SettingsDoubtful.With(firstOf(warnings), remedy))
	}
	if len(unread) > 0 {
		detail := "The node hasn't applied the changes in " + strings.Join(unread, ", ") + "."
		found = append(found, settingsUnread.With(detail, "Run 'testudo reload' there."))
	}
	return found
}

// firstOf quotes the first problem, and counts the others.
func firstOf(problems []config.Problem) string {
	if len(problems) == 1 {
		return problems[0].String()
	}
	return fmt.Sprintf("%s (and %d more)", strings.TrimSuffix(problems[0].String(), "."), len(problems)-1)
}
