<!-- Cisco ASA and Firepower Threat Defense. The time stamp and the device's name
     before the tag are optional, and aren't always a syslog header. -->
<decoder name="cisco-asa" status="fallback">
  <prematch type="pcre2">^:?(?:(?:[A-Z][a-z]{2} +\d+ (?:\d{4} )?|\d{4}-\d\d-\d\dT)\d\d:\d\d:\S+ +(?:[A-Z]{3,4}:? )?)?(?:[\w.-]+:? +)?(?:: *)?%(?:ASA|FTD)-(?:[a-z]+-)?</prematch>
</decoder>

<decoder name="cisco-asa" status="fallback">
  <program_name />
  <prematch type="pcre2">^%(?:ASA|FTD)-(?:[a-z]+-)?</prematch>
</decoder>

<decoder name="cisco-asa-fields">
  <parent>cisco-asa</parent>
  <regex type="pcre2" offset="after_parent">^(\d-\d{6})</regex>
  <order>id</order>
</decoder>

<decoder name="cisco-asa-fields">
  <parent>cisco-asa</parent>
  <regex type="pcre2" offset="after_parent">^\d-(?:106|302|313|710)\d+:? (?:access-list \S+ )?+.*?\b(?i)(deny|denied|permitted|discarded|built|teardown)\b</regex>
  <order>action</order>
</decoder>

<decoder name="cisco-asa-fields">
  <parent>cisco-asa</parent>
  <regex type="pcre2" offset="after_parent">^\d-(?:106|302|313|710)\d+:? (?:access-list \S+ )?+.*?\b(?i)(tcp|udp|sctp|gre|icmp6?)\b</regex>
  <order>protocol</order>
</decoder>

<!-- Packets, with and without ports. -->
<decoder name="cisco-asa-fields">
  <parent>cisco-asa</parent>
  <regex type="pcre2" offset="after_parent">^\d-1060(?:10|14|23):? .*? src [^:]+:([^\s/(]+).*? dst [^:]+:([^\s/(]+)</regex>
  <order>srcip, dstip</order>
</decoder>

<decoder name="cisco-asa-fields">
  <parent>cisco-asa</parent>
  <regex type="pcre2" offset="after_parent">^\d-1060(?:10|23):? .*? src [^\s/]+/(\d+).*? dst [^\s/]+/(\d+)</regex>
  <order>srcport, dstport</order>
</decoder>

<decoder name="cisco-asa-fields">
  <parent>cisco-asa</parent>
  <regex type="pcre2" offset="after_parent">^\d-10610[02]:? .*? [^\s/]+/([^\s(]+)\((\d+)\).*? -> [^\s/]+/([^\s(]+)\((\d+)\)</regex>
  <order>srcip, srcport, dstip, dstport</order>
</decoder>

<decoder name="cisco-asa-fields">
  <parent>cisco-asa</parent>
  <regex type="pcre2" offset="after_parent">^\d-(?:1060(?:01|06|07|15)|71000[235]):? .*? from ([^\s/]+)/(\d+) to (?:(?![\da-f]{0,4}:)[^\s:]+:)?([^\s/]+)/(\d+)</regex>
  <order>srcip, srcport, dstip, dstport</order>
</decoder>

<decoder name="cisco-asa-fields">
  <parent>cisco-asa</parent>
  <regex type="pcre2" offset="after_parent">^\d-(?:1060(?:1[2367]|2[012])|4000\d\d):? .*? from \(?([\da-f.:]+)\)? to ([\da-f.:]+)</regex>
  <order>srcip, dstip</order>
</decoder>

<decoder name="cisco-asa-fields">
  <parent>cisco-asa</parent>
  <regex type="pcre2" offset="after_parent">^\d-31300[148]:? .*? from (?:laddr )?([\da-f.:]+) on </regex>
  <order>srcip</order>
</decoder>

<!-- Connections name the outer end first. A teardown doesn't say which end began. -->
<decoder name="cisco-asa-fields">
  <parent>cisco-asa</parent>
  <regex type="pcre2" offset="after_parent">^\d-30201[35]:? Built inbound .*? for [^:]+:([^\s/]+)/(\d+) .*?to [^:]+:([^\s/]+)/(\d+)</regex>
  <order>srcip, srcport, dstip, dstport</order>
</decoder>

<decoder name="cisco-asa-fields">
  <parent>cisco-asa</parent>
  <regex type="pcre2" offset="after_parent">^\d-30201[35]:? Built outbound .*? for [^:]+:([^\s/]+)/(\d+) .*?to [^:]+:([^\s/]+)/(\d+)</regex>
  <order>dstip, dstport, srcip, srcport</order>
</decoder>

<decoder name="cisco-asa-fields">
  <parent>cisco-asa</parent>
  <regex type="pcre2" offset="after_parent">^\d-30201[46]:? .*? for [^:]+:([^\s/]+)/(\d+).*? to [^:]+:([^\s/]+)/(\d+)</regex>
  <order>foreign_ip, foreign_port, local_ip, local_port</order>
</decoder>

<!-- Logins. A client chooses its user name, so only the last address counts. -->
<decoder name="cisco-asa-fields">
  <parent>cisco-asa</parent>
  <regex type="pcre2" offset="after_parent">^\d-60500[45]:? Login \w+ from ([^\s/]+)/(\d+) to [^:]+:([^\s/]+)/\S+ for user "(.*)"</regex>
  <order>srcip, srcport, dstip, dstuser</order>
</decoder>

<decoder name="cisco-asa-fields">
  <parent>cisco-asa</parent>
  <regex type="pcre2" offset="after_parent">^\d-1130(?:0[45]|1[25]):? .*?: user = (.*?)(?: ?: user IP = \S+)? *$</regex>
  <order>dstuser</order>
</decoder>

<decoder name="cisco-asa-fields">
  <parent>cisco-asa</parent>
  <regex type="pcre2" offset="after_parent">^\d-1130[01]5:? .*: user IP = ([\da-f.:]+) *$</regex>
  <order>srcip</order>
</decoder>

<decoder name="cisco-asa-fields">
  <parent>cisco-asa</parent>
  <regex type="pcre2" offset="after_parent">^\d-(?:113039|716\d+|722\d+):? Group \x3c(.*?)> User \x3c(.*)> IP \x3c([\da-f.:]+)></regex>
  <order>vpn_group, dstuser, srcip</order>
</decoder>

<decoder name="cisco-asa-fields">
  <parent>cisco-asa</parent>
  <regex type="pcre2" offset="after_parent">^\d-1110(?:08|10):? User '(.*?)'.*? executed (?:the )?'(.*)'</regex>
  <order>srcuser, command</order>
</decoder>

<decoder name="cisco-asa-fields">
  <parent>cisco-asa</parent>
  <regex type="pcre2" offset="after_parent">^\d-50210[123]:? .*?Uname: (\S+)</regex>
  <order>dstuser</order>
</decoder>

<decoder name="cisco-asa-fields">
  <parent>cisco-asa</parent>
  <regex type="pcre2" offset="after_parent">^\d-4000\d\d:? IPS:\d+ (.*?) from </regex>
  <order>signature</order>
</decoder>

<!-- Threat Defense's security events. -->
<decoder name="cisco-asa-fields">
  <parent>cisco-asa</parent>
  <regex type="pcre2" offset="after_parent">^\d-4300\d\d:? .*?SrcIP: ([^,]+), DstIP: ([^,]+),</regex>
  <order>srcip, dstip</order>
</decoder>

<decoder name="cisco-asa-fields">
  <parent>cisco-asa</parent>
  <regex type="pcre2" offset="after_parent">^\d-4300\d\d:? .*? SrcPort: (\d+), DstPort: (\d+), Protocol: (\w+)</regex>
  <order>srcport, dstport, protocol</order>
</decoder>

<decoder name="cisco-asa-fields">
  <parent>cisco-asa</parent>
  <regex type="pcre2" offset="after_parent">^\d-43000[23]:? .*?AccessControlRuleAction: ([^,]+)</regex>
  <order>action</order>
</decoder>

<decoder name="cisco-asa-fields">
  <parent>cisco-asa</parent>
  <regex type="pcre2" offset="after_parent">^\d-43000[15]:? .*? (?:Message|ThreatName): ([^,]+)</regex>
  <order>signature</order>
</decoder>
