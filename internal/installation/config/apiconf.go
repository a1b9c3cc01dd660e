package config

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Paths of the Wazuh API's settings and TLS files, relative to the installation
// directory.
const (
	APIConfPath = "api/configuration/api.yaml"
	apiTLSDir   = "api/configuration/ssl"
)

const maxAPIConf = 1 << 20

// APIConf holds the settings of the Wazuh API
// (docs/protocol/node-functions.md#api-settings). The fields are in the order in which
// they appear in JSON. A node only returns these settings when asked for them. The
// exception is Upload, which it enforces on uploaded configurations.
type APIConf struct {
	Host          string      `json:"host"`
	Port          json.Number `json:"port"`
	DropRights    bool        `json:"drop_privileges"`
	Experimental  bool        `json:"experimental_features"`
	MaxUploadSize json.Number `json:"max_upload_size"`
	Intervals     struct {
		RequestTimeout json.Number `json:"request_timeout"`
	} `json:"intervals"`
	HTTPS APIConfTLS `json:"https"`
	Logs  APIConfLog `json:"logs"`
	CORS  APIConfWeb `json:"cors"`
	Cache struct {
		Enabled bool        `json:"enabled"`
		Time    json.Number `json:"time"`
	} `json:"cache"`
	Access struct {
		LoginAttempts json.Number `json:"max_login_attempts"`
		BlockTime     json.Number `json:"block_time"`
		Requests      json.Number `json:"max_request_per_minute"`
	} `json:"access"`
	Upload APIConfUpload `json:"upload_configuration"`
}

// APIConfTLS is the "https" section of api.yaml.
type APIConfTLS struct {
	Enabled     bool   `json:"enabled"`
	Key         string `json:"key"`
	Certificate string `json:"cert"`
	UseCA       bool   `json:"use_ca"`
	CA          string `json:"ca"`
	Protocol    string `json:"ssl_protocol"`
	Ciphers     string `json:"ssl_ciphers"`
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

// APIConfWeb is the "cors" section of api.yaml. Source, Expose and Allow each hold a
// JSON string or a list of strings.
type APIConfWeb struct {
	Enabled     bool            `json:"enabled"`
	Source      json.RawMessage `json:"source_route"`
	Expose      json.RawMessage `json:"expose_headers"`
	Allow       json.RawMessage `json:"allow_headers"`
	Credentials bool            `json:"allow_credentials"`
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

// apiDefaults are the default settings of the API.
const apiDefaults = `{"host": "0.0.0.0", "port": 55000, "drop_privileges": true, "max_upload_size": 10485760,
"intervals": {"request_timeout": 10},
"https": {"enabled": true, "key": "server.key", "cert": "server.crt", "ca": "ca.crt", "ssl_protocol": "TLSv1.2"},
"logs": {"level": "info", "format": "plain", "max_size": {"size": "1M"}},
"cors": {"source_route": "*", "expose_headers": "*", "allow_headers": "*"},
"cache": {"enabled": true, "time": 0.75},
"access": {"max_login_attempts": 50, "block_time": 300, "max_request_per_minute": 300},
"upload_configuration": {
 "remote_commands": {"localfile": {"allow": true, "exceptions": []}, "wodle_command": {"allow": true, "exceptions": []}},
 "limits": {"eps": {"allow": true}}, "agents": {"allow_higher_versions": {"allow": true}}}}`

// ReadAPIConf reads api.yaml from the installation directory home. It returns the
// defaults if the file is missing.
func ReadAPIConf(home string) (APIConf, error) {
	file, err := os.Open(filepath.Join(home, APIConfPath))
	if errors.Is(err, fs.ErrNotExist) {
		return apiConf(home, nil)
	} else if err != nil {
		return APIConf{}, fmt.Errorf("read settings of the API: %w", err)
	}
	defer file.Close()
	text, err := io.ReadAll(io.LimitReader(file, maxAPIConf+1))
	switch {
	case err != nil:
		return APIConf{}, fmt.Errorf("read settings of the API: %w", err)
	case len(text) > maxAPIConf:
		return APIConf{}, fmt.Errorf("%s is larger than %d bytes", APIConfPath, maxAPIConf)
	}
	return apiConf(home, text)
}

func apiConf(home string, text []byte) (c APIConf, err error) {
	if err := json.Unmarshal([]byte(apiDefaults), &c); err != nil {
		return c, err
	}
	n, err := parseYAML(text)
	if err == nil && n != nil {
		err = c.set(nil, n, n.line)
	}
	if at, ok := errors.AsType[*lineError](err); ok {
		return c, fmt.Errorf("%s:%d: %w", APIConfPath, at.line, err)
	}
	for _, name := range []*string{&c.HTTPS.Key, &c.HTTPS.Certificate, &c.HTTPS.CA} {
		*name = filepath.Join(home, apiTLSDir, filepath.Base(*name))
	}
	return c, nil
}

// set stores the YAML value n in the setting whose path is keys. It recurses into
// objects and stores one setting at a time, so that an error can name its line. Errors
// are *lineError.
func (c *APIConf) set(keys []string, n *node, line int) error {
	path := strings.Join(keys, ".")
	if path == "use_only_authd" || path == "logs.path" { // obsolete keys
		return nil
	}
	value := n.apiValue()
	for _, key := range slices.Backward(keys) {
		value = map[string]any{key: value}
	}
	text, err := json.Marshal(value)
	if err == nil {
		dec := json.NewDecoder(bytes.NewReader(text))
		dec.DisallowUnknownFields()
		err = dec.Decode(c)
	}
	switch {
	case err != nil && strings.Contains(err.Error(), "unknown field"):
		return &lineError{line, printable(path) + ": unknown key"}
	case err != nil:
		return &lineError{line, cmp.Or(printable(path), "the file") + " can't be " + n.describe()}
	}
	for _, m := range n.members {
		if err := c.set(append(slices.Clip(keys), m.key), m.value, m.line); err != nil {
			return err
		}
	}
	return nil
}

// apiValue converts a YAML value as Wazuh does: strings become lower case, and "yes"
// and "no" become booleans. List items stay as written. An object is returned empty,
// because [APIConf.set] handles its members one by one.
func (n *node) apiValue() any {
	if value, ok := n.flag(); ok {
		return value
	}
	switch n.kind {
	case kindObject:
		return struct{}{}
	case kindText:
		return strings.ToLower(n.text)
	case kindNumber:
		return json.Number(n.text)
	case kindList:
		list := make([]string, len(n.list))
		for i, item := range n.list {
			list[i] = item.text
		}
		return list
	}
	return nil
}
