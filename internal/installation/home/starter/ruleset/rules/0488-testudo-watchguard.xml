<!--
  Product: WatchGuard Firebox
  Send: syslog in the format Syslog or IBM LEEF
  Detects: failed and good logins of administrators, users and VPN clients, locked accounts,
    configuration changes, threats, malware, port scans
  Basis: memory
-->
<group name="watchguard,">
  <rule id="97835" level="0" noalert="1">
    <if_sid>98800</if_sid>
    <decoded_as>watchguard</decoded_as>
    <description>WatchGuard: message.</description>
    <group>catch_all,</group>
  </rule>

  <rule id="97836" level="5">
    <if_sid>97835</if_sid>
    <id type="pcre2">^(?:1100-?0005|3E00-?0003|5000-?0001)$</id>
    <description>WatchGuard: failed login of $(dstuser) from $(srcip).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="97837" level="3">
    <if_sid>97835</if_sid>
    <id type="pcre2">^(?:1100-?0004|3E00-?0002|2500-?0000)$</id>
    <description>WatchGuard: $(dstuser) logged in from $(srcip).</description>
    <group>authentication_success,pci_dss_10.2.5,nist_800_53_AU.2,hipaa_164.312.b,tsc_CC6.1,</group>
  </rule>

  <rule id="97838" level="6">
    <if_sid>97835</if_sid>
    <id type="pcre2">^1100-?0007$</id>
    <description>WatchGuard: the account $(dstuser) is locked.</description>
    <mitre><id>T1110</id></mitre>
    <group>account_locked,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="97839" level="4">
    <if_sid>97835</if_sid>
    <id type="pcre2">^0101-?000[12]$</id>
    <description>WatchGuard: $(message)</description>
    <group>config_changed,nist_800_53_CM.3,</group>
  </rule>

  <rule id="97840" level="6">
    <if_sid>97835</if_sid>
    <field name="threat" type="pcre2">.</field>
    <description>WatchGuard: threat from $(srcip): $(threat)</description>
    <group>ids,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="97841" level="8">
    <if_sid>97835</if_sid>
    <field name="virus" type="pcre2">.</field>
    <description>WatchGuard: found the malware $(virus).</description>
    <group>virus,nist_800_53_SI.3,</group>
  </rule>

  <rule id="97842" level="2">
    <if_sid>97835</if_sid>
    <action type="pcre2">^Deny$</action>
    <description>WatchGuard: blocked a connection from $(srcip).</description>
    <group>firewall_drop,nist_800_53_SC.7,</group>
  </rule>

  <rule id="97843" level="10" frequency="18" timeframe="45" ignore="240">
    <if_matched_sid>97842</if_matched_sid>
    <same_srcip />
    <description>WatchGuard: $(srcip) scans many ports or hosts.</description>
    <info>Means: The firewall has blocked many connections from one address, as when somebody searches for open ports.</info>
    <info>Check: See whether the address is inside your network; scans from the internet are common.</info>
    <info>Do: If it is inside and isn't your own scanner, find that machine and check it for malware or a wrong setting.</info>
    <mitre><id>T1595.001</id></mitre>
    <group>multiple_drops,distinct_targets,ignore_per_key,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="97896" level="0" accuracy="0" noalert="1">
    <if_sid>97835</if_sid>
    <action type="pcre2">^Allow$</action>
    <description>WatchGuard: allowed traffic.</description>
    <group>routine,</group>
  </rule>
</group>
