package enrolment

import (
	"strings"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/jsontext"
)

// Settings holds the <auth> section of a node's configuration
// (docs/reference/settings.md#auth-enrolment).
type Settings struct {
	Port             int
	Disabled         bool
	RemoteEnrollment bool // serve the enrolment port as well as the local socket
	IPv6             bool
	UseSourceIP      bool // default to the peer's address instead of "any"
	Purge            bool // delete a removed agent's line from client.keys
	UsePassword      bool
	OpenConfirmed    bool // the operator has confirmed that agents need no credential

	VerifyHost    bool
	AutoNegotiate bool // also accept TLS versions before 1.2
	Ciphers       string
	AgentCA       string // path; "" if agents need no certificate
	Certificate   string // path
	Key           string // path of the certificate's private key

	KeyRequest          KeyRequest
	Force               Force
	AllowHigherVersions bool
}

// KeyRequest holds the <key_request> block. Testudo reports these settings but doesn't
// implement key requests.
type KeyRequest struct {
	Enabled   bool
	ExecPath  string
	Socket    string
	Timeout   int // seconds
	Threads   int
	QueueSize int
}

// DefaultCiphers is the cipher list that applies when none is configured.
const DefaultCiphers = "HIGH:!ADH:!EXP:!MD5:!RC4:!3DES:!CAMELLIA:@STRENGTH"

// DefaultPort is the TCP port on which nodes accept enrolment requests.
const DefaultPort = 1515

// DefaultSettings returns the settings of an empty <auth> section.
func DefaultSettings() Settings {
	return Settings{
		Port: DefaultPort, RemoteEnrollment: true,
		Ciphers:     DefaultCiphers,
		Certificate: layout.EnrolCertificate,
		Key:         layout.EnrolPrivateKey,
		Force:       DefaultForce(),
	}
}

// yesNo is a bool that is encoded as "yes" or "no", as in Wazuh.
type yesNo bool

func (y yesNo) MarshalText() ([]byte, error) {
	if y {
		return []byte("yes"), nil
	}
	return []byte("no"), nil
}

// settingsJSON and its nested types list their members in the same order as Wazuh.
type settingsJSON struct {
	Auth authJSON `json:"auth"`
}

type authJSON struct {
	Port             int               `json:"port"`
	Disabled         yesNo             `json:"disabled"`
	RemoteEnrollment yesNo             `json:"remote_enrollment"`
	IPv6             yesNo             `json:"ipv6"`
	UseSourceIP      yesNo             `json:"use_source_ip"`
	Purge            yesNo             `json:"purge"`
	UsePassword      yesNo             `json:"use_password"`
	VerifyHost       yesNo             `json:"ssl_verify_host"`
	AutoNegotiate    yesNo             `json:"ssl_auto_negotiate"`
	Ciphers          string            `json:"ciphers,omitempty"`
	AgentCA          string            `json:"ssl_agent_ca,omitempty"`
	Certificate      string            `json:"ssl_manager_cert,omitempty"`
	Key              string            `json:"ssl_manager_key,omitempty"`
	KeyRequest       keyRequestJSON    `json:"key_request"`
	Force            forceSettingsJSON `json:"force"`
	Agents           struct {
		AllowHigherVersions yesNo `json:"allow_higher_versions"`
	} `json:"agents"`
}

type keyRequestJSON struct {
	Enabled   yesNo  `json:"enabled"`
	ExecPath  string `json:"exec_path,omitempty"`
	Socket    string `json:"socket,omitempty"`
	Timeout   int    `json:"timeout,omitempty"`
	Threads   int    `json:"threads,omitempty"`
	QueueSize int    `json:"queue_size,omitempty"`
}

type forceSettingsJSON struct {
	Enabled      yesNo `json:"enabled"`
	KeyMismatch  yesNo `json:"key_mismatch"`
	Disconnected struct {
		Enabled yesNo `json:"enabled"`
		Value   int64 `json:"value,omitempty"`
	} `json:"disconnected_time"`
	AfterRegistration int64 `json:"after_registration_time,omitempty"`
}

// JSON encodes the settings on one line, as "getconfig auth" returns them.
func (s Settings) JSON() []byte {
	a := authJSON{
		Port: s.Port, Disabled: yesNo(s.Disabled), RemoteEnrollment: yesNo(s.RemoteEnrollment),
		IPv6: yesNo(s.IPv6), UseSourceIP: yesNo(s.UseSourceIP), Purge: yesNo(s.Purge), UsePassword: yesNo(s.UsePassword),
		VerifyHost: yesNo(s.VerifyHost), AutoNegotiate: yesNo(s.AutoNegotiate),
		Ciphers: s.Ciphers, AgentCA: s.AgentCA, Certificate: s.Certificate, Key: s.Key,
		KeyRequest: keyRequestJSON{
			yesNo(s.KeyRequest.Enabled), s.KeyRequest.ExecPath, s.KeyRequest.Socket,
			s.KeyRequest.Timeout, s.KeyRequest.Threads, s.KeyRequest.QueueSize,
		},
	}
	a.Force.Enabled, a.Force.KeyMismatch = yesNo(s.Force.Enabled), yesNo(s.Force.KeyMismatch)
	a.Force.Disconnected.Enabled = yesNo(s.Force.DisconnectedEnabled)
	a.Force.Disconnected.Value = seconds(s.Force.Disconnected)
	a.Force.AfterRegistration = seconds(s.Force.AfterRegistration)
	a.Agents.AllowHigherVersions = yesNo(s.AllowHigherVersions)
	return compact(settingsJSON{a})
}

// Answer returns the reply to a plain-text command on the local socket. The only valid
// command is "getconfig auth".
func (s Settings) Answer(command string) []byte {
	command, _, _ = strings.Cut(command, "\x00")
	word, section, hasArgument := strings.Cut(command, " ")
	switch {
	case word != "getconfig":
		return []byte("err Unrecognized command") //nolint:misspell // Wazuh's spelling
	case !hasArgument:
		return []byte("err AUTHCOM getconfig needs arguments")
	case section != "auth":
		return []byte("err Could not get requested section")
	}
	return append([]byte("ok "), s.JSON()...)
}

// compact encodes v as one line of JSON without HTML escaping. It panics if v can't be
// encoded, which never happens with this package's types.
func compact(v any) []byte {
	text, err := jsontext.Marshal(v)
	if err != nil {
		panic("enrolment: " + err.Error())
	}
	return text
}
