package destinationapi

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"testudo/internal/analysis/notify/forward"
	"testudo/internal/analysis/notify/integration"
	"testudo/internal/analysis/notify/mail"
	"testudo/internal/analysis/notify/syslogout"
	"testudo/internal/installation/config"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/credential"
)

// The types of destinations, besides those of config.Integration.
const (
	TypeMail   = "mail"
	TypeSyslog = "syslog"
)

// Destination describes a destination, without its secrets.
type Destination struct {
	ID         string   `json:"id"`   // its name in logs and metrics, such as "integration ops"
	Name       string   `json:"name"` // ID without its first word
	Type       string   `json:"type"`
	Via        string   `json:"via,omitempty"` // the mail server, or the protocol of syslog
	Filters    []Filter `json:"filters"`       // it gets the alerts that pass any of them
	FoldsNoise bool     `json:"folds_noise"`

	Tested   time.Time   `json:"tested,omitzero"` // of the latest test, if that succeeded with the present settings
	Warnings []string    `json:"warnings,omitempty"`
	Nodes    []NodeState `json:"nodes"`

	GetsNothing bool `json:"-"` // all its groups are gone

	digest string // of its settings and secrets, whatever their paths
	index  int    // among the usable sections of its name; unused for mail
}

// Filter selects the alerts that meet all of its conditions.
type Filter struct {
	Level      int      `json:"level"`
	Groups     []string `json:"groups,omitempty"` // of agents
	Rules      []int    `json:"rules,omitempty"`
	RuleGroups string   `json:"rule_groups,omitempty"`
	Location   string   `json:"location,omitempty"`
}

func filterOf(f *config.AlertFilter) Filter {
	return Filter{Level: f.Level, Groups: f.AgentGroups, Rules: f.RuleIDs, RuleGroups: f.Group, Location: f.Location}
}

// String returns the filter in words, such as "from level 10, agents in web".
func (f Filter) String() string {
	parts := []string{"all levels"}
	if f.Level > 1 {
		parts[0] = fmt.Sprint("from level ", f.Level)
	}
	add := func(label string, alternatives ...string) {
		if text := strings.Join(alternatives, " or "); text != "" {
			parts = append(parts, label+" "+text)
		}
	}
	rules := make([]string, len(f.Rules))
	for i, id := range f.Rules {
		rules[i] = strconv.Itoa(id)
	}
	add("agents in", f.Groups...)
	add("rule", rules...)
	add("rules in", f.RuleGroups)
	add("location", f.Location)
	return strings.Join(parts, ", ")
}

// Gets says in words which alerts the destination gets.
func (d *Destination) Gets() string {
	texts := make([]string, len(d.Filters))
	for i, f := range d.Filters {
		texts[i] = f.String()
	}
	if d.FoldsNoise {
		texts = append(texts, "bots' noise folded")
	}
	return strings.Join(texts, "; ")
}

// describe returns the integrations, mail recipients and syslog servers of a configuration.
func describe(cfg *config.Config) []Destination {
	all := slices.Concat(describeIntegrations(cfg), describeMail(cfg), describeSyslog(cfg))
	named := make([]forward.Destination, len(all))
	for i := range all {
		named[i].Name = all[i].ID
	}
	for i, numbered := range forward.Numbered(named) {
		d := &all[i]
		d.ID = numbered.Name
		_, d.Name, _ = strings.Cut(d.ID, " ")
		d.Nodes = []NodeState{}
	}
	return all
}

func describeIntegrations(cfg *config.Config) (all []Destination) {
	for n := range cfg.Notifications.Integrations {
		i := &cfg.Notifications.Integrations[n]
		w := cmp.Or(i.Webhook, new(config.Webhook))
		values := []string{
			i.Name, i.Type, i.Key(), i.Secrets, i.Format, fmt.Sprint(i.FoldsNoise, i.Timeout, i.Retries, i.MaxLog, i.Environment),
		}
		for _, secret := range append([]config.Secret{i.HookURL, i.APIKey, i.Options, w.Proxy, w.Body}, w.Headers...) {
			values = append(values, secret.Reveal())
		}
		all = append(all, Destination{
			ID: integration.NameOf(i), Type: integration.TypeOf(i, cfg.Home), FoldsNoise: i.FoldsNoise,
			Filters: []Filter{filterOf(&i.AlertFilter)}, digest: digestOf(i.Files(), values...), index: n,
		})
	}
	return all
}

func describeMail(cfg *config.Config) (all []Destination) {
	m := &cfg.Notifications.Mail
	if !m.Enabled {
		return nil
	}
	via := m.Server
	if m.IsProgram() { // its arguments may be secret
		via = "a program"
	}
	for _, rule := range append([]config.MailRule{{To: m.To}}, m.Rules...) {
		filter := filterOf(&rule.AlertFilter)
		filter.Level = max(filter.Level, cfg.Analysis.EmailAlertLevel)
		for _, address := range rule.To {
			id := mail.NameOf(address, rule.Format)
			at := slices.IndexFunc(all, func(d Destination) bool { return d.ID == id })
			if at < 0 {
				at = len(all)
				all = append(all, Destination{ID: id, Type: TypeMail, Via: via, digest: digestOf(
					[]string{m.CAFile, m.PasswordFile, m.OAuthRefreshTokenFile},
					id, m.Server, m.From, m.ReplyTo, m.Helo, m.TLSMode(), m.Username, m.OAuthTokenURL, m.OAuthClientID, m.OAuthScope,
				)})
			}
			all[at].Filters = append(all[at].Filters, filter)
			all[at].digest = digestOf(nil, all[at].digest, rule.Key())
		}
	}
	return all
}

func describeSyslog(cfg *config.Config) (all []Destination) {
	for n := range cfg.Notifications.Syslog {
		out := &cfg.Notifications.Syslog[n]
		id := syslogout.NameOf(out)
		all = append(all, Destination{
			ID: id, Type: TypeSyslog, Via: out.Protocol, Filters: []Filter{filterOf(&out.AlertFilter)}, index: n,
			digest: digestOf(out.TLS.Files(), id, out.Key(), out.Protocol, out.Framing, out.Header, fmt.Sprint(out.MaxSize, out.UseFQDN)),
		})
	}
	return all
}

// digestOf returns a hash of the contents of files, and of values.
func digestOf(files []string, values ...string) string {
	contents, _ := credential.Digest(files) // a delivery reports an unreadable file
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%q %q", contents, values)))
}

// Find returns the destination with an ID or a name. The name of a syslog server or a mail recipient may
// lack its format, if that leaves only one.
func Find(all []Destination, name string) (*Destination, error) {
	for _, fits := range []func(*Destination) bool{
		func(d *Destination) bool { return d.ID == name },
		func(d *Destination) bool { return d.Name == name },
		func(d *Destination) bool { return strings.HasPrefix(d.Name, name+" ") },
	} {
		found := slices.DeleteFunc(slices.Clone(all), func(d Destination) bool { return !fits(&d) })
		if len(found) == 1 {
			return &found[0], nil
		}
		if len(found) > 1 {
			ids := quoteEach(found, func(d *Destination) string { return d.ID })
			return nil, errcode.New(errcode.AmbiguousDestination, fmt.Sprintf("%.100q fits %s", name, ids))
		}
	}
	if len(all) == 0 {
		return nil, errcode.New(errcode.UnknownDestination, fmt.Sprintf("%.100q; there are none", name))
	}
	names := quoteEach(all, func(d *Destination) string { return d.Name })
	return nil, errcode.New(errcode.UnknownDestination, fmt.Sprintf("%.100q; the names are %s", name, names))
}

func quoteEach(all []Destination, text func(*Destination) string) string {
	texts := make([]string, len(all))
	for i := range all {
		texts[i] = fmt.Sprintf("%q", text(&all[i]))
	}
	return strings.Join(texts, ", ")
}
