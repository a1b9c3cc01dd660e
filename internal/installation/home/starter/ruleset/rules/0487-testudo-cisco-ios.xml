<!--
  Product: Cisco IOS, IOS XE, NX-OS
  Send: syslog with `logging trap informational`, `login on-failure log` and `login on-success log`
  Detects: failed and good logins, locked accounts, configuration changes, threats, port scans
-->
<group name="cisco,cisco-ios,">
  <rule id="97650" level="0" noalert="1">
    <if_sid>98800</if_sid>
    <decoded_as>cisco-ios</decoded_as>
    <description>Cisco IOS: message.</description>
    <group>catch_all,</group>
  </rule>

  <rule id="97651" level="5">
    <if_sid>97650</if_sid>
    <id>-LOGIN_FAILED$|-PRIV_AUTH_FAIL$|^DMI-5-AUTHENTICATION_FAILED$</id>
    <description>Cisco IOS: failed login of $(dstuser) from $(srcip).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="97652" level="3">
    <if_sid>97650</if_sid>
    <id>-LOGIN_SUCCESS$|-LOGIN_PASSED$|-AUTH_PASSED$|-PRIV_AUTH_PASS$</id>
    <description>Cisco IOS: $(dstuser) logged in from $(srcip).</description>
    <group>authentication_success,pci_dss_10.2.5,nist_800_53_AU.2,hipaa_164.312.b,tsc_CC6.1,</group>
  </rule>

  <rule id="97653" level="5">
    <if_sid>97650</if_sid>
    <id>-SYSTEM_MSG$</id>
    <field name="message" type="pcre2">^pam_aaa: ?Authentication failed</field>
    <description>Cisco NX-OS: failed login of $(dstuser) from $(srcip).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="97654" level="5">
    <if_sid>97650</if_sid>
    <id>_USERAUTH$|-SYSTEM_MSG$</id>
    <field name="message" type="pcre2">^(?:User '.* Failed *$|error: PAM: Authentication failure |Failed (?:password|keyboard))</field>
    <description>Cisco: failed SSH login of $(dstuser) from $(srcip).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="97655" level="3">
    <if_sid>97650</if_sid>
    <id>_USERAUTH$|-SYSTEM_MSG$</id>
    <field name="message" type="pcre2">^(?:User '.* Succeeded *$|pam_aaa: ?Authentication success|Accepted )</field>
    <description>Cisco: authenticated $(dstuser) from $(srcip).</description>
    <group>authentication_success,pci_dss_10.2.5,nist_800_53_AU.2,hipaa_164.312.b,tsc_CC6.1,</group>
  </rule>

  <rule id="97656" level="6">
    <if_sid>97650</if_sid>
    <id>-QUIET_MODE_ON$|-USER_LOCKED$</id>
    <description>Cisco IOS: blocks logins after too many failures.</description>
    <mitre><id>T1110</id></mitre>
    <group>account_locked,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <!-- CONFIG_I appears whenever somebody leaves the configuration mode, also without a change. -->
  <rule id="97657" level="4">
    <if_sid>97650</if_sid>
    <id>CONFIG_I$|-CFGLOG_LOGGEDCMD$</id>
    <description>Cisco IOS: $(message)</description>
    <group>config_changed,nist_800_53_CM.3,</group>
  </rule>

  <rule id="97658" level="2">
    <if_sid>97650</if_sid>
    <action>denied</action>
    <description>Cisco IOS: blocked a connection from $(srcip).</description>
    <group>firewall_drop,nist_800_53_SC.7,</group>
  </rule>

  <rule id="97659" level="10" frequency="18" timeframe="45" ignore="240">
    <if_matched_sid>97658</if_matched_sid>
    <same_srcip />
    <description>Cisco IOS: $(srcip) scans many ports or hosts.</description>
    <info>Means: The firewall has blocked many connections from one address, as when somebody searches for open ports.</info>
    <info>Check: See whether the address is inside your network; scans from the internet are common.</info>
    <info>Do: If it is inside and isn't your own scanner, find that machine and check it for malware or a wrong setting.</info>
    <mitre><id>T1595.001</id></mitre>
    <group>multiple_drops,distinct_targets,ignore_per_key,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="97660" level="6">
    <if_sid>97650</if_sid>
    <id>^IPS-4-SIGNATURE$</id>
    <description>Cisco IOS: threat from $(srcip): $(message)</description>
    <group>ids,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="98292" level="0" accuracy="0" noalert="1">
    <if_sid>97650</if_sid>
    <id type="pcre2">^(?:LINK|LINEPROTO|ETHPORT|ETH_PORT_CHANNEL|EC|ILPOWER|SPANTREE|STP|CDP|SW_MATM|OSPF|OSPFv3|DUAL|BGP|HSRP|VRRP|TRACK|BFDFSM)-\d-</id>
    <id type="pcre2">|ACCESSLOG|^SYS-\d-(?:LOGOUT|TTY_EXPIRE_TIMER|CLOCKUPDATE|LOGGINGHOST_STARTSTOP)$|^SSH-5-SSH2_CLOSE$|^FW-6-SESS_AUDIT|^CRYPTO-5-\w*SESSION_STATUS$</id>
    <description>Cisco IOS: change of a link or a route, or allowed traffic.</description>
    <group>routine,</group>
  </rule>
</group>
