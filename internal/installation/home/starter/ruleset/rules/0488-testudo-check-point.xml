<!--
  Product: Check Point
  Send: the security and audit logs from Log Exporter, in the format `syslog`, `splunk`, `cef`, `leef`
    or `json`; Gaia's syslog
  Detects: failed and good logins of administrators and VPN clients, configuration changes, threats,
    malware, port scans
  Basis: memory
-->
<group name="check-point,">
  <rule id="97815" level="0" noalert="1">
    <if_sid>98800</if_sid>
    <decoded_as>check-point</decoded_as>
    <description>Check Point: message.</description>
    <group>catch_all,</group>
  </rule>

  <rule id="97816" level="5">
    <if_sid>97815</if_sid>
    <field name="operation" type="pcre2">(?i)^(?:Failed )?Log ?in$</field>
    <status type="pcre2">(?i)^(?:fail|reject|denied)</status>
    <description>Check Point: failed login of $(dstuser) from $(srcip).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="97817" level="3">
    <if_sid>97815</if_sid>
    <field name="operation" type="pcre2">(?i)^Log ?in$</field>
    <description>Check Point: $(dstuser) logged in from $(srcip).</description>
    <group>authentication_success,pci_dss_10.2.5,nist_800_53_AU.2,hipaa_164.312.b,tsc_CC6.1,</group>
  </rule>

  <rule id="97818" level="4">
    <if_sid>97815</if_sid>
    <field name="operation" type="pcre2">^(?:(?:Create|Modify|Delete|Set|Add) |Install Policy|Publish|Configuration changed)</field>
    <description>Check Point: $(dstuser) changed the configuration ($(operation)).</description>
    <group>config_changed,nist_800_53_CM.3,</group>
  </rule>

  <rule id="97819" level="6">
    <if_sid>97815</if_sid>
    <field name="product" type="pcre2">(?i)SmartDefense|^IPS|Anti.?(?:Malware|Bot)|Zero Phishing</field>
    <action type="pcre2">^(?:Detect|Prevent|Drop|Reject|Block|Redirect)</action>
    <description>Check Point: threat from $(srcip): $(threat)</description>
    <group>ids,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="97820" level="8">
    <if_sid>97815</if_sid>
    <field name="product" type="pcre2">(?i)Anti.?Virus|Threat Emulation</field>
    <action type="pcre2">^(?:Detect|Prevent|Block)</action>
    <description>Check Point: found the malware $(threat).</description>
    <group>virus,nist_800_53_SI.3,</group>
  </rule>

  <rule id="97821" level="2">
    <if_sid>97815</if_sid>
    <action type="pcre2">(?i)^(?:Drop|Reject|Block)</action>
    <description>Check Point: blocked a connection from $(srcip).</description>
    <group>firewall_drop,nist_800_53_SC.7,</group>
  </rule>

  <rule id="97822" level="10" frequency="18" timeframe="45" ignore="240">
    <if_matched_sid>97821</if_matched_sid>
    <same_srcip />
    <description>Check Point: $(srcip) scans many ports or hosts.</description>
    <info>Means: The firewall has blocked many connections from one address, as when somebody searches for open ports.</info>
    <info>Check: See whether the address is inside your network; scans from the internet are common.</info>
    <info>Do: If it is inside and isn't your own scanner, find that machine and check it for malware or a wrong setting.</info>
    <mitre><id>T1595.001</id></mitre>
    <group>multiple_drops,distinct_targets,ignore_per_key,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="97895" level="0" accuracy="0" noalert="1">
    <if_sid>97815</if_sid>
    <action type="pcre2">(?i)^(?:Accept|Allow|Encrypt|Decrypt|Key Install|Bypass|(?:HTTPS )?Inspect|HTTPS Bypass|Log ?Out|Update)</action>
    <description>Check Point: allowed traffic.</description>
    <group>routine,</group>
  </rule>
</group>
