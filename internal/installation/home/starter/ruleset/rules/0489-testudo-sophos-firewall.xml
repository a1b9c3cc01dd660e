<!--
  Product: Sophos Firewall
  Send: syslog in the standard or the legacy format
  Detects: failed and good logins, configuration changes, threats, malware, port scans
-->
<group name="sophos,sophos-firewall,">
  <rule id="97700" level="0" noalert="1">
    <if_sid>98800</if_sid>
    <decoded_as>sophos-firewall</decoded_as>
    <description>Sophos Firewall: message.</description>
    <group>catch_all,</group>
  </rule>

  <rule id="97701" level="5">
    <if_sid>97700</if_sid>
    <field name="kv.log_subtype" type="pcre2">^Authentication$</field>
    <status>^Failed$</status>
    <description>Sophos Firewall: failed login of $(dstuser) from $(srcip).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="97702" level="5">
    <if_sid>97700</if_sid>
    <field name="kv.log_subtype" type="pcre2">^Admin$</field>
    <status>^Failed$</status>
    <regex type="pcre2">(?:failed to|couldn't) (?:log|sign) ?in</regex>
    <description>Sophos Firewall: failed login of the administrator $(dstuser) from $(srcip).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="97703" level="3">
    <if_sid>97700</if_sid>
    <field name="kv.log_subtype" type="pcre2">^(?:Admin|Authentication)$</field>
    <status>^Successful$</status>
    <field name="kv.message" type="pcre2">(?:logged|signed) in |authenticated successfully</field>
    <description>Sophos Firewall: $(dstuser) logged in from $(srcip).</description>
    <group>authentication_success,pci_dss_10.2.5,nist_800_53_AU.2,hipaa_164.312.b,tsc_CC6.1,</group>
  </rule>

  <rule id="97704" level="4">
    <if_sid>97700</if_sid>
    <field name="kv.log_subtype" type="pcre2">^Admin$</field>
    <status>^Successful$</status>
    <field name="kv.message" type="pcre2"> (?:added|changed|updated|deleted) by </field>
    <description>Sophos Firewall: $(kv.message)</description>
    <group>config_changed,nist_800_53_CM.3,</group>
  </rule>

  <rule id="97705" level="6">
    <if_sid>97700</if_sid>
    <field name="kv.log_type" type="pcre2">^(?:IDP|IPS|ATP)$</field>
    <description>Sophos Firewall: threat $(kv.signature_msg)$(kv.threatname) from $(srcip).</description>
    <group>ids,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="97706" level="8">
    <if_sid>97700</if_sid>
    <field name="kv.log_subtype" type="pcre2">^Virus$</field>
    <description>Sophos Firewall: found the malware $(kv.virus)$(kv.malware).</description>
    <group>virus,nist_800_53_SI.3,</group>
  </rule>

  <rule id="97707" level="2">
    <if_sid>97700</if_sid>
    <field name="kv.log_component" type="pcre2">^(?:Firewall Rule|Appliance Access)$</field>
    <field name="kv.log_subtype" type="pcre2">^Denied$</field>
    <description>Sophos Firewall: blocked a connection from $(srcip).</description>
    <group>firewall_drop,nist_800_53_SC.7,</group>
  </rule>

  <rule id="97708" level="10" frequency="18" timeframe="45" ignore="240">
    <if_matched_sid>97707</if_matched_sid>
    <same_srcip />
    <description>Sophos Firewall: $(srcip) scans many ports or hosts.</description>
    <info>Means: The firewall has blocked many connections from one address, as when somebody searches for open ports.</info>
    <info>Check: See whether the address is inside your network; scans from the internet are common.</info>
    <info>Do: If it is inside and isn't your own scanner, find that machine and check it for malware or a wrong setting.</info>
    <mitre><id>T1595.001</id></mitre>
    <group>multiple_drops,distinct_targets,ignore_per_key,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="98294" level="0" accuracy="0" noalert="1">
    <if_sid>97700</if_sid>
    <field name="kv.log_type">^Firewall$|^Content Filtering$|^SSL$|^System Health$|^SD-WAN$|^WAF$|^Anti-Spam$</field>
    <description>Sophos Firewall: inspected traffic, or its own health.</description>
    <group>routine,</group>
  </rule>
</group>
