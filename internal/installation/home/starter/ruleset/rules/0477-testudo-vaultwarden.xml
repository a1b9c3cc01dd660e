<!--
  Product: Vaultwarden
  Send: its log file, the journal or the container's output
  Detects: failed and good logins, wrong second factors, API keys and admin tokens
-->
<group name="vaultwarden,">
  <rule id="97530" level="0" noalert="1">
    <if_sid>98800</if_sid>
    <decoded_as>vaultwarden</decoded_as>
    <description>Vaultwarden: event.</description>
  </rule>

  <rule id="97531" level="5">
    <if_sid>97530</if_sid>
    <field name="vaultwarden.message" type="pcre2">^(?:Username or (?:password|access code) is incorrect|This user has been disabled|Incorrect client_secret|Invalid client_id).* IP: </field>
    <description>Vaultwarden: failed login from $(srcip).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="97532" level="5">
    <if_sid>97530</if_sid>
    <field name="vaultwarden.message" type="pcre2">^(?:Invalid TOTP code|Token is invalid(?:[!.] IP: |$)|Recovery code is incorrect|Invalid Yubikey OTP)</field>
    <description>Vaultwarden: wrong second factor.</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,despite_trust,</group>
  </rule>

  <rule id="97533" level="5">
    <if_sid>97530</if_sid>
    <field name="vaultwarden.message" type="pcre2">^Invalid admin token</field>
    <description>Vaultwarden: wrong admin token from $(srcip).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="97534" level="3">
    <if_sid>97530</if_sid>
    <field name="vaultwarden.message" type="pcre2">^User .* logged in successfully(?: via API key)?\. IP: \S+$</field>
    <description>Vaultwarden: $(dstuser) logged in.</description>
    <group>authentication_success,pci_dss_10.2.5,nist_800_53_AU.2,hipaa_164.312.b,tsc_CC6.1,</group>
  </rule>

  <rule id="98280" level="0" accuracy="0" noalert="1">
    <if_sid>98800</if_sid>
    <regex type="pcre2">^(?:\[[^\]]*\])?(?:\[request\]\[INFO\] [A-Z]+ /|\[response\]\[INFO\] .* => [23]\d\d )</regex>
    <description>Vaultwarden: request.</description>
    <group>routine,</group>
  </rule>
</group>
