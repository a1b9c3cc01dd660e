<!--
  Product: Juniper Junos OS, SRX
  Send: syslog, plain or structured, with `any notice` and `interactive-commands info`. With
    `authorization info`, a wrong SSH password counts twice
  Detects: failed and good logins by SSH, Telnet, J-Web, VPN and 802.1X, locked accounts, commits,
    threats, malware, port scans
  Basis: the maker's document for sessions and Telnet; memory for the rest
-->
<group name="juniper,junos,">
  <!-- A structured message may begin with "Login failed", as rule 2501 expects. -->
  <rule id="97800" level="0" noalert="1">
    <if_sid>98800, 2501</if_sid>
    <decoded_as>junos</decoded_as>
    <description>Junos: message.</description>
    <group>catch_all,</group>
  </rule>

  <rule id="97801" level="5">
    <if_sid>97800</if_sid>
    <id type="pcre2">^(?:(?:SSHD_)?LOGIN_FAILED|(?:WEB|JADE|FWAUTH|DYNAMIC_VPN|REMOTE_ACCESS_VPN)_\w*AUTH_FAIL\w*|DOT1XD_USR_ACCESS_DENIED)$</id>
    <description>Junos: failed login of $(dstuser) from $(srcip).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="97802" level="3">
    <if_sid>97800</if_sid>
    <id type="pcre2">^(?:UI_LOGIN_EVENT|LOGIN_INFORMATION|(?:WEB|JADE|FWAUTH|DYNAMIC_VPN|REMOTE_ACCESS_VPN)_\w*AUTH_(?:SUCCESS|ACCEPTED|OK)\w*|DOT1XD_USR_AUTHENTICATED)$</id>
    <description>Junos: $(dstuser) logged in from $(srcip).</description>
    <group>authentication_success,pci_dss_10.2.5,nist_800_53_AU.2,hipaa_164.312.b,tsc_CC6.1,</group>
  </rule>

  <rule id="97803" level="5">
    <if_sid>97800</if_sid>
    <id type="pcre2">LOGIN_(?:FAILED_LIMIT|ATTEMPTS_THRESHOLD)$</id>
    <description>Junos: too many wrong passwords for $(dstuser) in one connection.</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,authentication_echo,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="97804" level="6">
    <if_sid>97800</if_sid>
    <id type="pcre2">^LIBJNX_LOGIN_ACCOUNT_LOCKED$</id>
    <description>Junos: the account $(dstuser) is locked.</description>
    <mitre><id>T1110</id></mitre>
    <group>account_locked,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="97805" level="4">
    <if_sid>97800</if_sid>
    <id type="pcre2">^UI_COMMIT$</id>
    <description>Junos: $(dstuser) committed the configuration.</description>
    <group>config_changed,nist_800_53_CM.3,</group>
  </rule>

  <rule id="97806" level="6">
    <if_sid>97800</if_sid>
    <id type="pcre2">^(?:RT_SCREEN_|IDP_ATTACK_|IDP_APPDDOS_APP_ATTACK|SECINTEL_ACTION|AAMW_HOST_INFECTED)</id>
    <description>Junos: threat from $(srcip): $(threat)</description>
    <group>ids,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="97807" level="8">
    <if_sid>97800</if_sid>
    <id type="pcre2">^(?:AV_VIRUS_DETECTED|AAMW_MALWARE_EVENT)</id>
    <description>Junos: found the malware $(threat).</description>
    <group>virus,nist_800_53_SI.3,</group>
  </rule>

  <rule id="97808" level="2">
    <if_sid>97800</if_sid>
    <id type="pcre2">^(?:RT_FLOW_SESSION_DENY|PFE_FW_SYSLOG_)</id>
    <action type="pcre2">^(?:DENY|D|R)$</action>
    <description>Junos: blocked a connection from $(srcip).</description>
    <group>firewall_drop,nist_800_53_SC.7,</group>
  </rule>

  <rule id="97809" level="10" frequency="18" timeframe="45" ignore="240">
    <if_matched_sid>97808</if_matched_sid>
    <same_srcip />
    <description>Junos: $(srcip) scans many ports or hosts.</description>
    <info>Means: The firewall has blocked many connections from one address, as when somebody searches for open ports.</info>
    <info>Check: See whether the address is inside your network; scans from the internet are common.</info>
    <info>Do: If it is inside and isn't your own scanner, find that machine and check it for malware or a wrong setting.</info>
    <mitre><id>T1595.001</id></mitre>
    <group>multiple_drops,distinct_targets,ignore_per_key,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="97891" level="0" accuracy="0" noalert="1">
    <if_sid>97800</if_sid>
    <id type="pcre2">^(?:RT_FLOW_SESSION_C|APPTRACK_|WEBFILTER_URL_|PFE_FW_SYSLOG_|UI_(?:LOGOUT|AUTH_EVENT|COMMIT_|CFG_AUDIT|CMDLINE|DBASE_LOG|JUNOSCRIPT_CMD|NETCONF_CMD))</id>
    <description>Junos: allowed traffic or a command.</description>
    <group>routine,</group>
  </rule>

  <rule id="97892" level="0" accuracy="0" noalert="1">
    <if_sid>98800</if_sid>
    <regex type="pcre2">^(?:[\w.:+/\[\]-]+ +){0,10}(?:%[A-Z]+-\d-)?(?:SNMP_TRAP_LINK_|UI_CHILD_|RPD_OSPF_NBR|RPD_BGP_NEIGHBOR_|RPD_ISIS_ADJ|RPD_LDP_|BFDD_TRAP_</regex>
    <regex type="pcre2">|LLDP_NEIGHBOR_|LACPD_TIMEOUT|CHASSISD_|KMD_VPN_|KMD_PM_SA_)\w*: </regex>
    <description>Junos: change of a link, a route or the chassis.</description>
    <group>routine,</group>
  </rule>
</group>
