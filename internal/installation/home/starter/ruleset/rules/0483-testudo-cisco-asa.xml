<!--
  Product: Cisco ASA, Threat Defense
  Send: syslog with `logging trap informational`
  Detects: failed and good logins of administrators and VPN clients, locked accounts, configuration
    changes, threats, port scans
-->
<!--
  Cisco ASA and Firepower Threat Defense. The id is SEVERITY-NUMBER, and a device can
  be told to change the severity.
-->
<group name="cisco,cisco-asa,">
  <rule id="64000" level="0" noalert="1">
    <if_sid>98800</if_sid>
    <decoded_as>cisco-asa</decoded_as>
    <description>ASA: message.</description>
  </rule>

  <rule id="64001" level="0" noalert="1">
    <if_sid>64000</if_sid>
    <id>^1-</id>
    <description>ASA: message of severity 1.</description>
  </rule>

  <rule id="64002" level="0" noalert="1">
    <if_sid>64000</if_sid>
    <id>^2-</id>
    <description>ASA: message of severity 2.</description>
  </rule>

  <rule id="64003" level="0" noalert="1">
    <if_sid>64000</if_sid>
    <id>^3-</id>
    <description>ASA: message of severity 3.</description>
  </rule>

  <rule id="64004" level="0" noalert="1">
    <if_sid>64000</if_sid>
    <id>^4-</id>
    <description>ASA: message of severity 4.</description>
  </rule>

  <rule id="64005" level="0" noalert="1">
    <if_sid>64000</if_sid>
    <id>^5-|^6-</id>
    <description>ASA: message of severity 5 or 6.</description>
  </rule>

  <rule id="64006" level="0" noalert="1">
    <if_sid>64000</if_sid>
    <id>^7-</id>
    <description>ASA: message of severity 7.</description>
  </rule>

  <rule id="64007" level="5">
    <if_sid>64000</if_sid>
    <id>-605004$|-716039$</id>
    <description>ASA: failed login of $(dstuser) from $(srcip).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="98860" level="10" frequency="8" timeframe="120">
    <if_matched_sid>64007</if_matched_sid>
    <same_srcip />
    <description>ASA: many failed logins from $(srcip).</description>
    <info>Means: One address has failed to log in to the Cisco ASA many times, as in password guessing.</info>
    <info>Check: Search the alerts of this address, at all levels, for a login that succeeded.</info>
    <info>Do: Change the password of any account that it got into, block the address, and require a second factor.</info>
    <mitre><id>T1110</id></mitre>
    <group>authentication_failures,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="64009" level="3">
    <if_sid>64000</if_sid>
    <id>-605005$</id>
    <description>ASA: $(dstuser) logged in from $(srcip).</description>
    <group>authentication_success,pci_dss_10.2.5,nist_800_53_AU.2,hipaa_164.312.b,tsc_CC6.1,</group>
  </rule>

  <rule id="64018" level="5">
    <if_sid>64000</if_sid>
    <id>-113005$|-113015$|-113016$|-113017$</id>
    <description>ASA: rejected the password of $(dstuser) from $(srcip).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="64033" level="10" frequency="8" timeframe="120">
    <if_matched_sid>64018</if_matched_sid>
    <same_srcip />
    <description>ASA: rejected many passwords from $(srcip).</description>
    <info>Means: The Cisco ASA has rejected many passwords from one address, for its VPN or its administration.</info>
    <info>Check: Search the alerts of this address, at all levels, for a login that succeeded.</info>
    <info>Do: Change the password of any account that it got into, block the address, and require a second factor.</info>
    <mitre><id>T1110</id></mitre>
    <group>authentication_failures,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="98861" level="3">
    <if_sid>64000</if_sid>
    <id>-113039$|-716001$</id>
    <description>ASA: VPN login of $(dstuser) from $(srcip).</description>
    <group>authentication_success,pci_dss_10.2.5,nist_800_53_AU.2,hipaa_164.312.b,tsc_CC6.1,</group>
  </rule>

  <rule id="64025" level="3">
    <if_sid>64000</if_sid>
    <id>-111008$</id>
    <description>ASA: $(srcuser) ran: $(command)</description>
  </rule>

  <rule id="64024" level="7">
    <if_sid>64000</if_sid>
    <id>-111004$|-111005$</id>
    <description>ASA: the configuration was changed or saved.</description>
    <group>config_changed,nist_800_53_CM.3,</group>
  </rule>

  <rule id="64023" level="9">
    <if_sid>64000</if_sid>
    <id>-111003$</id>
    <description>ASA: the configuration was erased.</description>
    <group>config_changed,nist_800_53_CM.3,</group>
  </rule>

  <rule id="64027" level="8">
    <if_sid>64000</if_sid>
    <id>-502101$|-502102$</id>
    <description>ASA: the user $(dstuser) was added or deleted.</description>
    <group>account_changed,config_changed,nist_800_53_CM.3,</group>
  </rule>

  <!-- The built-in signatures also report ordinary pings. -->
  <rule id="98862" level="6">
    <if_sid>64000</if_sid>
    <id type="pcre2">-(?:4000\d\d|43000[15])$</id>
    <field name="signature" type="pcre2">^(?!ICMP (?:echo|unreachable|time exceeded))</field>
    <description>ASA: threat $(signature) from $(srcip).</description>
    <group>ids,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <!-- 106015 is a late packet of a closed connection, and 106101 is no packet. -->
  <rule id="98863" level="2">
    <if_sid>64000</if_sid>
    <action type="osmatch">^deny|^denied|^discarded|^block</action>
    <id negate="yes">-106015$|-106101$</id>
    <description>ASA: blocked a connection from $(srcip).</description>
    <group>firewall_drop,nist_800_53_SC.7,</group>
  </rule>

  <rule id="98864" level="10" frequency="18" timeframe="45" ignore="240">
    <if_matched_sid>98863</if_matched_sid>
    <same_srcip />
    <description>ASA: $(srcip) scans many ports or hosts.</description>
    <info>Means: The firewall has blocked many connections from one address, as when somebody searches for open ports.</info>
    <info>Check: See whether the address is inside your network; scans from the internet are common.</info>
    <info>Do: If it is inside and isn't your own scanner, find that machine and check it for malware or a wrong setting.</info>
    <mitre><id>T1595.001</id></mitre>
    <group>multiple_drops,distinct_targets,ignore_per_key,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <!-- If 64033 has counted the other line of the same attempts, these two rules prevent a second alert.
       Only a level above 10 can count an alert of level 10. -->
  <rule id="97645" level="11" frequency="2" timeframe="120" noalert="1">
    <if_sid>98860</if_sid>
    <if_matched_sid>64033</if_matched_sid>
    <same_srcip />
    <description>ASA: an attack that has been reported.</description>
  </rule>

  <rule id="97640" level="5">
    <if_sid>97645</if_sid>
    <description>ASA: another failed login from $(srcip), whose attack has been reported.</description>
    <mitre><id>T1110</id></mitre>
    <group>authentication_failures,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="97641" level="5">
    <if_sid>64000</if_sid>
    <id>-109006$|-109033$|-109034$|-713167$|-751011$</id>
    <description>ASA: the authentication of $(dstuser) failed.</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="97642" level="5">
    <if_sid>64000</if_sid>
    <id>-308001$|-307003$|-315003$</id>
    <description>ASA: wrong passwords for the command line.</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="97643" level="2">
    <if_sid>64000</if_sid>
    <id>-611101$|-109005$|-713052$|-716038$</id>
    <description>ASA: authenticated $(dstuser).</description>
    <group>authentication_success,pci_dss_10.2.5,nist_800_53_AU.2,hipaa_164.312.b,tsc_CC6.1,</group>
  </rule>

  <rule id="97644" level="6">
    <if_sid>64000</if_sid>
    <id>-113006$</id>
    <description>ASA: locked the account $(dstuser) after failed logins.</description>
    <mitre><id>T1110</id></mitre>
    <group>account_locked,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <!-- The line is an echo only if 64018 has just reported the attempt. -->
  <rule id="97646" level="5" frequency="2" timeframe="10">
    <if_sid>64007, 97641</if_sid>
    <if_matched_sid>64018</if_matched_sid>
    <same_srcip />
    <description>ASA: second line about a failed login from $(srcip).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,authentication_echo,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <!-- This message comes between a rejected password and a denied login. -->
  <rule id="97647" level="5">
    <if_sid>64000</if_sid>
    <id>-611102$</id>
    <description>ASA: the authentication of the administrator $(dstuser) failed.</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,authentication_echo,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="98286" level="0" accuracy="0" noalert="1">
    <if_sid>64000</if_sid>
    <id type="pcre2">-(?:302\d{3}|305009|30501[0-2]|304001|60900[12]|60230[34]|106015|106100|110002|710005|72500[1237]|7370\d\d|111009|113019|43000[23])$</id>
    <description>Cisco ASA: connection, translation or tunnel.</description>
    <group>routine,</group>
  </rule>
</group>
