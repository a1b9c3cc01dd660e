package alertsearch

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"testudo/internal/analysis/alerts/alerttopic"
	"testudo/internal/platform/sorted"
)

// This file words the rows of the inbox.

// topicTitles has the topics whose rules share a row.
var topicTitles = map[alerttopic.Topic]string{
	alerttopic.Guessing: "Password guessing",
	alerttopic.Probing:  "Scans and attempted attacks on web servers and ports",
	alerttopic.Packages: "Software was installed, updated or removed",
}

// MaxOutliers bounds InboxRow.Outlier.
const MaxOutliers = 200

// maxFurtherSensitive bounds the sensitive values that a title names after its first value.
const maxFurtherSensitive = 3

// wording holds the descriptions of one rule: the words at their start and end that all share, and the
// values between them.
type wording struct {
	start, end string
	values     map[string]string // by description
}

func wordingOf(texts []string) wording {
	words := make([][]string, len(texts))
	hasStop := !slices.ContainsFunc(texts, func(text string) bool { return !strings.HasSuffix(text, ".") })
	for i, text := range texts {
		if hasStop {
			text = strings.TrimSuffix(text, ".")
		}
		words[i] = wordsOf(text)
	}
	shortest := slices.MinFunc(words, func(a, b []string) int { return len(a) - len(b) })
	allHave := func(word func([]string) string) bool {
		return !slices.ContainsFunc(words, func(w []string) bool { return word(w) != word(shortest) })
	}
	head, tail := 0, 0
	for head+1 < len(shortest) && allHave(func(w []string) string { return w[head] }) {
		head++
	}
	for head+tail+1 < len(shortest) && allHave(func(w []string) string { return w[len(w)-1-tail] }) {
		tail++
	}
	w := wording{values: map[string]string{}}
	for _, word := range shortest[:head] {
		w.start += word + " "
	}
	for _, word := range shortest[len(shortest)-tail:] {
		w.end += " " + word
	}
	if hasStop {
		w.end += "."
	}
	for i, text := range texts {
		w.values[text] = strings.Join(words[i][head:len(words[i])-tail], " ")
	}
	return w
}

// unread returns the number of the piece's alerts whose descriptions are unknown.
func (p *piece) unread() int {
	n := p.listed
	for _, alerts := range p.Content.Texts {
		n -= alerts
	}
	return when(!p.Content.IsFixed, max(n, 0))
}

// titleOf returns the title of some pieces of one rule. It names the most frequent value, and counts
// the others: "The file /usr/bin/curl (and 11 others) was modified."
func (rb *rowBuilder) titleOf(pieces ...*piece) string {
	alerts := map[string]int{}
	unread := 0
	for _, p := range pieces {
		for text, n := range p.Content.Texts {
			alerts[text] += n
		}
		unread += p.unread()
	}
	texts := sorted.Keys(alerts)
	if len(pieces) == 1 { // one host has no outliers, so only its title can show /etc/passwd
		slices.SortStableFunc(texts, sensitiveFirst)
	}
	slices.SortStableFunc(texts, func(a, b string) int { return alerts[b] - alerts[a] })
	switch ofRule := rb.texts[pieces[0].Rule]; {
	case len(texts) == 0 && pieces[0].Content.IsFixed && len(ofRule) == 1:
		return sorted.Keys(ofRule)[0]
	case len(texts) == 0:
		return "Rule " + strconv.Itoa(pieces[0].Rule)
	case len(texts) == 1 && unread == 0:
		return texts[0]
	case len(texts) == 1:
		return OneOfSeveral(texts[0])
	}
	w := wordingOf(texts)
	first, second := w.values[texts[0]], w.values[texts[1]]
	areOnlyTwo := len(texts) == 2 && unread == 0
	shareWords := w.start != "" || strings.TrimSuffix(w.end, ".") != ""
	var named []string
	if len(pieces) == 1 && shareWords {
		named = w.furtherSensitive(texts)
	}
	others := listOthers(named, len(texts)-1-len(named), unread > 0)
	switch {
	case areOnlyTwo && shareWords:
		others = second
	case areOnlyTwo:
		return texts[0] + " · " + texts[1]
	}
	if isInBrackets(first) {
		return w.start + strings.TrimSuffix(first, ")") + " and " + withoutBrackets(others) + ")" + w.end
	}
	first, hasComma := strings.CutSuffix(first, ",")
	if hasComma {
		return w.start + first + " (and " + strings.TrimSuffix(others, ",") + ")," + w.end
	}
	return w.start + first + " (and " + others + ")" + w.end
}

func isInBrackets(value string) bool {
	return strings.HasPrefix(value, "(") && strings.IndexByte(value, ')') == len(value)-1
}

func withoutBrackets(value string) string {
	if isInBrackets(value) {
		return value[1 : len(value)-1]
	}
	return value
}

// furtherSensitive returns the sensitive values that a title names after that of texts[0]. One new account
// changes several files, so one of these stands for all.
func (w wording) furtherSensitive(texts []string) (values []string) {
	hasAccountFile := isAccountFile(w.values[texts[0]])
	for _, text := range texts[1:] {
		value := w.values[text]
		isRepeated := hasAccountFile && isAccountFile(value)
		if IsSensitive(value) && !isRepeated && len(values) < maxFurtherSensitive {
			values = append(values, value)
			hasAccountFile = hasAccountFile || isAccountFile(value)
		}
	}
	return values
}

func isAccountFile(path string) bool {
	return strings.HasPrefix(path, "/etc/passwd") || strings.HasPrefix(path, "/etc/shadow") || strings.HasPrefix(path, "/etc/gshadow")
}

// listOthers names some values and counts the unnamed ones: "a, b and 3 others".
func listOthers(named []string, unnamed int, mayBeMore bool) string {
	switch {
	case mayBeMore && unnamed <= 1:
		named = append(named, "others")
	case mayBeMore:
		named = append(named, "at least "+strconv.Itoa(unnamed)+" others")
	case unnamed == 1:
		named = append(named, "1 other")
	case unnamed > 1:
		named = append(named, strconv.Itoa(unnamed)+" others")
	}
	last := len(named) - 1
	if last == 0 {
		return named[0]
	}
	return strings.Join(named[:last], ", ") + " and " + named[last]
}

// outliersIn returns the values that only one host of a row has, and the number of alerts that weren't
// compared. Bots come from ever new addresses, so their rows have none.
func outliersIn(pieces []*piece) (outliers []Outlier, unread int) {
	isOneHost := !slices.ContainsFunc(pieces, func(p *piece) bool { return p.key().host() != pieces[0].key().host() })
	if isOneHost || topicIn(pieces).IsNoise() {
		return nil, 0
	}
	type text struct {
		rule        int
		description string
	}
	hosts := map[text]int{}
	ofRule := map[int][]string{}
	for _, p := range pieces {
		unread += p.unread()
		for description := range p.Content.Texts {
			hosts[text{p.Rule, description}]++
			if hosts[text{p.Rule, description}] == 1 {
				ofRule[p.Rule] = append(ofRule[p.Rule], description)
			}
		}
	}
	wordings := map[int]wording{}
	for rule, descriptions := range ofRule {
		if len(ofRule) == 1 && len(descriptions) > 1 { // in the row of a topic, the title doesn't say what a value is
			wordings[rule] = wordingOf(descriptions)
		}
	}
	perHost := map[string]int{}
	for _, p := range pieces {
		for _, description := range slices.Sorted(maps.Keys(p.Content.Texts)) {
			if hosts[text{p.Rule, description}] == 1 {
				outliers = append(outliers, Outlier{cmp.Or(wordings[p.Rule].values[description], description), p.hostName()})
				perHost[p.hostName()]++
			}
		}
	}
	slices.SortStableFunc(outliers, func(a, b Outlier) int {
		return cmp.Or(sensitiveFirst(a.Value, b.Value), perHost[a.Host]-perHost[b.Host])
	})
	return outliers[:min(len(outliers), MaxOutliers)], unread
}

// sensitiveNames are parts of the paths that give somebody access to a host, or start programs on it.
var sensitiveNames = []string{"passwd", "shadow", "sudoers", "ssh", "cron", "pam.d", "ld.so.preload", "startup"}

func sensitiveFirst(a, b string) int { return when(IsSensitive(b), 1) - when(IsSensitive(a), 1) }

// IsSensitive reports whether a path has one of sensitiveNames.
func IsSensitive(value string) bool {
	value = strings.ToLower(value)
	return slices.ContainsFunc(sensitiveNames, func(name string) bool { return strings.Contains(value, name) })
}

// headline returns the title of an incident, which is named after one of its steps.
func headline(steps []*piece, lead *piece) string {
	var hosts []string
	attacks := map[int]bool{}
	for _, p := range steps {
		isAttempt := p.Level < High && p.Content.Topic.IsNoise() // nobody got in there
		if !isAttempt && !slices.Contains(hosts, p.hostName()) {
			hosts = append(hosts, p.hostName())
		}
		if p.Level >= High && p.Content.IsAttack {
			attacks[p.Rule] = true
		}
	}
	what := "Trouble"
	switch {
	case lead.Content.IsLogin || len(attacks) > 1:
		what = "Possible break-in"
	case len(attacks) == 1:
		what = "Possible attack"
	}
	return what + " on " + nameHosts(hosts) + ": " + lead.title
}

// nameHosts names one to three hosts, or else the first two and the number of the others.
func nameHosts(hosts []string) string {
	last := len(hosts) - 1
	switch {
	case len(hosts) == 1:
		return hosts[0]
	case len(hosts) <= 3:
		return strings.Join(hosts[:last], ", ") + " and " + hosts[last]
	}
	return fmt.Sprintf("%s, %s and %d other hosts", hosts[0], hosts[1], len(hosts)-2)
}
