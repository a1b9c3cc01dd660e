<!--
  Product: Samba
  Send: its log files or syslog, with either `auth_audit:3` or `auth_json_audit:3` in `log
    level`
  Detects: failed and good logins, unknown users, refused hosts
-->
<group name="samba,">
  <rule id="97080" level="0" noalert="1">
    <if_sid>98800</if_sid>
    <decoded_as>samba</decoded_as>
    <description>Samba: message.</description>
  </rule>

  <rule id="97081" level="5">
    <if_sid>97080</if_sid>
    <status type="pcre2">^NT_STATUS_(?:WRONG_PASSWORD|LOGON_FAILURE|NO_SUCH_USER|ACCOUNT_|PASSWORD_EXPIRED|INVALID_(?:LOGON_HOURS|WORKSTATION))</status>
    <description>Samba: a login failed.</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="97082" level="5">
    <if_sid>97081</if_sid>
    <status>NO_SUCH_USER</status>
    <description>Samba: login with an unknown user name.</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,invalid_login,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <!-- Brackets in the domain or the user name have hidden the status from the decoder. -->
  <rule id="97083" level="5">
    <if_sid>97080</if_sid>
    <regex type="pcre2">\] status \[NT_STATUS_(?:WRONG_PASSWORD|LOGON_FAILURE|NO_SUCH_USER)\] </regex>
    <description>Samba: a login with a malformed name failed.</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="97084" level="2">
    <if_sid>97080</if_sid>
    <status>^NT_STATUS_OK$</status>
    <user type="pcre2">.</user>
    <regex type="pcre2" negate="yes">\] mapped to \[[^\]]*\]\\\[</regex>
    <description>Samba: $(dstuser) logged in.</description>
    <mitre><id>T1078</id></mitre>
    <group>authentication_success,pci_dss_10.2.5,nist_800_53_AU.2,hipaa_164.312.b,tsc_CC6.1,</group>
  </rule>

  <rule id="97085" level="5">
    <if_sid>97080</if_sid>
    <regex type="pcre2">^\s*check_ntlm_password: +Authentication for user .* FAILED </regex>
    <description>Samba: the password check for $(dstuser) failed.</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,authentication_echo,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="97086" level="5">
    <if_sid>97080</if_sid>
    <regex type="pcre2">^\s*Denied connection from </regex>
    <description>Samba: $(srcip) isn't an allowed host.</description>
    <group>access_denied,obeys_trust,</group>
  </rule>

  <rule id="98297" level="0" accuracy="0" noalert="1">
    <if_sid>98800</if_sid>
    <regex type="pcre2">^(?:\[\d{4}/[^\]]+\] )?(?:\.\./)+(?:source[34]|auth|lib)/[\w/]+\.c:\d+\(\w+\)\s*\z</regex>
    <description>Samba: the line before a message.</description>
    <group>routine,</group>
  </rule>
</group>
