<!--
  Product: FortiGate
  Send: syslog in the format `default`, `csv`, `rfc5424` or `cef`; log denied traffic
  Detects: failed and good logins of administrators, users and VPN clients, configuration changes,
    attacks, malware, port scans
-->
<group name="fortigate,">
  <rule id="81602" level="0" noalert="1">
    <if_sid>98800</if_sid>
    <decoded_as>fortigate-firewall-v5</decoded_as>
    <description>FortiGate: message with the device's name.</description>
  </rule>

  <rule id="81641" level="0" noalert="1">
    <if_sid>98800</if_sid>
    <decoded_as>fortigate-firewall-v6</decoded_as>
    <description>FortiGate: message without the device's name.</description>
  </rule>

  <rule id="81603" level="0" noalert="1">
    <if_sid>81602, 81641</if_sid>
    <description>FortiGate: message.</description>
    <group>catch_all,</group>
  </rule>

  <rule id="81606" level="5">
    <if_sid>81603</if_sid>
    <action>login</action>
    <status>^failed$</status>
    <description>FortiGate: failed login of $(dstuser) from $(srcip).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="81607" level="10" frequency="8" timeframe="120">
    <if_matched_sid>81606</if_matched_sid>
    <same_srcip />
    <description>FortiGate: many failed logins from $(srcip).</description>
    <info>Means: One address has failed to log in to the FortiGate firewall many times, as in password guessing.</info>
    <info>Check: Search the alerts of this address, at all levels, for a login that succeeded.</info>
    <info>Do: Change the password of any account that it got into, block the address, and allow logins to the device only from your own network.</info>
    <mitre><id>T1110</id></mitre>
    <group>authentication_failures,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="81626" level="3">
    <if_sid>81603</if_sid>
    <action>login</action>
    <status>^success$</status>
    <description>FortiGate: $(dstuser) logged in from $(srcip).</description>
    <group>authentication_success,pci_dss_10.2.5,nist_800_53_AU.2,hipaa_164.312.b,tsc_CC6.1,</group>
  </rule>

  <rule id="81614" level="5">
    <if_sid>81603</if_sid>
    <action>ssl-login-fail</action>
    <description>FortiGate: failed VPN login of $(dstuser) from $(srcip).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="81615" level="10" frequency="8" timeframe="120">
    <if_matched_sid>81614</if_matched_sid>
    <same_srcip />
    <description>FortiGate: many failed VPN logins from $(srcip).</description>
    <info>Means: One address has failed to log in to the VPN many times, as in password guessing.</info>
    <info>Check: Search the alerts of this address, at all levels, for a login that succeeded.</info>
    <info>Do: Change the password of any account that it got into, block the address, and require a second factor or a certificate for the VPN.</info>
    <mitre><id>T1110</id></mitre>
    <group>authentication_failures,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <!-- Tunnels between sites have no user. -->
  <rule id="81622" level="3">
    <if_sid>81603</if_sid>
    <action>tunnel-up</action>
    <regex type="pcre2">tunneltype="?ssl|(?:xauth|eap)user="(?!N/A)</regex>
    <description>FortiGate: VPN login from $(srcip).</description>
    <group>authentication_success,pci_dss_10.2.5,nist_800_53_AU.2,hipaa_164.312.b,tsc_CC6.1,</group>
  </rule>

  <rule id="81612" level="7">
    <if_sid>81603</if_sid>
    <field name="cfgpath">\.</field>
    <description>FortiGate: $(dstuser) changed the configuration: $(msg)</description>
    <group>config_changed,nist_800_53_CM.3,</group>
  </rule>

  <rule id="81628" level="10">
    <if_sid>81603</if_sid>
    <field name="subtype">^ips$|^anomaly$</field>
    <action>detected</action>
    <field name="severity">^medium$|^high$|^critical$</field>
    <description>FortiGate: let the attack $(attack) from $(srcip) pass.</description>
    <info>Means: The firewall recognised an attack or another threat in the traffic, but its settings let it pass.</info>
    <info>Check: Look up the threat's name, and see whether the machine of yours in the log runs the affected software.</info>
    <info>Do: Update that machine and review its alerts, and set the firewall's profile to block such threats.</info>
    <group>attack,ids,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="81629" level="6">
    <if_sid>81603</if_sid>
    <field name="subtype">^ips$|^anomaly$</field>
    <action type="osmatch">^drop|^reset|^clear_session|^block</action>
    <description>FortiGate: stopped the attack $(attack) from $(srcip).</description>
    <group>attack,ids,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="81638" level="8">
    <if_sid>81603</if_sid>
    <field name="subtype">^virus$</field>
    <field name="virus">\.</field>
    <description>FortiGate: found the malware $(virus).</description>
    <group>virus,nist_800_53_SI.3,</group>
  </rule>

  <rule id="98850" level="2">
    <if_sid>81603</if_sid>
    <field name="type">^traffic$</field>
    <action>deny</action>
    <description>FortiGate: blocked a connection from $(srcip).</description>
    <group>firewall_drop,nist_800_53_SC.7,</group>
  </rule>

  <rule id="98851" level="10" frequency="18" timeframe="45" ignore="240">
    <if_matched_sid>98850</if_matched_sid>
    <same_srcip />
    <description>FortiGate: $(srcip) scans many ports or hosts.</description>
    <info>Means: The firewall has blocked many connections from one address, as when somebody searches for open ports.</info>
    <info>Check: See whether the address is inside your network; scans from the internet are common.</info>
    <info>Do: If it is inside and isn't your own scanner, find that machine and check it for malware or a wrong setting.</info>
    <mitre><id>T1595.001</id></mitre>
    <group>multiple_drops,distinct_targets,ignore_per_key,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="97630" level="5">
    <if_sid>81603</if_sid>
    <action type="pcre2">^(?:authentication|NTLM-auth)$</action>
    <status>^fail</status>
    <description>FortiGate: failed login of the user $(dstuser) from $(srcip).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="97631" level="2">
    <if_sid>81603</if_sid>
    <action type="pcre2">^(?:authentication|NTLM-auth|auth-logon)$</action>
    <status>^success$|^logon$</status>
    <description>FortiGate: the user $(dstuser) logged in from $(srcip).</description>
    <group>authentication_success,pci_dss_10.2.5,nist_800_53_AU.2,hipaa_164.312.b,tsc_CC6.1,</group>
  </rule>

  <rule id="97632" level="5">
    <if_sid>81603</if_sid>
    <field name="result" type="pcre2">^(?:XAUTH|EAP) authentication failed</field>
    <description>FortiGate: failed IPsec login from $(srcip).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="98284" level="0" accuracy="0" noalert="1">
    <if_sid>81603</if_sid>
    <field name="type">^traffic$|^utm$</field>
    <description>FortiGate: allowed or inspected traffic.</description>
    <group>routine,</group>
  </rule>

  <rule id="98285" level="0" accuracy="0" noalert="1">
    <if_sid>81603</if_sid>
    <action type="pcre2">^(?:perf-stats|tunnel-(?:stats|up|down)|ssl-new-con|install_sa|delete_(?:phase1|ipsec)_sa|phase2-(?:up|down)|(?:auth-)?logout|FSSO-log(?:on|off))$</action>
    <description>FortiGate: statistics, a tunnel or a logout.</description>
    <group>routine,</group>
  </rule>
</group>
