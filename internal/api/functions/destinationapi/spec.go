package destinationapi

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/confedit"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
)

// Spec describes a new destination.
type Spec struct {
	Type string `json:"type" required:"true"`
	Name string `json:"name,omitempty"` // the default is Type
	Options
}

// Options holds the settings of a destination. It has secrets, and never a path.
type Options struct {
	Level  int      `json:"level,omitempty"`  // 0 means the type's default
	Groups []string `json:"groups,omitempty"` // of agents

	URL   string `json:"url,omitempty"`   // a secret
	Key   string `json:"key,omitempty"`   // a secret
	Noise string `json:"noise,omitempty"` // config.NoiseFold, the default, or config.NoiseSend
	CA    string `json:"ca,omitempty"`    // certificates in PEM format

	To       string `json:"to,omitempty"`
	From     string `json:"from,omitempty"`
	Server   string `json:"server,omitempty"` // HOST or HOST:PORT
	Username string `json:"username,omitempty"`
	Password string `json:"password,omitempty"` // a secret

	Protocol string `json:"protocol,omitempty"`
	Format   string `json:"format,omitempty"`
}

// specField is a field of a Spec, by its name in JSON.
type specField struct{ name, value string }

func (o *Options) textFields() []specField {
	return []specField{
		{"url", o.URL}, {"key", o.Key}, {"noise", o.Noise}, {"ca", o.CA}, {"to", o.To}, {"from", o.From},
		{"server", o.Server}, {"username", o.Username}, {"password", o.Password}, {"protocol", o.Protocol}, {"format", o.Format},
	}
}

// normalise checks the level and the groups, which must exist in home. It sorts the groups, and removes
// what surrounds the URL, the key and the certificates.
func (o *Options) normalise(home string) (err error) {
	if o.Level < 0 || o.Level > maxLevel {
		return fieldError("level", "must be from 1 to %d", maxLevel)
	}
	if len(o.Groups) > maxGroups {
		return fieldError("groups", "there are more than %d", maxGroups)
	}
	o.Groups = slices.Compact(slices.Sorted(slices.Values(o.Groups)))
	if absent := absentGroups(home, o.Groups); absent != nil {
		return fieldError("groups", "there is no group of agents named %.64q", absent[0])
	}
	o.URL = strings.TrimSpace(o.URL)
	o.Key = strings.TrimSpace(o.Key)
	o.CA, err = parseCA(o.CA)
	return err
}

// Type declares a type of destination that Add can write.
type Type struct {
	Name, Title  string
	DefaultLevel int
	Needs, Takes []string // the fields of Spec that it must have, and the others that it may have

	service config.Service
}

// Types lists the types that Add can write.
var Types = []Type{
	{config.TypeSlack, "Slack", 10, []string{"url"}, []string{"name", "noise", "ca"}, config.IntegrationService},
	{config.TypeTeams, "Teams", 10, []string{"url"}, []string{"name", "noise", "ca"}, config.IntegrationService},
	{config.TypeDiscord, "Discord", 10, []string{"url"}, []string{"name", "noise", "ca"}, config.IntegrationService},
	{config.TypePagerDuty, "PagerDuty", 12, []string{"key"}, []string{"name", "url", "ca"}, config.IntegrationService},
	{TypeMail, "Mail", 10, []string{"to"}, []string{"server", "from", "username", "password"}, config.MailService},
	{config.TypeWebhook, "Webhook", 10, []string{"url"}, []string{"name", "key", "ca"}, config.IntegrationService},
	{TypeSyslog, "Syslog", 1, []string{"server"}, []string{"protocol", "format", "ca"}, config.SyslogOutputService},
}

// TypeNamed returns one of Types, or nil.
func TypeNamed(name string) *Type {
	if i := slices.IndexFunc(Types, func(t Type) bool { return t.Name == name }); i >= 0 {
		return &Types[i]
	}
	return nil
}

// Has reports whether the type needs or takes a field of Spec.
func (t *Type) Has(field string) bool {
	return slices.Contains(t.Needs, field) || slices.Contains(t.Takes, field)
}

// Limits of a Spec.
const (
	maxLevel  = 16
	maxGroups = 128
)

func fieldError(field, format string, args ...any) error {
	return &confedit.KeyError{Key: field, Err: fmt.Errorf(format, args...)}
}

// Add writes a destination into d, unless d has it already. It returns the destination's name.
func Add(d *confedit.Draft, s Spec) (name string, _ error) {
	t, err := s.checkFields()
	if err != nil {
		return "", err
	}
	cfg := d.Config()
	if !cfg.Runs(t.service) {
		return "", fmt.Errorf("this node leaves such destinations to %s; set %s to embedded first", t.service.Daemon(), t.service.Setting())
	}
	if err := s.normalise(cfg.Home); err != nil {
		return "", err
	}
	if s.Type == TypeMail {
		return addMail(d, s, t.DefaultLevel)
	}
	s.Level = cmp.Or(s.Level, t.DefaultLevel)
	if s.Type == TypeSyslog {
		return addSyslog(d, s)
	}
	return addIntegration(d, s)
}

// checkFields returns the type of s, unless s lacks a field of that type or has one of another.
func (s *Spec) checkFields() (*Type, error) {
	t := TypeNamed(s.Type)
	if t == nil {
		return nil, fieldError("type", "must be slack, teams, discord, pagerduty, mail, webhook or syslog, not %.32q", s.Type)
	}
	for _, f := range append([]specField{{"name", s.Name}}, s.textFields()...) {
		if f.value == "" && slices.Contains(t.Needs, f.name) {
			return nil, fieldError(f.name, "is missing")
		}
		if f.value != "" && !t.Has(f.name) {
			return nil, fieldError(f.name, "doesn't apply to the type %s", t.Name)
		}
	}
	return t, nil
}

// absentGroups returns the names that no group of agents has in a home.
func absentGroups(home string, names []string) (absent []string) {
	for _, name := range names {
		if agent.CheckGroupName(name) != nil {
			absent = append(absent, name)
			continue
		}
		if info, err := os.Stat(filepath.Join(home, layout.SharedDir, name)); err != nil || !info.IsDir() {
			absent = append(absent, name)
		}
	}
	return absent
}

// parseCA returns only the certificates of a PEM text.
func parseCA(text string) (string, error) {
	if text == "" {
		return "", nil
	}
	kept, err := confedit.ParseCertificates([]string{text})
	if err != nil {
		return "", fieldError("ca", "%w", err)
	}
	return kept[0], nil
}

// filter returns the alerts that s selects.
func (s *Spec) filter() Filter { return Filter{Level: s.Level, Groups: s.Groups} }

// filterOptions returns the options for the result of filter.
func (s *Spec) filterOptions() []confedit.Option {
	options := []confedit.Option{{Name: "level", Value: strconv.Itoa(s.Level)}}
	if len(s.Groups) > 0 {
		options = append(options, confedit.Option{Name: config.AgentGroupOption, Value: strings.Join(s.Groups, ",")})
	}
	return options
}

// choice returns a field's value, which must be one of values. The first one is the default.
func choice(field, value string, values ...string) (string, error) {
	value = cmp.Or(value, values[0])
	if !slices.Contains(values, value) {
		return "", fieldError(field, "must be one of %s, not %.32q", strings.Join(values, ", "), value)
	}
	return value, nil
}

// checkSame returns nil if a present destination is the wanted one. differs names a further difference, if any.
func checkSame(present *Destination, s *Spec, differs string) error {
	if len(present.Filters) != 1 || present.Filters[0].String() != s.filter().String() {
		differs = "other filters (" + present.Gets() + ")"
	}
	if differs == "" {
		return nil
	}
	return fmt.Errorf("%s is a destination already, with %s; change it with 'testudo destinations edit NAME', which keeps its queue",
		present.Name, differs)
}

// withID returns the destination of cfg with an ID, or nil.
func withID(cfg *config.Config, id string) *Destination {
	all := describe(cfg)
	if i := slices.IndexFunc(all, func(d Destination) bool { return d.ID == id }); i >= 0 {
		return &all[i]
	}
	return nil
}
