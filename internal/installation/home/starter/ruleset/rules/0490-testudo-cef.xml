<!--
  Product: Any product with CEF
  Send: syslog or a file in the Common Event Format
  Detects: failed and good logins, events of severity 7 and above, port scans
-->
<group name="cef,">
  <rule id="98910" level="0" noalert="1">
    <if_sid>98800</if_sid>
    <decoded_as>cef</decoded_as>
    <description>CEF: event.</description>
    <group>catch_all,</group>
  </rule>

  <rule id="98911" level="6">
    <if_sid>98910</if_sid>
    <field name="cef.severity">^7$|^8$|^High$</field>
    <description>$(cef.vendor) $(cef.product): $(cef.name)</description>
  </rule>

  <rule id="98912" level="10">
    <if_sid>98910</if_sid>
    <field name="cef.severity">^9$|^10$|^Very-High$</field>
    <description>$(cef.vendor) $(cef.product): $(cef.name)</description>
    <info>Means: A security product has reported an event with its highest severity.</info>
    <info>Check: Open the event in that product, and see which machine or user it concerns and whether it was blocked.</info>
    <info>Do: Follow that product's advice, and disconnect the machine if an attack on it has succeeded.</info>
  </rule>

  <!-- SonicOS gives the priority Alert to much ordinary traffic. Its own rules have taken the threats. -->
  <rule id="98261" level="4">
    <if_sid>98911, 98912</if_sid>
    <decoded_as>sonicwall</decoded_as>
    <field name="cef.severity" negate="yes">^10$</field>
    <description>SonicWall: $(cef.name)</description>
  </rule>

  <rule id="98913" level="5">
    <if_sid>98910, 98911</if_sid>
    <field name="cef.name" type="pcre2">(?i)log ?[io]n|authenticat</field>
    <status>fail</status>
    <description>$(cef.vendor) $(cef.product): failed login from $(srcip).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="98914" level="10" frequency="8" timeframe="120">
    <if_matched_sid>98913</if_matched_sid>
    <same_srcip />
    <description>$(cef.vendor) $(cef.product): many failed logins from $(srcip).</description>
    <info>Means: One address has failed to log in to the named product many times, as in password guessing.</info>
    <info>Check: Search the alerts of this address, at all levels, for a login that succeeded.</info>
    <info>Do: Change the password of any account that it got into, block the address, and require a second factor.</info>
    <mitre><id>T1110</id></mitre>
    <group>authentication_failures,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="98915" level="3">
    <if_sid>98910</if_sid>
    <field name="cef.name" type="pcre2">(?i)log ?[io]n|authenticat</field>
    <status>success</status>
    <description>$(cef.vendor) $(cef.product): login from $(srcip).</description>
    <group>authentication_success,pci_dss_10.2.5,nist_800_53_AU.2,hipaa_164.312.b,tsc_CC6.1,</group>
  </rule>

  <rule id="98916" level="2">
    <if_sid>98910</if_sid>
    <action type="osmatch">^deny|^denied|^drop|^block|^reject</action>
    <description>$(cef.vendor) $(cef.product): blocked a connection from $(srcip).</description>
    <group>firewall_drop,nist_800_53_SC.7,</group>
  </rule>

  <rule id="98917" level="10" frequency="18" timeframe="45" ignore="240">
    <if_matched_sid>98916</if_matched_sid>
    <same_srcip />
    <description>$(cef.vendor) $(cef.product): $(srcip) scans many ports or hosts.</description>
    <info>Means: The firewall has blocked many connections from one address, as when somebody searches for open ports.</info>
    <info>Check: See whether the address is inside your network; scans from the internet are common.</info>
    <info>Do: If it is inside and isn't your own scanner, find that machine and check it for malware or a wrong setting.</info>
    <mitre><id>T1595.001</id></mitre>
    <group>multiple_drops,distinct_targets,ignore_per_key,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="98295" level="0" accuracy="0" noalert="1">
    <if_sid>98910</if_sid>
    <action type="pcre2">(?i)^(?:allow|accept|permit|pass)</action>
    <description>CEF: allowed traffic.</description>
    <group>routine,</group>
  </rule>
</group>
