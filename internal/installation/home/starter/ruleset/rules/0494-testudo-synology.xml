<!--
  Product: Synology DSM
  Send: the logs of Log Center to a syslog server, in the format BSD or IETF
  Detects: failed and good logins, blocked addresses, changed accounts, new administrators
  Basis: memory
-->
<group name="synology,">
  <rule id="98350" level="0" noalert="1">
    <if_sid>98800</if_sid>
    <decoded_as>synology</decoded_as>
    <description>Synology: message.</description>
    <group>catch_all,</group>
  </rule>

  <rule id="98351" level="5">
    <if_sid>98350</if_sid>
    <field name="message" type="pcre2">^(?:via \[[^\]]*\] )?failed to (?:log|sign) ?in\b</field>
    <description>Synology: failed login of $(dstuser).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="98352" level="3">
    <if_sid>98350</if_sid>
    <field name="message" type="pcre2">^(?:has )?(?:successfully )?(?:logged|signed) in\b</field>
    <description>Synology: $(dstuser) logged in.</description>
    <group>authentication_success,pci_dss_10.2.5,nist_800_53_AU.2,hipaa_164.312.b,tsc_CC6.1,</group>
  </rule>

  <!-- SMB and AFP have no other line for a login, and clients reconnect all day. -->
  <rule id="98353" level="2">
    <if_sid>98350</if_sid>
    <field name="message" type="pcre2">^(?:via \[[^\]]*\] )?accessed (?:the )?shared folder </field>
    <description>Synology: $(dstuser) opened a shared folder.</description>
    <group>authentication_success,pci_dss_10.2.5,nist_800_53_AU.2,hipaa_164.312.b,tsc_CC6.1,</group>
  </rule>

  <rule id="98354" level="6">
    <if_sid>98350</if_sid>
    <field name="message" type="pcre2">^(?:was|has been) blocked </field>
    <description>Synology: blocked $(srcip) after failed logins.</description>
    <group>access_denied,</group>
  </rule>

  <rule id="98355" level="4">
    <if_sid>98350</if_sid>
    <field name="synology.type" type="pcre2">.</field>
    <field name="message" type="pcre2">^(?:was|has been) (?:created|deleted|added|removed|renamed|enabled|disabled)</field>
    <description>Synology: $(synology.type) $(synology.name) $(message)</description>
    <group>config_changed,nist_800_53_CM.3,</group>
  </rule>

  <rule id="98356" level="10">
    <if_sid>98355</if_sid>
    <field name="message" type="pcre2">added (?:in)?to (?:the )?group \[administrators\]</field>
    <description>Synology: $(synology.name) became an administrator.</description>
    <info>Means: An account became an administrator of the NAS, and can now read or delete its files and backups.</info>
    <info>Check: Ask your administrators whether one of them made this change, and for whom.</info>
    <info>Do: If not, take the account out of the group, change the password of the account that made the change, and review what both did.</info>
    <mitre><id>T1098</id></mitre>
    <group>admin_added,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="98357" level="0" accuracy="0" noalert="1">
    <if_sid>98350</if_sid>
    <field name="synology.path" type="pcre2">.</field>
    <description>Synology: use of a file.</description>
    <group>routine,</group>
  </rule>
</group>
