<!--
  Product: NetScaler ADC, Gateway
  Send: a syslog action with the level `INFORMATIONAL` and above
  Detects: failed and good logins of administrators and VPN clients, configuration changes, the web
    application firewall's findings, port scans
  Basis: the maker's document for logins and commands; memory for the rest
-->
<group name="citrix,netscaler,">
  <rule id="97845" level="0" noalert="1">
    <if_sid>98800</if_sid>
    <decoded_as>netscaler</decoded_as>
    <description>NetScaler: message.</description>
    <group>catch_all,</group>
  </rule>

  <rule id="97846" level="5">
    <if_sid>97845</if_sid>
    <id type="pcre2">^LOGIN_FAILED$</id>
    <description>NetScaler: failed login of $(dstuser) from $(srcip).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="97847" level="5">
    <if_sid>97845</if_sid>
    <field name="command" type="pcre2">^login </field>
    <status type="pcre2">^ERROR</status>
    <description>NetScaler: failed login of the administrator $(dstuser) from $(srcip).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="97848" level="3">
    <if_sid>97845</if_sid>
    <id type="pcre2">^LOGIN$</id>
    <description>NetScaler: $(dstuser) logged in from $(srcip).</description>
    <group>authentication_success,pci_dss_10.2.5,nist_800_53_AU.2,hipaa_164.312.b,tsc_CC6.1,</group>
  </rule>

  <rule id="97849" level="3">
    <if_sid>97845</if_sid>
    <field name="command" type="pcre2">^login </field>
    <status type="pcre2">^Success</status>
    <description>NetScaler: the administrator $(dstuser) logged in from $(srcip).</description>
    <group>authentication_success,pci_dss_10.2.5,nist_800_53_AU.2,hipaa_164.312.b,tsc_CC6.1,</group>
  </rule>

  <rule id="97850" level="4">
    <if_sid>97845</if_sid>
    <field name="command" type="pcre2">^(?:add|rm|set|unset|bind|unbind|enable|disable|rename|clear|import|update) </field>
    <status type="pcre2">^Success</status>
    <description>NetScaler: $(dstuser) ran $(command)</description>
    <group>config_changed,nist_800_53_CM.3,</group>
  </rule>

  <rule id="97851" level="6">
    <if_sid>97845</if_sid>
    <id type="pcre2">^APPFW_(?!POLICY_HIT|REST_|SESSION|RESTART|LEARN)</id>
    <description>NetScaler: the web application firewall reports $(id) from $(srcip).</description>
    <group>ids,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="97852" level="2">
    <if_sid>97845</if_sid>
    <id type="pcre2">^ACL</id>
    <action type="pcre2">^DENY</action>
    <description>NetScaler: blocked a connection from $(srcip).</description>
    <group>firewall_drop,nist_800_53_SC.7,</group>
  </rule>

  <rule id="97853" level="10" frequency="18" timeframe="45" ignore="240">
    <if_matched_sid>97852</if_matched_sid>
    <same_srcip />
    <description>NetScaler: $(srcip) scans many ports or hosts.</description>
    <info>Means: The firewall has blocked many connections from one address, as when somebody searches for open ports.</info>
    <info>Check: See whether the address is inside your network; scans from the internet are common.</info>
    <info>Do: If it is inside and isn't your own scanner, find that machine and check it for malware or a wrong setting.</info>
    <mitre><id>T1595.001</id></mitre>
    <group>multiple_drops,distinct_targets,ignore_per_key,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="97897" level="0" accuracy="0" noalert="1">
    <if_sid>97845</if_sid>
    <regex type="pcre2">^[^"]*? (?:CONN_\w+|\w+CONN_\w+|SSL_HANDSHAKE_SUCCESS|HTTPREQUEST|(?:TCP|UDP)\w*STAT|ICA\w+|LOGOUT|CMD_EXECUTED|ACL6?_PKT_LOG|(?:MONITOR|DEVICE)(?:UP|DOWN)|TRAP_SENT) \d+ (?:\d+ )?: </regex>
    <description>NetScaler: connection, command or state of a service.</description>
    <group>routine,</group>
  </rule>
</group>
