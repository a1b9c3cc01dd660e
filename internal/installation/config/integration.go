package config

import (
	"cmp"
	"errors"
	"net/url"
	"os"
	"slices"
	"strings"
	"time"

	"testudo/internal/installation/ossecxml"
	"testudo/internal/platform/lazyregexp"
)

// Integration is an <integration> section (docs/reference/notifications.md#integrations).
type Integration struct {
	Name                    string // also the program's name in the directory integrations
	Type                    string // one of the types below, or "" if the name and that directory decide
	HookURL, APIKey         Secret
	HookURLFile, APIKeyFile string // files that hold the two values instead
	Options                 Secret // a JSON object, which may contain credentials
	Timeout                 time.Duration
	Retries                 int
	AlertFilter
	FoldsNoise bool // a chat gets bots' scans and failed logins in one message an hour

	Secrets     string   // how a program gets HookURL and APIKey: "", SecretsInArguments or SecretsInEnvironment
	Format      string   // <alert_format>
	MaxLog      int      // maximum length of the log if the format isn't JSON
	Environment []string // further variables that a program inherits

	Webhook *Webhook // nil if the section has none of these options
}

// Files returns the paths of the files that hold parts of the section. Some may be empty.
func (i *Integration) Files() []string {
	files := []string{i.HookURLFile, i.APIKeyFile}
	if w := i.Webhook; w != nil {
		files = slices.Concat(files, w.HeaderFiles, []string{w.ProxyFile, w.CAFile, w.BodyFile})
	}
	return files
}

// Webhook holds the options of an <integration> that a program can't use.
type Webhook struct {
	Headers     []Secret // each is "NAME: VALUE"
	HeaderFiles []string // each holds one more header
	Proxy       Secret   // a URL, or "none"
	ProxyFile   string
	CAFile      string
	Body        Secret // a template
	BodyLine    int    `setting:"-"` // the line of ossec.conf on which Body begins
	BodyFile    string
}

// Values of <type> in <integration>.
const (
	TypeProgram   = "program"
	TypeWebhook   = "webhook"
	TypeSlack     = "slack"
	TypeTeams     = "teams"
	TypeDiscord   = "discord"
	TypePagerDuty = "pagerduty"
	TypeSplunk    = "splunk"
	TypeShuffle   = "shuffle"
)

// IsChat reports whether an integration of this type posts to a chat.
func IsChat(kind string) bool { return kind == TypeSlack || kind == TypeTeams || kind == TypeDiscord }

// The attribute of <integration> that sets Integration.FoldsNoise, and its values. Wazuh and Testudo 0.4
// ignore it, and send each alert.
const (
	NoiseAttribute = "noise"
	NoiseSend      = "send"
	NoiseFold      = "fold"
)

// Values of the attribute "secrets" of <integration>.
const (
	SecretsInArguments   = "arguments"
	SecretsInEnvironment = "environment"
)

var (
	webhookOptions     = strings.Fields("body body_file ca_file header header_file proxy_url proxy_url_file")
	integrationOptions = append(strings.Fields(`agent_group alert_format api_key api_key_file environment event_location group
		hook_url hook_url_file level max_log name options retries rule_id timeout type`), webhookOptions...)

	programName = lazyregexp.New(`^\w[\w.+@-]{0,127}$`)
)

// IsJSON reports whether the integration's program gets alerts as JSON.
func (i *Integration) IsJSON() bool { return strings.HasPrefix(i.Format, "json") }

// HasHookURL reports whether the section has a hook URL, or a file for it.
func (i *Integration) HasHookURL() bool { return i.HookURL != "" || i.HookURLFile != "" }

// HasAPIKey reports whether the section has an API key, or a file for it.
func (i *Integration) HasAPIKey() bool { return i.APIKey != "" || i.APIKeyFile != "" }

func (d *daemonReader) integration(section *ossecxml.Element, files alertFiles) {
	r := d.destination(section, integrationOptions)
	i := Integration{
		Name: r.text("name"), HookURL: Secret(r.text("hook_url")), APIKey: Secret(r.text("api_key")),
		HookURLFile: r.fileInstead("hook_url"), APIKeyFile: r.fileInstead("api_key"),
		Format: r.text("alert_format"), MaxLog: r.number("max_log", 165, 165, 1024), Options: Secret(childText(section, "options")),
		Timeout: time.Duration(r.number("timeout", 30, 1, hour)) * time.Second, Retries: r.number("retries", 3, 0, 100),
		AlertFilter: r.filter("event_location"),
	}
	if !programName.MatchString(i.Name) {
		r.reject("name", "must be a file name such as slack or custom-chat, not %.32q", i.Name)
	}
	if names := childText(section, "environment"); names != "" {
		i.Environment = splitNames(names)
	}
	i.Secrets, _ = section.Attr("secrets")
	if i.Secrets != "" && i.Secrets != SecretsInArguments && i.Secrets != SecretsInEnvironment {
		r.reject("", "the attribute secrets must be %s or %s", SecretsInArguments, SecretsInEnvironment)
	}
	if section.Child("type") != nil {
		i.Type = r.choice("type", TypeProgram, TypeWebhook, TypeSlack, TypeTeams, TypeDiscord, TypePagerDuty, TypeSplunk, TypeShuffle)
	}
	isWebhook := i.Type != "" && i.Type != TypeProgram
	if at := slices.IndexFunc(section.Children, func(e *ossecxml.Element) bool { return slices.Contains(webhookOptions, e.Name) }); at >= 0 {
		i.Webhook = r.webhook()
		isWebhook = true
		if i.Type == TypeProgram {
			r.reject(section.Children[at].Name, "is an option of webhooks, but <type> is program")
		}
	}
	if isWebhook && (i.Secrets != "" || i.Environment != nil) {
		r.reject("", "is a webhook, but <environment> and the attribute secrets are for programs")
	}
	service := cmp.Or(i.Type, i.Name)
	i.FoldsNoise = r.attribute(NoiseAttribute, NoiseSend, NoiseFold) == NoiseFold
	if i.FoldsNoise && !IsChat(service) {
		r.reject("", "the attribute %s is only for the types %s, %s and %s", NoiseAttribute, TypeSlack, TypeTeams, TypeDiscord)
	}
	if !i.HasHookURL() && service != TypePagerDuty && (isWebhook || slices.Contains([]string{TypeSlack, TypeShuffle, "maltiverse"}, service)) {
		r.reject("hook_url", "is missing")
	}
	if !i.HasAPIKey() && slices.Contains([]string{TypePagerDuty, "virustotal", "maltiverse"}, service) {
		r.reject("api_key", "is missing")
	}
	if !files.json {
		r.reject("", needsJSON)
	}
	if list := &d.config.Notifications.Integrations; r.accept(len(*list)) {
		*list = append(*list, i)
	}
}

// webhook reads the webhookOptions. The integration package checks their values, so that a
// mistake in one of them doesn't cost the destination its backlog.
func (r *destinationReader) webhook() *Webhook {
	w := &Webhook{Proxy: Secret(r.text("proxy_url")), ProxyFile: r.fileInstead("proxy_url"), BodyFile: r.fileInstead("body")}
	for _, option := range r.section.Children {
		text := strings.TrimSpace(option.Text)
		switch option.Name {
		case "header":
			w.Headers = append(w.Headers, Secret(text))
		case "header_file":
			w.HeaderFiles = append(w.HeaderFiles, r.config.Abs(text))
		case "ca_file":
			w.CAFile = r.config.Abs(text)
		case "body":
			indent, _, _ := strings.Cut(option.Text, text)
			w.Body, w.BodyLine = Secret(text), option.Line+strings.Count(indent, "\n")
			if len(option.Children) > 0 {
				r.reject("body", "can't hold tags; put the template into a file, and name it in <body_file>")
			}
		}
	}
	return w
}

// fileInstead returns the path in the option NAME_file, which replaces the option NAME.
func (r *destinationReader) fileInstead(name string) string {
	path := r.text(name + "_file")
	if path == "" {
		return ""
	}
	if r.section.Child(name) != nil {
		r.reject(name+"_file", "replaces <%s>; remove one of the two", name)
	}
	return r.config.Abs(path)
}

// PageURL returns the address of the web UI for links in notifications, without a
// final slash. It returns "" if no setting gives it and the node serves no web UI.
func (c *Config) PageURL() string {
	if set := c.Testudo.Notifications.PageURL; set != "" || !c.ServesAPI() {
		return strings.TrimRight(set, "/")
	}
	host, err := os.Hostname()
	if err != nil || c.API.Host == "localhost" {
		return c.API.URL()
	}
	return strings.Replace(c.API.URL(), "//localhost:", "//"+host+":", 1)
}

func checkPageURL(text string) error {
	u, err := url.Parse(text)
	if text != "" && (err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" || len(text) > 256 || strings.ContainsAny(text, "?#@ <>")) {
		return errors.New("must be an address such as https://testudo.example.com:55000")
	}
	return nil
}
