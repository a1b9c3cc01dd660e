package destinationapi

import (
	"cmp"

	"testudo/internal/installation/confedit"
	"testudo/internal/installation/config"
	"testudo/internal/installation/ossecxml"
)

// editIntegration changes the secrets, the certificate authority and the noise of an <integration>.
func editIntegration(d *confedit.Draft, found *Destination, section *ossecxml.Element, u *Update) error {
	present := &d.Config().Notifications.Integrations[found.index]
	if u.unsets("key") && found.Type == config.TypePagerDuty {
		return fieldError("key", "PagerDuty needs one")
	}
	if err := checkKey(u.Key); err != nil {
		return err
	}
	if u.URL != "" {
		if err := checkURL(u.URL); err != nil {
			return err
		}
	}
	hasNewURL := u.URL != "" && !hasSecret(present.HookURL, present.HookURLFile, u.URL)
	hasNewKey := u.Key != "" && !hasSecret(present.APIKey, present.APIKeyFile, u.Key)
	hasNewCA := u.CA != "" && !hasCA(cmp.Or(present.Webhook, new(config.Webhook)).CAFile, u.CA)
	if hasNewURL || hasNewCA {
		if err := u.checkStoredSecrets(present); err != nil {
			return err
		}
	}

	for _, f := range []struct {
		isChanged               bool
		option, suffix, content string
	}{
		{hasNewURL, "hook_url", "url", u.URL},
		{hasNewKey || u.unsets("key"), "api_key", "key", u.Key},
		{hasNewCA || u.unsets("ca"), "ca", "ca", u.CA},
	} {
		if !f.isChanged {
			continue
		}
		if err := d.SetOption(section, f.option); err != nil { // a value that was written by hand
			return err
		}
		if err := replaceFile(d, section, f.option+"_file", present.Name, f.suffix, f.content); err != nil {
			return err
		}
	}
	if u.Noise == "" {
		return nil
	}
	if _, err := choice("noise", u.Noise, config.NoiseFold, config.NoiseSend); err != nil {
		return err
	}
	if present.FoldsNoise == (u.Noise == config.NoiseFold) {
		return nil
	}
	return d.SetAttribute(section, config.NoiseAttribute, u.Noise)
}

// checkStoredSecrets refuses to send a stored secret to another server, because whoever may edit a
// destination could otherwise read it.
func (u *Update) checkStoredSecrets(present *config.Integration) error {
	w := cmp.Or(present.Webhook, new(config.Webhook))
	switch {
	case present.HasAPIKey() && u.Key == "" && !u.unsets("key"):
		return fieldError("key", "give it again or unset it, because a stored key is never sent to another URL or certificate authority")
	case present.HasHookURL() && u.URL == "":
		return fieldError("url", "give it again, because a stored URL is never used with another certificate authority")
	case len(w.Headers)+len(w.HeaderFiles) > 0 || w.BodyLine > 0 || w.BodyFile != "" || present.Options != "":
		return fieldError("url", "the destination has headers, options or a template, which may hold secrets; "+
			"change its URL or certificate authority in %s by hand, which also keeps its queue", config.ConfPath)
	}
	return nil
}
