<!--
  Dovecot 2.2 to 2.4. Mail programs log in every few minutes, so a login raises
  no alert. LOGIN is the start of a line of a login service.
-->
<var name="LOGIN">^(?:\w+-login|Info):</var>

<group name="dovecot,">
  <rule id="9700" level="0">
    <decoded_as>dovecot</decoded_as>
    <description>Dovecot: message.</description>
  </rule>

  <rule id="9701" level="2">
    <if_sid>9700</if_sid>
    <regex type="pcre2">$LOGIN (?:Login|Logged in): </regex>
    <description>Dovecot: $(dstuser) logged in.</description>
    <group>authentication_success,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AU.2,tsc_CC6.1,</group>
  </rule>

  <!-- Needs auth_verbose = yes. -->
  <rule id="9702" level="5">
    <if_sid>9700</if_sid>
    <regex type="pcre2">^(?:auth|Info: (?!.*rip=)).*: (?:Password mismatch|pam_authenticate\(\) failed: Auth)</regex>
    <description>Dovecot: wrong password from $(srcip).</description>
    <mitre>
      <id>T1110.001</id>
    </mitre>
    <group>authentication_failed,pci_dss_10.2.4,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.7,tsc_CC6.1,</group>
  </rule>

  <rule id="9705" level="5">
    <if_sid>9700</if_sid>
    <regex type="pcre2">$LOGIN [^\<]*\(auth failed, |^(?:auth|Info: ).*: (?:unknown user|User not known)</regex>
    <description>Dovecot: login from $(srcip) failed.</description>
    <mitre>
      <id>T1110.001</id>
    </mitre>
    <group>invalid_login,authentication_failed,pci_dss_10.2.4,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.7,tsc_CC6.1,</group>
  </rule>

  <rule id="98520" level="10">
    <if_sid>9705</if_sid>
    <regex type="pcre2">$LOGIN [^\<]*\(auth failed, (?:[89]|\d\d+) attempts</regex>
    <description>Dovecot: $(srcip) tried many passwords in one connection.</description>
    <mitre>
      <id>T1110</id>
    </mitre>
    <group>authentication_failures,pci_dss_10.2.4,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.7,tsc_CC6.1,</group>
  </rule>

  <rule id="9750" level="10" frequency="8" timeframe="120">
    <if_matched_sid>9702</if_matched_sid>
    <same_srcip />
    <description>Dovecot: many wrong passwords from $(srcip).</description>
    <mitre>
      <id>T1110</id>
    </mitre>
    <group>authentication_failures,pci_dss_10.2.4,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.7,tsc_CC6.1,</group>
  </rule>

  <rule id="9751" level="10" frequency="8" timeframe="240">
    <if_matched_sid>9705</if_matched_sid>
    <same_srcip />
    <description>Dovecot: many failed logins from $(srcip).</description>
    <mitre>
      <id>T1110</id>
    </mitre>
    <group>authentication_failures,pci_dss_10.2.4,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.7,tsc_CC6.1,</group>
  </rule>

  <rule id="9707" level="2">
    <if_sid>9700</if_sid>
    <regex type="pcre2">$LOGIN (?:Disconnected: )?(?:Aborted login|Login aborted)</regex>
    <description>Dovecot: $(srcip) left without logging in.</description>
  </rule>

  <rule id="9706" level="1">
    <if_sid>9700</if_sid>
    <regex type="pcre2">^\S+ (?:Disconnected|Logged out|Connection closed)</regex>
    <description>Dovecot: a session ended.</description>
  </rule>

  <rule id="9703" level="3">
    <if_sid>9700</if_sid>
    <regex type="pcre2">^(?:\w+: )?Dovecot v.* starting up</regex>
    <description>Dovecot: the server started.</description>
  </rule>

  <rule id="9704" level="7">
    <if_sid>9700</if_sid>
    <regex type="pcre2">^(?:\S+ )?(?:Fatal|Panic): </regex>
    <description>Dovecot: a process ended with a fatal error.</description>
    <group>service_availability,</group>
  </rule>
</group>
