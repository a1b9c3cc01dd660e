<!--
  Product: FreeRADIUS
  Send: `radius.log` or syslog, with `auth = yes` in the section `log`. The address is the `Calling-Station-Id`, which Wi-Fi fills with a MAC address instead
  Detects: failed and good logins, unknown RADIUS clients, wrong shared secrets
  Basis: the real program
-->
<group name="freeradius,">
  <rule id="98310" level="0" noalert="1">
    <if_sid>98800</if_sid>
    <decoded_as>freeradius</decoded_as>
    <description>FreeRADIUS: message.</description>
  </rule>

  <rule id="98311" level="5">
    <if_sid>98310</if_sid>
    <status type="pcre2">^(?:Login incorrect|Invalid user|Rejected in post-auth)$</status>
    <description>FreeRADIUS: failed login of $(dstuser).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <!-- In the versions that number their requests, "Login incorrect" follows. -->
  <rule id="98312" level="5">
    <if_sid>98311</if_sid>
    <regex type="pcre2">^[^(]*\(\d+\) +(?:Invalid user|Rejected in post-auth)</regex>
    <description>FreeRADIUS: refused $(dstuser).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,authentication_echo,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <!-- The login inside the tunnel has a line of its own, with the real user name. -->
  <rule id="98313" level="5">
    <if_sid>98311</if_sid>
    <field name="reason" type="pcre2">^eap(?:_peap)?: +(?:The users session was previously rejected|Failed continuing EAP (?:PEAP|TTLS) )</field>
    <description>FreeRADIUS: ended the tunnel of a failed login.</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,authentication_echo,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="98314" level="4">
    <if_sid>98311</if_sid>
    <field name="reason" type="pcre2">^Home Server failed to respond</field>
    <description>FreeRADIUS: the home server of $(dstuser) doesn't answer.</description>
    <group>service_availability,</group>
  </rule>

  <rule id="98315" level="3">
    <if_sid>98310</if_sid>
    <status type="pcre2">^Login OK$</status>
    <description>FreeRADIUS: $(dstuser) logged in.</description>
    <group>authentication_success,pci_dss_10.2.5,nist_800_53_AU.2,hipaa_164.312.b,tsc_CC6.1,</group>
  </rule>

  <rule id="98316" level="4">
    <if_sid>98310</if_sid>
    <status type="pcre2">^Multiple logins$</status>
    <description>FreeRADIUS: $(dstuser) has too many sessions.</description>
    <group>access_denied,</group>
  </rule>

  <rule id="98317" level="4">
    <if_sid>98310</if_sid>
    <status type="pcre2">^(?:unknown client|Shared secret is incorrect)$</status>
    <description>FreeRADIUS: ignored a request of $(srcip): $(status).</description>
    <group>access_denied,obeys_trust,</group>
  </rule>
</group>
