package config

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"testudo/internal/installation/layout"
	"testudo/internal/installation/wazuhversion"
)

func TestReadAPIConf(t *testing.T) {
	tests := []struct{ name, file, want string }{
		{"no file", "", `"host":"0.0.0.0","port":55000,"drop_privileges":true,"experimental_features":false,"max_upload_size":10485760,"intervals":{"request_timeout":10},"https":{"enabled":true,"key":"HOME/api/configuration/ssl/server.key"`},
		{"some settings", "host: \"127.0.0.1\"\nhttps:\n  key: MyKey.key\n  enabled: no\nintervals:\n  request_timeout: 20\n", `"host":"127.0.0.1","port":55000,"drop_privileges":true,"experimental_features":false,"max_upload_size":10485760,"intervals":{"request_timeout":20},"https":{"enabled":false,"key":"HOME/api/configuration/ssl/mykey.key","cert":"HOME/api/configuration/ssl/server.crt"`},
		{"of older versions", "use_only_authd: yes\nlogs:\n  path: /x\n  level: DEBUG\n", `"logs":{"level":"debug","format":"plain","max_size":{"enabled":false,"size":"1M"}}`},
		{"headers", "cors:\n  allow_headers: [X-A, x-b]\n  enabled: yes\n", `"cors":{"enabled":true,"source_route":"*","expose_headers":"*","allow_headers":["X-A","x-b"],"allow_credentials":false}`},
		{"values that the server can't use", "host: a/b\nport: 0\nhttps: {key: /etc/ssl/own.key, ssl_protocol: auto}\nlogs: {max_size: {enabled: yes, size: 1G}}", `"key":"HOME/api/configuration/ssl/own.key"`},
		{"no values", "port:\nupload_configuration:\n  remote_commands:\n    localfile:\n      exceptions:\n        -\n", `"localfile":{"allow":true,"exceptions":[]}`},
		{"capitals", "upload_configuration: {Limits: {EPS: {allow: no}}}", `"eps":{"allow":false}`},
		{"commands", "upload_configuration:\n  remote_commands:\n    localfile:\n      allow: no\n      exceptions: [\"ls -L\"]\n", `"localfile":{"allow":false,"exceptions":["ls -L"]},"wodle_command":{"allow":true,"exceptions":[]}`},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			home := homeWithAPI(t, test.file)
			conf, err := ReadAPIConf(home)
			if err != nil {
				t.Fatal(err)
			}
			data, err := json.Marshal(conf)
			if err != nil {
				t.Fatal(err)
			}
			if got := strings.ReplaceAll(string(data), home, "HOME"); !strings.Contains(got, test.want) {
				t.Errorf("got %s\nwant in it %s", got, test.want)
			}
		})
	}
}

// An invalid setting that could disable an upload restriction is an error, even for the
// lenient ReadAPIConf.
func TestReadAPIConf_Refused(t *testing.T) {
	for _, text := range []string{"host: [", "upload_config: {}", "upload_configuration: {limits: {eps: {allow: never}}}"} {
		if _, err := ReadAPIConf(homeWithAPI(t, text)); !strings.HasPrefix(fmt.Sprint(err), APIConfPath+":1: ") {
			t.Errorf("%q: got %v", text, err)
		}
	}
}

func TestLoad_APIError(t *testing.T) {
	for text, want := range map[string]string{
		"hots: x":                           ":1: hots: unknown key; did you mean host?",
		"host: x\nuse_ca: yes":              ":2: use_ca: unknown key; did you mean https.use_ca?",
		"port: [1]":                         ":1: port: must be a whole number",
		"port: 70000":                       ":1: port: 70000 is not between 1 and 65535",
		"host: [":                           ":1: ",
		"host: a/b":                         "is not an IP address or a host name",
		"drop_privileges: perhaps":          "must be true or false",
		"max_upload_size: -1":               "is not between",
		"https: {key: ../../../etc/shadow}": "is not a plain file name",
		"https: {ssl_protocol: sslv3}":      `is not one of "TLS", "TLSv1"`,
		"logs: {format: xml}":               "is not one of",
		"logs: {max_size: {size: 1G}}":      "is not a size",
		"cors: {allow_headers: {a: b}}":     "must be a string or a list of strings",
		"logs: {max_size: {enabled: yes, size: 1023K}}":                          "is less than 1M",
		"upload_configuration: {remote_commands: {localfile: {exceptions: ls}}}": "must be a list of strings",
		"# " + strings.Repeat("x", maxFileBytes):                                 "larger than",
	} {
		if c, _ := Load(LoadOptions{Home: homeWithAPI(t, text)}); !strings.Contains(fmt.Sprint(c.APIError), want) {
			t.Errorf("%.80q: got %v, want %s", text, c.APIError, want)
		}
	}
}

// A TLS file with capitals in its name is found both under the name as written, which
// operators expect, and in lower case, where Wazuh looks.
func TestReadAPIConf_CapitalsInFileNames(t *testing.T) {
	conf, err := ReadAPIConf(writeHome(t, map[string]string{
		APIConfPath:           "https: {cert: My.crt, key: My.key}",
		APITLSDir + "/My.crt": "x", APITLSDir + "/My.key": "x", APITLSDir + "/my.key": "x",
	}))
	if err != nil || filepath.Base(conf.HTTPS.Certificate) != "My.crt" || filepath.Base(conf.HTTPS.Key) != "my.key" {
		t.Errorf("%+v, %v", conf.HTTPS, err)
	}
}

func TestLoad_API(t *testing.T) {
	const apid = "bin/wazuh-apid"
	for name, test := range map[string]struct {
		files      map[string]string
		asClusterd bool
		serves     bool
		problem    string
	}{
		"no api.yaml":        {},
		"api.yaml":           {files: map[string]string{APIConfPath: "#"}, serves: true},
		"Wazuh's API runs":   {files: map[string]string{APIConfPath: "hots: x", pidFileOf("wazuh-apid"): ""}},
		"Wazuh's API is off": {files: map[string]string{APIConfPath: "#", apid: "x"}, serves: true},
		"as wazuh-clusterd":  {files: map[string]string{APIConfPath: "#"}, asClusterd: true},
		"embedded":           {files: map[string]string{layout.Settings: "services: {api: embedded}", apid: "x"}, serves: true},
		"external":           {files: map[string]string{layout.Settings: "services: {api: external}", APIConfPath: "#"}},
		"a mistake":          {files: map[string]string{APIConfPath: "\nhots: x"}, problem: "api.yaml:2: warning: hots: the API stays off: unknown key"},
		"an obsolete option": {files: map[string]string{APIConfPath: "logs: {path: x}"}, serves: true, problem: "warning: logs.path: this option is obsolete"},
		"an unknown level":   {files: map[string]string{APIConfPath: "logs: {level: warn}"}, serves: true, problem: "it counts as info"},
		"no time":            {files: map[string]string{APIConfPath: "intervals: {request_timeout: 0}"}, serves: true, problem: "times out"},
		"the cache":          {files: map[string]string{APIConfPath: "cache: {time: 5}"}, serves: true, problem: "warning: cache.time: this option has no effect"},
		"root":               {files: map[string]string{APIConfPath: "drop_privileges: no"}, serves: true, problem: "warning: drop_privileges: this option has no effect"},
		"plain HTTP":         {files: map[string]string{APIConfPath: "https: {enabled: no}"}, serves: true, problem: "warning: https.enabled: passwords and tokens"},
		"plain on loopback":  {files: map[string]string{APIConfPath: "host: '::1'\nhttps: {enabled: no}"}, serves: true},
	} {
		t.Run(name, func(t *testing.T) {
			files := map[string]string{ConfPath: ""}
			maps.Copy(files, test.files)
			home := writeHome(t, files)
			c, problems := Load(LoadOptions{Home: home, AsClusterd: test.asClusterd})
			got := lines(home, problems)
			if c.ServesAPI() != test.serves || !strings.Contains(got, test.problem) || (got == "") != (test.problem == "") {
				t.Errorf("serves the API: %t; problems: %s", c.ServesAPI(), got)
			}
		})
	}
}

// homeWithAPI creates an installation directory whose api.yaml holds text. If text is
// empty, the file is absent.
func homeWithAPI(t *testing.T, text string) string {
	t.Helper()
	home := t.TempDir()
	if text == "" {
		return home
	}
	path := filepath.Join(home, APIConfPath)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return home
}

func TestAPIConf_Ports(t *testing.T) {
	for _, test := range []struct{ control, text, want string }{
		{"", "", "[{tcp4 0.0.0.0:55000}]"},
		{control414, "", "[{tcp :55000}]"},
		{control414, "host: 127.0.0.1", "[{tcp4 127.0.0.1:55000}]"},
		{"", "host: ['::', 127.0.0.1, 127.0.0.1]", "[{tcp6 [::]:55000} {tcp4 127.0.0.1:55000}]"},
		{"", "host: []", "must list 1 to 16 addresses"},
		{"", "host: [" + strings.Repeat("a,", maxAPIHosts) + "a]", "must list 1 to 16 addresses"},
		{"", "host: [a, 'b c']", "not an IP address"},
	} {
		c, _ := Load(LoadOptions{Home: writeHome(t, map[string]string{"bin/wazuh-control": test.control, APIConfPath: test.text})})
		if got := fmt.Sprint(c.API.Ports(), c.APIError); !strings.Contains(got, test.want) {
			t.Errorf("%q: got %s, want %s", test.text, got, test.want)
		}
	}
}

func TestAPIConf_Shown(t *testing.T) {
	c, err := ReadAPIConf(homeWithAPI(t, "host: [a, b]\nauthentication_pool_size: 5\nupload_configuration: {indexer: {allow: no}}"))
	if err != nil {
		t.Fatal(err)
	}
	newestOnly := []string{`"host":["a","b"]`, `"authentication_pool_size":5`, `"ssl_protocol":"auto"`, `"indexer":{"allow":false}`, `"minimum_quota":240`}
	for _, of := range []wazuhversion.Release{wazuhversion.Baseline, wazuhversion.Newest} {
		text, err := json.Marshal(c.Shown(of))
		if err != nil || strings.Contains(string(text), `"cache"`) != (of == wazuhversion.Baseline) {
			t.Errorf("%v: %s, %v", of, text, err)
		}
		for _, member := range newestOnly {
			if strings.Contains(string(text), member) != (of == wazuhversion.Newest) {
				t.Errorf("%v, %s: %s", of, member, text)
			}
		}
	}
}
