<!--
  Product: pfSense, OPNsense
  Send: syslog, BSD or RFC 5424: the firewall, authentication (OPNsense: audit), system and portal
    logs
  Detects: failed and good logins, configuration changes, port scans
-->
<group name="pfsense,">
  <rule id="87700" level="0" noalert="1">
    <if_sid>98800</if_sid>
    <decoded_as>pf</decoded_as>
    <description>pfSense: packet.</description>
  </rule>

  <rule id="87701" level="2">
    <if_sid>87700</if_sid>
    <action>block</action>
    <description>pfSense: blocked a connection from $(srcip).</description>
    <group>firewall_block,firewall_drop,nist_800_53_SC.7,</group>
  </rule>

  <rule id="87702" level="10" frequency="18" timeframe="45" ignore="240">
    <if_matched_sid>87701</if_matched_sid>
    <same_srcip />
    <description>pfSense: $(srcip) scans many ports or hosts.</description>
    <info>Means: The firewall has blocked many connections from one address, as when somebody searches for open ports.</info>
    <info>Check: See whether the address is inside your network; scans from the internet are common.</info>
    <info>Do: If it is inside and isn't your own scanner, find that machine and check it for malware or a wrong setting.</info>
    <mitre><id>T1595.001</id></mitre>
    <group>multiple_blocks,multiple_drops,distinct_targets,ignore_per_key,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="98830" level="0" noalert="1">
    <if_sid>98800</if_sid>
    <decoded_as>pfsense-gui</decoded_as>
    <description>pfSense: message of the web interface.</description>
  </rule>

  <rule id="98831" level="5">
    <if_sid>98830</if_sid>
    <action>authentication error</action>
    <description>pfSense: failed login of $(dstuser) from $(srcip).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="98832" level="10" frequency="8" timeframe="120">
    <if_matched_sid>98831</if_matched_sid>
    <same_srcip />
    <description>pfSense: many failed logins from $(srcip).</description>
    <info>Means: One address has failed to log in to the pfSense firewall many times, as in password guessing.</info>
    <info>Check: Search the alerts of this address, at all levels, for a login that succeeded.</info>
    <info>Do: Change the password of any account that it got into, block the address, and allow logins to the device only from your own network.</info>
    <mitre><id>T1110</id></mitre>
    <group>authentication_failures,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="98833" level="3">
    <if_sid>98830</if_sid>
    <action type="osmatch">^Successful </action>
    <description>pfSense: $(dstuser) logged in from $(srcip).</description>
    <group>authentication_success,pci_dss_10.2.5,nist_800_53_AU.2,hipaa_164.312.b,tsc_CC6.1,</group>
  </rule>

  <!-- Changes that the system makes by itself have no user and address. -->
  <rule id="98834" level="7">
    <if_sid>98830</if_sid>
    <field name="change">\.</field>
    <description>pfSense: $(srcuser) changed the configuration: $(change)</description>
    <group>config_changed,nist_800_53_CM.3,</group>
  </rule>

  <rule id="97610" level="5">
    <if_sid>98830</if_sid>
    <action>could not authenticate</action>
    <description>OPNsense: rejected the password of $(dstuser).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,authentication_echo,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="97611" level="5">
    <if_sid>98830</if_sid>
    <action>FAILURE</action>
    <description>pfSense: failed login of $(dstuser) from $(srcip) at the captive portal.</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="97612" level="2">
    <if_sid>98830</if_sid>
    <action type="pcre2">^(?:ACCEPT|LOGIN)$</action>
    <description>pfSense: $(dstuser) logged in from $(srcip) at the captive portal.</description>
    <group>authentication_success,pci_dss_10.2.5,nist_800_53_AU.2,hipaa_164.312.b,tsc_CC6.1,</group>
  </rule>

  <rule id="97613" level="2">
    <if_sid>98830</if_sid>
    <action>authenticated successfully</action>
    <description>OPNsense: accepted the password of $(dstuser).</description>
    <group>authentication_success,pci_dss_10.2.5,nist_800_53_AU.2,hipaa_164.312.b,tsc_CC6.1,</group>
  </rule>
</group>
