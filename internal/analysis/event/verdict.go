package event

// Decoder holds the properties of a decoder that rules and alerts need.
type Decoder struct {
	Name       string // name in alerts; a child decoder uses its parent's unless it sets use_own_name
	Parent     string // "" for top-level decoders
	Type       string // selects the category of rules: "syslog", "firewall", "web-log" ...
	FTSComment string
	Accumulate bool
	FTS        *FTS // nil without <fts>
}

// FTS lists a decoder's "first time seen" fields, which <if_fts> rules watch for new
// values.
type FTS struct {
	Name, Location bool
	Device         bool // see Event.Device
	Static         []Field
	Dynamic        []string
}

// CompliancePrefixes lists the prefixes of rule groups that name compliance
// requirements. Alerts show these groups in a separate array for each standard.
var CompliancePrefixes = []string{"pci_dss_", "cis_", "gdpr_", "gpg13_", "hipaa_", "nist_800_53_", "tsc_"}

// IsGeneral reports whether the decoder knows only a syntax. d may be nil.
func (d *Decoder) IsGeneral() bool { return d != nil && IsGeneralDecoder(d.Name) }

// IsGeneralDecoder is like Decoder.IsGeneral for a decoder's name.
func IsGeneralDecoder(name string) bool { return name == "json" || name == "key-value" }

// Rule holds the properties of a rule that alerts need.
type Rule struct {
	ID          int
	Level       int
	Description string  // text of <description>, with $(field) placeholders not yet expanded
	Groups      string  // comma-separated, as in "syslog,sshd,"
	CVE, Info   *string // texts of the <cve> and <info> elements, except for advice; nil without them
	Mitre       []Technique
	OwnAdvice   Advice // as written; see Rule.Advice

	Context   bool // true for a frequency rule (if_matched_*), whose alerts include Frequency
	Frequency int  // the "frequency" attribute; 2 if not given
	Timeframe int  // the "timeframe" attribute, in seconds

	Mail      bool // option alert_by_email: mark alerts for email at any level
	NoMail    bool // option no_email_alert: never mark alerts for email
	AlwaysLog bool // option log_alert: write alerts even below log_alert_level
	NoLog     bool // option no_log: never write an alert
	NoAR      bool // option no_ar, or accuracy="0": never trigger an active response
	NoFullLog bool // option no_full_log: leave full_log out of alerts
	NoCounter bool // option no_counter: leave firedtimes out of alerts

	IsOwn bool // only the events of Event.IsOwn reach the rule

	Sigma *SigmaRule // nil for an XML rule
}

// IsCatchAll reports whether the rule takes lines of any program, at most for a word such as "error".
// The shipped rules and Wazuh's use the same ids.
func (r *Rule) IsCatchAll() bool {
	switch r.ID {
	case 1, 1002, 1003, 1007, 1008, 1009, 1010, 2501, 2502, 98800:
		return true
	}
	return false
}

// Reach says how closely the ruleset has looked at an event.
type Reach uint8

// The values of a Reach, in rising order.
const (
	NoRules      Reach = iota // no rule that can lead to an alert is meant for such events
	ProductRules              // the rules of a product have tried it, and none has matched
	OwnRule                   // a rule has matched it for its content, or has raised an alert
)

// Outranks reports whether r has a higher level than other. Every rule outranks nil.
func (r *Rule) Outranks(other *Rule) bool { return r != nil && (other == nil || r.Level > other.Level) }

// SigmaRule holds the attributes of a Sigma rule that alerts show as rule.sigma.
type SigmaRule struct {
	UUID           string   `json:"id,omitempty"`
	Title          string   `json:"title"`
	Author         string   `json:"author,omitempty"`
	Level          string   `json:"level"`
	Status         string   `json:"status,omitempty"`
	Description    string   `json:"description,omitempty"`
	Tags           []string `json:"tags,omitempty"`
	FalsePositives []string `json:"falsepositives,omitempty"`
}

// Technique is one <mitre> entry of a rule: <id>, or <tacticID> with <techniqueID>.
type Technique struct {
	ID     string
	Tactic string // text of <tacticID>; "" if the entry is an <id>
}

// Verdict is the result of applying the rules to an event.
type Verdict struct {
	Dropped bool // an incomplete firewall event, which is neither alerted nor archived

	Rule        *Rule  // nil if no rule fired
	Description string // the rule's description with $(field) expanded
	Fired       int    // times the rule has fired this hour, including now; 0 for forwarded alerts
	Ignored     bool   // the rule's "ignore" attribute suppresses the alert; set only in logtest
	IsParent    bool   // the matching rule was suppressed by "ignore", so Rule is its parent

	Earlier     []string // lines of previous_output: the logs that a frequency rule counted, or check_diff's previous log
	HasPrevious bool     // the rule has <check_diff>, and the log differs from the previous one
	Previous    string   // the previous log, if HasPrevious is set

	// Origins has the agent of each element of Earlier, and then the further agents whose events a
	// correlation has measured. It is nil for check_diff.
	Origins []Origin
}
