<!--
  Product: Palo Alto PAN-OS
  Send: the traffic, threat, system, configuration and GlobalProtect logs, in the default format,
    CEF or JSON
  Detects: failed and good logins, configuration changes, threats, port scans
-->
<group name="paloalto,">
  <rule id="64500" level="0" noalert="1">
    <if_sid>98800</if_sid>
    <decoded_as>paloalto</decoded_as>
    <description>Palo Alto: message.</description>
    <group>catch_all,</group>
  </rule>

  <rule id="64505" level="0" noalert="1">
    <if_sid>64500</if_sid>
    <field name="type">^TRAFFIC$</field>
    <description>Palo Alto: session.</description>
  </rule>

  <rule id="64508" level="2">
    <if_sid>64505</if_sid>
    <action type="osmatch">^deny|^drop|^reset</action>
    <description>Palo Alto: blocked a connection from $(srcip).</description>
    <group>firewall_drop,nist_800_53_SC.7,</group>
  </rule>

  <rule id="98870" level="10" frequency="18" timeframe="45" ignore="240">
    <if_matched_sid>64508</if_matched_sid>
    <same_srcip />
    <description>Palo Alto: $(srcip) scans many ports or hosts.</description>
    <info>Means: The firewall has blocked many connections from one address, as when somebody searches for open ports.</info>
    <info>Check: See whether the address is inside your network; scans from the internet are common.</info>
    <info>Do: If it is inside and isn't your own scanner, find that machine and check it for malware or a wrong setting.</info>
    <mitre><id>T1595.001</id></mitre>
    <group>multiple_drops,distinct_targets,ignore_per_key,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <!-- Visited URLs and files are threat logs too, of lower severity. -->
  <rule id="98871" level="6">
    <if_sid>64500</if_sid>
    <field name="type">^THREAT$</field>
    <field name="severity">^medium$|^high$|^critical$</field>
    <description>Palo Alto: threat $(signature) from $(srcip): $(action).</description>
    <group>ids,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="98872" level="10">
    <if_sid>98871</if_sid>
    <field name="severity">^high$|^critical$</field>
    <action type="osmatch">^alert$|^allow$</action>
    <description>Palo Alto: let the threat $(signature) from $(srcip) pass.</description>
    <info>Means: The firewall recognised an attack or another threat in the traffic, but its settings let it pass.</info>
    <info>Check: Look up the threat's name, and see whether the machine of yours in the log runs the affected software.</info>
    <info>Do: Update that machine and review its alerts, and set the firewall's profile to block such threats.</info>
    <group>attack,ids,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="98873" level="5">
    <if_sid>64500</if_sid>
    <field name="type">^SYSTEM$</field>
    <field name="event_id">^auth-fail$</field>
    <description>Palo Alto: failed login of $(dstuser) from $(srcip).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="98874" level="10" frequency="8" timeframe="120">
    <if_matched_sid>98873</if_matched_sid>
    <same_srcip />
    <description>Palo Alto: many failed logins from $(srcip).</description>
    <info>Means: One address has failed to log in to the Palo Alto firewall many times, as in password guessing.</info>
    <info>Check: Search the alerts of this address, at all levels, for a login that succeeded.</info>
    <info>Do: Change the password of any account that it got into, block the address, and require a second factor.</info>
    <mitre><id>T1110</id></mitre>
    <group>authentication_failures,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="98875" level="3">
    <if_sid>64500</if_sid>
    <field name="type">^SYSTEM$</field>
    <field name="event_id">^auth-success$</field>
    <field name="description">authenticated for user |' authenticated.</field>
    <description>Palo Alto: $(dstuser) logged in from $(srcip).</description>
    <group>authentication_success,pci_dss_10.2.5,nist_800_53_AU.2,hipaa_164.312.b,tsc_CC6.1,</group>
  </rule>

  <rule id="98876" level="5">
    <if_sid>64500</if_sid>
    <field name="type">^GLOBALPROTECT$</field>
    <field name="event_id">-auth$</field>
    <status>^failure$</status>
    <description>Palo Alto: failed VPN login of $(dstuser) from $(srcip).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="98877" level="10" frequency="8" timeframe="120">
    <if_matched_sid>98876</if_matched_sid>
    <same_srcip />
    <description>Palo Alto: many failed VPN logins from $(srcip).</description>
    <info>Means: One address has failed to log in to the VPN many times, as in password guessing.</info>
    <info>Check: Search the alerts of this address, at all levels, for a login that succeeded.</info>
    <info>Do: Change the password of any account that it got into, block the address, and require a second factor or a certificate for the VPN.</info>
    <mitre><id>T1110</id></mitre>
    <group>authentication_failures,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="98878" level="3">
    <if_sid>64500</if_sid>
    <field name="type">^GLOBALPROTECT$</field>
    <field name="event_id">^gateway-auth$|^gw-auth$|^portal-auth$</field>
    <status>^success$</status>
    <description>Palo Alto: VPN login of $(dstuser) from $(srcip).</description>
    <group>authentication_success,pci_dss_10.2.5,nist_800_53_AU.2,hipaa_164.312.b,tsc_CC6.1,</group>
  </rule>

  <rule id="98879" level="7">
    <if_sid>64500</if_sid>
    <field name="type">^CONFIG$</field>
    <description>Palo Alto: $(srcuser) changed the configuration: $(action) $(configuration_path)</description>
    <group>config_changed,nist_800_53_CM.3,</group>
  </rule>

  <rule id="98880" level="9">
    <if_sid>64500</if_sid>
    <field name="type">^SYSTEM$</field>
    <field name="severity">^critical$</field>
    <description>Palo Alto: $(description)</description>
    <group>system_error,</group>
  </rule>

  <!-- If 98874 has counted the other line of the same attempts, these two rules prevent a second alert.
       Only a level above 10 can count an alert of level 10. -->
  <rule id="97675" level="11" frequency="2" timeframe="120" noalert="1">
    <if_sid>98877</if_sid>
    <if_matched_sid>98874</if_matched_sid>
    <same_srcip />
    <description>Palo Alto: an attack that has been reported.</description>
  </rule>

  <rule id="97670" level="5">
    <if_sid>97675</if_sid>
    <description>Palo Alto: another failed login from $(srcip), whose attack has been reported.</description>
    <mitre><id>T1110</id></mitre>
    <group>authentication_failures,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <!-- GlobalProtect before PAN-OS 9.1, and the authentication log. -->
  <rule id="97671" level="5">
    <if_sid>64500</if_sid>
    <field name="event_id" type="pcre2">(?i)^(?:globalprotect\w+-auth-fail|Authentication Fail)</field>
    <description>Palo Alto: failed login at a portal or gateway from $(srcip).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="97672" level="3">
    <if_sid>64500</if_sid>
    <field name="event_id" type="pcre2">(?i)^(?:globalprotect\w+-auth-succ|Authentication Success)</field>
    <description>Palo Alto: login at a portal or gateway from $(srcip).</description>
    <group>authentication_success,pci_dss_10.2.5,nist_800_53_AU.2,hipaa_164.312.b,tsc_CC6.1,</group>
  </rule>

  <rule id="97673" level="2">
    <if_sid>64500</if_sid>
    <field name="description" type="pcre2">^(?:User [^\s']+ logged in via |Accepted \S+ for )</field>
    <description>Palo Alto: the administrator $(dstuser) opened a session from $(srcip).</description>
    <group>authentication_success,pci_dss_10.2.5,nist_800_53_AU.2,hipaa_164.312.b,tsc_CC6.1,</group>
  </rule>

  <!-- The line is an echo only if 98873 has just reported the attempt. -->
  <rule id="97676" level="5" frequency="2" timeframe="10">
    <if_sid>98876, 97671</if_sid>
    <if_matched_sid>98873</if_matched_sid>
    <same_srcip />
    <description>Palo Alto: second line about a failed login from $(srcip).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,authentication_echo,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <!-- The same log has the attempt as auth-fail. -->
  <rule id="97677" level="5">
    <if_sid>64500</if_sid>
    <field name="description" type="pcre2">^Failed (?:password|keyboard\S+) for </field>
    <description>Palo Alto: failed SSH login of $(dstuser) from $(srcip).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,authentication_echo,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="98287" level="0" accuracy="0" noalert="1">
    <if_sid>64500</if_sid>
    <field name="type">^THREAT$|^DECRYPTION$|^USERID$|^HIPMATCH$|^HIP-MATCH$|^IPTAG$</field>
    <description>PAN-OS: inspected traffic, or a mapping of a user or host.</description>
    <group>routine,</group>
  </rule>

  <rule id="98288" level="0" accuracy="0" noalert="1">
    <if_sid>64500</if_sid>
    <field name="event_id" type="pcre2">^(?:gateway-(?:getconfig|hip-\w+|register|connected|logout|prelogin|setup-\w+|config-release|tunnel-latency)|portal-(?:prelogin|getconfig)|lease-(?:start|end)|ike(?:v2)?-nego-[\w-]+-(?:start|succ)|ipsec-key-\w+|link-change|url-\w+-(?:success|version))$</field>
    <description>PAN-OS: step of a tunnel, or a lease.</description>
    <group>routine,</group>
  </rule>
</group>
