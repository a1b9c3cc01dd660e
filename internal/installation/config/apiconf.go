package config

import (
	"cmp"
	"encoding/json"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"testudo/internal/installation/wazuhversion"
)

// Paths of the HTTP API's settings and TLS files, relative to the installation
// directory.
const (
	APIConfPath = "api/configuration/api.yaml"
	APITLSDir   = "api/configuration/ssl"
)

// APIConf holds the settings of the HTTP API (docs/reference/api.md#settings). The fields are in
// the order in which they appear in JSON.
type APIConf struct {
	Host          string `json:"host"`
	Port          int    `json:"port"`
	DropRights    bool   `json:"drop_privileges"`
	Experimental  bool   `json:"experimental_features"`
	MaxUploadSize int64  `json:"max_upload_size"`
	Intervals     struct {
		RequestTimeout float64 `json:"request_timeout"` // seconds
	} `json:"intervals"`
	HTTPS APIConfTLS  `json:"https"`
	Logs  APIConfLog  `json:"logs"`
	CORS  APIConfCORS `json:"cors"`
	Cache struct {
		Enabled bool    `json:"enabled"`
		Time    float64 `json:"time"`
	} `json:"cache"`
	Access struct {
		LoginAttempts int `json:"max_login_attempts"`
		BlockTime     int `json:"block_time"` // seconds
		Requests      int `json:"max_request_per_minute"`
	} `json:"access"`
	Upload APIConfUpload `json:"upload_configuration"`

	// Settings that only later Wazuh releases have; see Shown.
	Hosts     []string `json:"-"` // the "host" setting if it is a list; Host is then the first item
	LoginPool int      `json:"-"` // authentication_pool_size; 0 if it isn't set
}

// APIConfTLS is the "https" section of api.yaml. Key, Certificate and CA are paths that
// begin with the installation directory.
type APIConfTLS struct {
	Enabled     bool   `json:"enabled"`
	Key         string `json:"key"`
	Certificate string `json:"cert"`
	UseCA       bool   `json:"use_ca"`
	CA          string `json:"ca"`
	Protocol    string `json:"ssl_protocol"`
	Ciphers     string `json:"ssl_ciphers"` // converted to lower case

	CipherList string `json:"-"` // Ciphers in its original letter case
}

// APIConfLog is the "logs" section of api.yaml.
type APIConfLog struct {
	Level   string `json:"level"`
	Format  string `json:"format"`
	MaxSize struct {
		Enabled bool   `json:"enabled"`
		Size    string `json:"size"`
	} `json:"max_size"`
}

// APIConfCORS is the "cors" section of api.yaml.
type APIConfCORS struct {
	Enabled     bool        `json:"enabled"`
	Source      string      `json:"source_route"`
	Expose      HeaderNames `json:"expose_headers"`
	Allow       HeaderNames `json:"allow_headers"`
	Credentials bool        `json:"allow_credentials"`
}

// APIConfUpload restricts the content of uploaded configurations.
type APIConfUpload struct {
	RemoteCommands struct {
		LocalFile APIConfCommands `json:"localfile"`
		Module    APIConfCommands `json:"wodle_command"`
	} `json:"remote_commands"`
	Limits struct {
		EPS APIConfAllow `json:"eps"`
	} `json:"limits"`
	Agents struct {
		HigherVersions APIConfAllow `json:"allow_higher_versions"`
	} `json:"agents"`

	// Settings that only later Wazuh releases have; see APIConf.Shown.
	Indexer    APIConfAllow `json:"-"`
	VirusTotal struct {
		Allow        bool `json:"allow"`         // allow the API keys of free accounts
		MinimumQuota int  `json:"minimum_quota"` // the hourly quota of a free account's key
	} `json:"-"`
}

// IsRestricted reports whether any upload is forbidden.
func (u *APIConfUpload) IsRestricted() bool {
	return !u.RemoteCommands.LocalFile.Allow || !u.RemoteCommands.Module.Allow || !u.Limits.EPS.Allow ||
		!u.Agents.HigherVersions.Allow || !u.Indexer.Allow || !u.VirusTotal.Allow
}

// APIConfCommands says whether an uploaded configuration may contain commands to
// execute. Exceptions lists commands that are always allowed.
type APIConfCommands struct {
	Allow      bool     `json:"allow"`
	Exceptions []string `json:"exceptions"`
}

// APIConfAllow allows or forbids one setting in uploads.
type APIConfAllow struct {
	Allow bool `json:"allow"`
}

// HeaderNames is a setting that names HTTP headers, as one string or as a list.
type HeaderNames struct {
	text string
	list []string
}

// Names returns the names. all is true if one of them is "*".
func (h HeaderNames) Names() (names []string, all bool) {
	names = h.list
	if names == nil {
		names = strings.FieldsFunc(h.text, func(r rune) bool { return r == ',' || r == ' ' })
	}
	return names, slices.Contains(names, "*")
}

// MarshalJSON encodes the setting as it was written in the file: a string or a list.
func (h HeaderNames) MarshalJSON() ([]byte, error) {
	if h.list != nil {
		return json.Marshal(h.list)
	}
	return json.Marshal(h.text)
}

// DefaultAPIPort is the default port of the API.
const DefaultAPIPort = 55000

func defaultAPIConf() APIConf {
	c := APIConf{Host: "0.0.0.0", Port: DefaultAPIPort, DropRights: true, MaxUploadSize: 10 << 20}
	c.Intervals.RequestTimeout = 10
	c.HTTPS = APIConfTLS{Enabled: true, Key: "server.key", Certificate: "server.crt", CA: "ca.crt", Protocol: "TLSv1.2"}
	c.Logs.Level, c.Logs.Format, c.Logs.MaxSize.Size = "info", "plain", "1M"
	c.CORS = APIConfCORS{Source: "*", Expose: HeaderNames{text: "*"}, Allow: HeaderNames{text: "*"}}
	c.Cache.Enabled, c.Cache.Time = true, 0.75
	c.Access.LoginAttempts, c.Access.BlockTime, c.Access.Requests = 50, 300, 300
	c.Upload.RemoteCommands.LocalFile = APIConfCommands{Allow: true, Exceptions: []string{}}
	c.Upload.RemoteCommands.Module = APIConfCommands{Allow: true, Exceptions: []string{}}
	c.Upload.Limits.EPS.Allow, c.Upload.Agents.HigherVersions.Allow = true, true
	c.Upload.Indexer.Allow, c.Upload.VirusTotal.Allow, c.Upload.VirusTotal.MinimumQuota = true, true, 240
	return c
}

// Address returns the first HOST:PORT on which the API listens.
func (c *APIConf) Address() string { return net.JoinHostPort(c.Host, strconv.Itoa(c.Port)) }

// URL returns the address at which a client on the same machine reaches the API.
func (c *APIConf) URL() string {
	scheme, host := "http://", c.Host
	if c.HTTPS.Enabled {
		scheme = "https://"
	}
	if host == "" || net.ParseIP(host).IsUnspecified() {
		host = "localhost"
	}
	return scheme + net.JoinHostPort(host, strconv.Itoa(c.Port))
}

// RequestTimeout returns intervals.request_timeout. It is at least a nanosecond.
func (c *APIConf) RequestTimeout() time.Duration {
	return max(time.Duration(c.Intervals.RequestTimeout*float64(time.Second)), 1)
}

// MaxBytes returns the size at which the logs are rotated, or 0 if they are rotated at
// midnight.
func (l *APIConfLog) MaxBytes() int64 {
	if !l.MaxSize.Enabled {
		return 0
	}
	size := strings.ToUpper(l.MaxSize.Size)
	number, _ := strconv.ParseInt(strings.TrimRight(size, "KM"), 10, 64) // checkLogSize has validated it
	if strings.HasSuffix(size, "M") {
		return number << 20
	}
	return number << 10
}

// Shown returns the settings in the form in which Wazuh's API of release r reports them,
// ready for encoding/json.
func (c *APIConf) Shown(r wazuhversion.Release) any {
	type upload struct {
		APIConfUpload
		Indexer      APIConfAllow `json:"indexer"`
		Integrations any          `json:"integrations"`
	}
	if !r.HasIndexer() {
		return c
	}
	shown := struct {
		Host any `json:"host"`
		APIConf
		Cache     any    `json:"cache,omitempty"`
		LoginPool int    `json:"authentication_pool_size,omitempty"`
		Upload    upload `json:"upload_configuration"`
	}{Host: c.Host, APIConf: *c, Upload: upload{
		c.Upload, c.Upload.Indexer, map[string]any{"virustotal": map[string]any{"public_key": c.Upload.VirusTotal}},
	}}
	if r.HasAPIHostList() {
		shown.Host = c.hosts()
	}
	if r.HasAPICache() {
		shown.Cache = c.Cache
	}
	if r.HasLoginPool() {
		shown.LoginPool = cmp.Or(c.LoginPool, 2)
	}
	if r.HasAutoTLS() && c.HTTPS.Protocol == defaultAPIConf().HTTPS.Protocol { // only the default matches here, because a configured value was converted to lower case
		shown.HTTPS.Protocol = "auto"
	}
	return shown
}
