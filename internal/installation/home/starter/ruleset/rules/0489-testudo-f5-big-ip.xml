<!--
  Product: F5 BIG-IP
  Send: remote logging of the audit and APM logs; ASM's and AFM's logs as key-value pairs (Splunk) or
    CEF. With the secure log too, a wrong password counts twice
  Detects: failed and good logins of administrators and at APM, configuration changes, web attacks,
    floods, port scans
  Basis: the maker's document for ASM's fields and old logins; memory for the rest
-->
<group name="f5,big-ip,">
  <rule id="97880" level="0" noalert="1">
    <if_sid>98800</if_sid>
    <decoded_as>f5-big-ip</decoded_as>
    <description>BIG-IP: message.</description>
    <group>catch_all,</group>
  </rule>

  <rule id="97881" level="5">
    <if_sid>97880</if_sid>
    <field name="message" type="pcre2">^(?:01070417:\d: |pam_audit: ).* failed to login after \d+ attempts </field>
    <description>BIG-IP: failed login of $(dstuser) from $(srcip).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <!-- The audit log reports the same attempt. -->
  <rule id="97882" level="5">
    <if_sid>97880</if_sid>
    <field name="message" type="pcre2">^(?:User=.* failed to login after |\[auth_pam:.* not authenticated)</field>
    <description>BIG-IP: failed login of $(dstuser) from $(srcip).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,authentication_echo,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <!-- The line about the end of a session also has "end". -->
  <rule id="97883" level="3">
    <if_sid>97880</if_sid>
    <field name="message" type="pcre2">^(?:(?:01070417:\d: .*RAW: \S+ )?user=.* attempts=\d+ start="[^"]*"\.?\s*$|pam_audit: user: )</field>
    <description>BIG-IP: $(dstuser) logged in from $(srcip).</description>
    <group>authentication_success,pci_dss_10.2.5,nist_800_53_AU.2,hipaa_164.312.b,tsc_CC6.1,</group>
  </rule>

  <rule id="97884" level="5">
    <if_sid>97880</if_sid>
    <field name="message" type="pcre2">^[\w+ ]+ [Mm]odule: .*?(?:authenticat\w+ with '.*' failed|bind with '.*'\. Invalid cred)</field>
    <description>BIG-IP: APM refused $(dstuser) from $(srcip).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="97885" level="3">
    <if_sid>97880</if_sid>
    <field name="message" type="pcre2">^Access policy result: (?!Logon_Deny|Redirect)</field>
    <description>BIG-IP: APM admitted $(srcip).</description>
    <group>authentication_success,pci_dss_10.2.5,nist_800_53_AU.2,hipaa_164.312.b,tsc_CC6.1,</group>
  </rule>

  <rule id="97886" level="4">
    <if_sid>97880</if_sid>
    <field name="command" type="pcre2">^(?:create|modify|delete|create_if|obj_delete|load|install) </field>
    <description>BIG-IP: $(dstuser) ran $(command)</description>
    <group>config_changed,nist_800_53_CM.3,</group>
  </rule>

  <rule id="97887" level="6">
    <if_sid>97880</if_sid>
    <field name="threat" type="pcre2">.</field>
    <status type="pcre2">^(?i)(?:blocked|alert)</status>
    <description>BIG-IP: threat from $(srcip): $(threat)</description>
    <group>ids,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="97888" level="6">
    <if_sid>97880</if_sid>
    <field name="kv.dos_attack_event" type="pcre2">^Attack Started</field>
    <description>BIG-IP: flood: $(threat)</description>
    <group>ids,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="97889" level="2">
    <if_sid>97880</if_sid>
    <action type="pcre2">^(?:Drop|Reject)</action>
    <description>BIG-IP: blocked a connection from $(srcip).</description>
    <group>firewall_drop,nist_800_53_SC.7,</group>
  </rule>

  <rule id="97890" level="10" frequency="18" timeframe="45" ignore="240">
    <if_matched_sid>97889</if_matched_sid>
    <same_srcip />
    <description>BIG-IP: $(srcip) scans many ports or hosts.</description>
    <info>Means: The firewall has blocked many connections from one address, as when somebody searches for open ports.</info>
    <info>Check: See whether the address is inside your network; scans from the internet are common.</info>
    <info>Do: If it is inside and isn't your own scanner, find that machine and check it for malware or a wrong setting.</info>
    <mitre><id>T1595.001</id></mitre>
    <group>multiple_drops,distinct_targets,ignore_per_key,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="97899" level="0" accuracy="0" noalert="1">
    <if_sid>97880</if_sid>
    <field name="message" type="pcre2">^(?:New session from |Received (?:User-Agent|client info)|Following rule |Session (?:deleted|statistics)|Username |PPP tunnel |Assigned PPP |\S+ AUDIT - (?:client |pid=))</field>
    <description>BIG-IP: step of a session, or a command.</description>
    <group>routine,</group>
  </rule>

  <rule id="98298" level="0" accuracy="0" noalert="1">
    <if_sid>97880</if_sid>
    <regex type="pcre2">request_status="passed"|\baction="Accept| act=passed </regex>
    <description>BIG-IP: allowed request or traffic.</description>
    <group>routine,</group>
  </rule>
</group>
