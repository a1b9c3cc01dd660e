package config

import "time"

// Heartbeat is the "heartbeat" section of testudo.yaml: the URL that the master calls while it
// analyses events.
type Heartbeat struct {
	URL      SecretURL
	URLFile  string // an absolute path, like CAFile
	Interval time.Duration
	Proxy    SecretURL `setting:"proxy_url"`
	CAFile   string
}

// IsUsed reports whether the settings ask for a heartbeat.
func (h Heartbeat) IsUsed() bool { return h.URL.Reveal() != "" || h.URLFile != "" }

func defaultHeartbeat() Heartbeat { return Heartbeat{Interval: time.Minute} }

func heartbeatFields() []field {
	return []field{
		{path: "heartbeat.url", at: func(c *Config) any { return &c.Heartbeat.URL },
			doc: "The master calls this URL while it analyses events and writes alerts, so that an outside service notices when the calls stop."},
		{path: "heartbeat.url_file", check: checkURLFile, at: func(c *Config) any { return &c.Heartbeat.URLFile },
			doc: "A file with the URL, such as etc/heartbeat.url, in place of heartbeat.url. The master reads it for each call."},
		{path: "heartbeat.interval", min: 1, max: day, at: func(c *Config) any { return &c.Heartbeat.Interval },
			doc: "The time between two calls. A failed call is repeated after 5 seconds, and then with growing pauses."},
		{path: "heartbeat.proxy_url", at: func(c *Config) any { return &c.Heartbeat.Proxy },
			doc: "An HTTP or HTTPS proxy for the calls. The default follows $HTTPS_PROXY, $HTTP_PROXY and $NO_PROXY."},
		{path: "heartbeat.ca_file", check: anyText, at: func(c *Config) any { return &c.Heartbeat.CAFile },
			doc: "A PEM file with the certificate authority of the server; \"\" uses the system's authorities."},
	}
}

// finishHeartbeat resolves the section's paths, and checks it for conflicts.
func (c *Config) finishHeartbeat() []Problem {
	h := &c.Heartbeat
	h.URLFile = c.Abs(h.URLFile)
	h.CAFile = c.Abs(h.CAFile)
	return c.checkOneURL("heartbeat", h.URL, h.URLFile)
}
