package webui

import (
	"cmp"
	"encoding/json"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"testudo/internal/analysis/daily"
	"testudo/internal/api/functions/settingsapi"
	"testudo/internal/installation/config"
	"testudo/internal/installation/errcode"
)

// deletionWarning says what a new retention would delete at once.
type deletionWarning struct {
	Lines []string // about the nodes that would delete files, or can't say
	Token string   // the form sends it to confirm exactly these limits
}

// nodePlan is one node's answer to the command t_prune.
type nodePlan struct {
	daily.Plan
	Node, Failure string
}

// warnOfDeletion returns nil if the changes delete nothing, or the user has confirmed them.
func (h *Handler) warnOfDeletion(r *request, all settingsapi.Settings, changes []settingsapi.KeyChange) (*deletionWarning, error) {
	setsLimit := func(c settingsapi.KeyChange) bool { return strings.HasPrefix(c.Key, "retention.") && !c.Unset }
	if !slices.ContainsFunc(changes, setsLimit) {
		return nil, nil
	}
	next, err := retentionAfter(all, changes)
	if err != nil {
		return nil, err
	}
	w := &deletionWarning{Token: config.JoinLimits(next.Limits())}
	if w.Token == r.PostForm.Get("confirmed") { // both are empty without a limit
		return nil, nil
	}
	plans, isKnown := h.deletionPlans(r, next)
	if !isKnown {
		w.Lines = []string{"The nodes can’t be asked which files that affects. Each deletes those that exceed these limits."}
	}
	for _, p := range plans {
		w.Lines = append(w.Lines, p.describe(next)...)
	}
	if w.Lines == nil {
		return nil, nil
	}
	return w, nil
}

// retentionAfter returns the retention after some changes. It refuses a value that it can't read, so that
// none is saved without a warning.
func retentionAfter(all settingsapi.Settings, changes []settingsapi.KeyChange) (r config.RetentionSettings, _ error) {
	values := map[string]string{}
	for _, s := range all.Items {
		values[s.Key] = strings.Join(s.Values, "")
	}
	for _, c := range changes {
		values[c.Key] = strings.Join(c.Values, "")
	}
	for key, days := range map[string]*int{
		config.AlertDaysSetting:    &r.AlertDays,
		config.ArchiveDaysSetting:  &r.ArchiveDays,
		config.FirewallDaysSetting: &r.FirewallDays,
	} {
		n, err := strconv.Atoi(cmp.Or(values[key], "0"))
		if err != nil || n < 0 || n > config.MaxRetentionDays {
			return r, errcode.New(errcode.InvalidSetting, key+": it takes a whole number of days, up to "+strconv.Itoa(config.MaxRetentionDays))
		}
		*days = n
	}
	for key, limit := range map[string]*config.SizeLimit{config.MaxSizeSetting: &r.MaxSize, config.ArchiveSizeSetting: &r.ArchiveSize} {
		*limit = config.SizeLimit(values[key])
		if err := limit.Check(); err != nil {
			return r, errcode.New(errcode.InvalidSetting, key+": "+err.Error())
		}
	}
	return r, nil
}

// deletionPlans asks all nodes which files a retention wouldn't keep. A node that can still compress
// files may delete fewer.
func (h *Handler) deletionPlans(r *request, retention config.RetentionSettings) (_ []nodePlan, isKnown bool) {
	if !r.who.Permissions.AllowsAll(agentRead, "agent:id") { // a refusal would be audited
		return nil, false
	}
	order := must(json.Marshal(daily.Order{Retention: &retention}))
	var answer struct{ Data string }
	if h.get(r, "/commands/t_prune?request="+url.QueryEscape(string(order)), &answer) != nil {
		return nil, false
	}
	var report struct{ Nodes []nodePlan }
	err := json.Unmarshal([]byte(answer.Data), &report)
	return report.Nodes, err == nil
}

// describe returns a sentence for each kind of files that the node would delete.
func (p nodePlan) describe(asked config.RetentionSettings) (lines []string) {
	switch {
	case p.Failure != "":
		return []string{p.Node + " can’t say which files it would delete: " + strings.TrimSuffix(p.Failure, ".") + "."}
	case !slices.Equal(p.Limits, asked.Limits()):
		return []string{p.Node + " can’t say which files it would delete, because it runs an earlier release."}
	}
	for _, heap := range p.Heaps {
		line := p.Node + " deletes " + count(heap.Days, "day", "days") + " of " + heap.Kind + ", up to " +
			heap.Last.Date().Format(time.DateOnly) + " (" + size(heap.Bytes) + ")."
		if len(heap.Undelivered) > 0 {
			line += " Some haven’t been sent to " + strings.Join(heap.Undelivered, ", ") + " yet."
		}
		lines = append(lines, line)
	}
	return lines
}
