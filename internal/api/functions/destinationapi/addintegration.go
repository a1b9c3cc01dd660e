package destinationapi

import (
	"cmp"
	"net/url"

	"testudo/internal/analysis/notify/integration"
	"testudo/internal/installation/confedit"
	"testudo/internal/installation/config"
	"testudo/internal/installation/ossecxml"
	"testudo/internal/platform/lazyregexp"
)

const (
	integrationSection = "integration"
	maxSecret          = 4000 // bytes
)

var (
	integrationName = lazyregexp.New(`^[A-Za-z0-9][\w-]{0,63}$`)
	oneWord         = lazyregexp.New(`^[\x21-\x7e]*$`)
)

// addIntegration writes an <integration>. Its <type> keeps a program of the same name from running.
func addIntegration(d *confedit.Draft, s Spec) (name string, err error) {
	s.Name = cmp.Or(s.Name, s.Type)
	if err := s.checkIntegration(); err != nil {
		return "", err
	}
	if s.Noise, err = choice("noise", s.Noise, config.NoiseFold, config.NoiseSend); err != nil {
		return "", err
	}
	foldsNoise := config.IsChat(s.Type) && s.Noise == config.NoiseFold

	d.Touch(integrationSection)
	cfg := d.Config()
	if present := withID(cfg, integration.NameOf(&config.Integration{Name: s.Name})); present != nil {
		i := &cfg.Notifications.Integrations[present.index]
		differs := ""
		switch {
		case present.Type != s.Type:
			return "", fieldError("name", "%s is a destination already, with the type %s; choose another name", s.Name, present.Type)
		case !hasSecret(i.HookURL, i.HookURLFile, s.URL) || !hasSecret(i.APIKey, i.APIKeyFile, s.Key):
			differs = "another URL or key"
		case !hasCA(cmp.Or(i.Webhook, new(config.Webhook)).CAFile, s.CA):
			differs = "another certificate authority"
		case i.FoldsNoise != foldsNoise:
			differs = "another setting for bots' noise"
		}
		return s.Name, checkSame(present, &s, differs)
	}
	if len(sectionsWith(d, integrationSection, "name", s.Name)) > 0 {
		return "", fieldError("name", "%s is a destination already, which is off because of a mistake; remove it first", s.Name)
	}

	options := []confedit.Option{{Name: "name", Value: s.Name}, {Name: "type", Value: s.Type}}
	for _, f := range []struct{ option, suffix, content string }{
		{"hook_url_file", "url", s.URL}, {"api_key_file", "key", s.Key}, {"ca_file", "ca", s.CA},
	} {
		if f.content != "" {
			options = append(options, fileOption(d, f.option, s.Name, f.suffix, f.content))
		}
	}
	var attributes []ossecxml.Attr
	if foldsNoise {
		attributes = []ossecxml.Attr{{Name: config.NoiseAttribute, Value: config.NoiseFold}}
	}
	return s.Name, d.AddSectionWith(integrationSection, attributes, append(options, s.filterOptions()...)...)
}

// checkIntegration checks the name and the secrets. Its errors quote no secret.
func (s *Spec) checkIntegration() error {
	if !integrationName.MatchString(s.Name) {
		return fieldError("name", "must be up to 64 letters, digits, - and _, such as ops, not %.32q", s.Name)
	}
	if s.Key == "" && s.Type == config.TypePagerDuty {
		return fieldError("key", "is missing")
	}
	if err := checkKey(s.Key); err != nil {
		return err
	}
	if s.URL == "" && s.Type == config.TypePagerDuty {
		return nil
	}
	return checkURL(s.URL)
}

func checkKey(key string) error {
	if len(key) > maxSecret || !oneWord.MatchString(key) {
		return fieldError("key", "must be one word of up to %d ASCII characters", maxSecret)
	}
	return nil
}

func checkURL(text string) error {
	u, err := url.Parse(text)
	isWeb := err == nil && u.Hostname() != "" && (u.Scheme == "https" || u.Scheme == "http")
	if !isWeb || len(text) > maxSecret || !oneWord.MatchString(text) {
		return fieldError("url", "must begin with https:// or http://, and have up to %d ASCII characters without blanks", maxSecret)
	}
	return nil
}
