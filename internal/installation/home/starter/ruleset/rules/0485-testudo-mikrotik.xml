<!--
  Product: MikroTik RouterOS
  Send: the topics `info` and `error`, in the format `default`, `syslog` or `cef`; give blocking
    rules a `log-prefix` with `drop`
  Detects: failed and good logins, configuration changes, port scans
-->
<group name="mikrotik,">
  <rule id="98890" level="0" noalert="1">
    <if_sid>98800</if_sid>
    <decoded_as>mikrotik</decoded_as>
    <description>MikroTik: message.</description>
    <group>catch_all,</group>
  </rule>

  <!-- Without topics, the message also matches 2501. -->
  <rule id="98891" level="5">
    <if_sid>98890, 2501</if_sid>
    <decoded_as>mikrotik</decoded_as>
    <action>login failure</action>
    <description>MikroTik: failed login of $(dstuser) from $(srcip).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="98892" level="10" frequency="8" timeframe="120">
    <if_matched_sid>98891</if_matched_sid>
    <same_srcip />
    <description>MikroTik: many failed logins from $(srcip).</description>
    <info>Means: One address has failed to log in to the MikroTik router many times, as in password guessing.</info>
    <info>Check: Search the alerts of this address, at all levels, for a login that succeeded.</info>
    <info>Do: Change the password of any account that it got into, block the address, and allow logins to the device only from your own network.</info>
    <mitre><id>T1110</id></mitre>
    <group>authentication_failures,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="98893" level="5">
    <if_sid>98890</if_sid>
    <action>authentication failed</action>
    <description>MikroTik: failed VPN login of $(dstuser) from $(srcip).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="98894" level="10" frequency="8" timeframe="120">
    <if_matched_sid>98893</if_matched_sid>
    <same_srcip />
    <description>MikroTik: many failed VPN logins from $(srcip).</description>
    <info>Means: One address has failed to log in to the VPN many times, as in password guessing.</info>
    <info>Check: Search the alerts of this address, at all levels, for a login that succeeded.</info>
    <info>Do: Change the password of any account that it got into, block the address, and require a second factor or a certificate for the VPN.</info>
    <mitre><id>T1110</id></mitre>
    <group>authentication_failures,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="98895" level="3">
    <if_sid>98890</if_sid>
    <action>logged in</action>
    <description>MikroTik: $(dstuser) logged in from $(srcip).</description>
    <group>authentication_success,pci_dss_10.2.5,nist_800_53_AU.2,hipaa_164.312.b,tsc_CC6.1,</group>
  </rule>

  <!-- Scripts change address lists and DNS entries all day. -->
  <rule id="98896" level="7">
    <if_sid>98890</if_sid>
    <field name="object">\.</field>
    <regex negate="yes" type="pcre2"> by (?:scheduler|script|netwatch|dhcp-)</regex>
    <description>MikroTik: $(object) $(action) by $(srcuser).</description>
    <group>config_changed,nist_800_53_CM.3,</group>
  </rule>

  <rule id="98897" level="2">
    <if_sid>98890</if_sid>
    <field name="chain">\.</field>
    <action type="osmatch">drop|block|reject|deny</action>
    <description>MikroTik: blocked a connection from $(srcip).</description>
    <group>firewall_drop,nist_800_53_SC.7,</group>
  </rule>

  <rule id="98898" level="10" frequency="18" timeframe="45" ignore="240">
    <if_matched_sid>98897</if_matched_sid>
    <same_srcip />
    <description>MikroTik: $(srcip) scans many ports or hosts.</description>
    <info>Means: The firewall has blocked many connections from one address, as when somebody searches for open ports.</info>
    <info>Check: See whether the address is inside your network; scans from the internet are common.</info>
    <info>Do: If it is inside and isn't your own scanner, find that machine and check it for malware or a wrong setting.</info>
    <mitre><id>T1595.001</id></mitre>
    <group>multiple_drops,distinct_targets,ignore_per_key,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="97680" level="5">
    <if_sid>98890</if_sid>
    <action>login failed</action>
    <match>: invalid username or password$|: invalid password$</match>
    <description>MikroTik: failed login of $(dstuser) from $(srcip) at the hotspot.</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="98289" level="0" accuracy="0" noalert="1">
    <if_sid>98890</if_sid>
    <field name="chain" type="pcre2">.</field>
    <description>MikroTik: logged packet.</description>
    <group>routine,</group>
  </rule>

  <rule id="98290" level="0" accuracy="0" noalert="1">
    <if_sid>98800</if_sid>
    <regex type="pcre2">assigned [\d.]+ (?:for|to|from) (?:[\dA-F]{2}:){5}|:[\dA-F]{2}@[\w.-]+(?:: | )(?:dis)?connected, | link up \(speed \d</regex>
    <description>MikroTik: lease, wireless client or link.</description>
    <group>routine,</group>
  </rule>
</group>
