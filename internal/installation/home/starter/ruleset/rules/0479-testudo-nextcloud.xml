<!--
  Product: Nextcloud, ownCloud
  Send: `nextcloud.log`, `owncloud.log` or syslog; good logins need `audit.log` of the app `admin_audit`
  Detects: failed and good logins, wrong second factors, new administrators
-->
<group name="nextcloud,">
  <rule id="97560" level="0" noalert="1">
    <if_sid>98800</if_sid>
    <decoded_as>nextcloud</decoded_as>
    <description>Nextcloud: event.</description>
    <group>catch_all,</group>
  </rule>

  <rule id="97561" level="5">
    <if_sid>97560</if_sid>
    <field name="message" type="pcre2">^(?:Login|Two-factor challenge) failed: </field>
    <description>Nextcloud: failed login of $(dstuser).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="97562" level="5">
    <if_sid>97561</if_sid>
    <field name="app" type="pcre2">^admin_audit$</field>
    <description>Nextcloud: failed login of $(dstuser), in the audit log.</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,authentication_echo,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <!-- Clients for files and calendars log in with each request. -->
  <rule id="97563" level="2">
    <if_sid>97560</if_sid>
    <field name="message" type="pcre2">^Login successful: </field>
    <description>Nextcloud: $(dstuser) logged in.</description>
    <group>authentication_success,pci_dss_10.2.5,nist_800_53_AU.2,hipaa_164.312.b,tsc_CC6.1,</group>
  </rule>

  <rule id="97564" level="10">
    <if_sid>97560</if_sid>
    <field name="app" type="pcre2">^admin_audit$</field>
    <field name="message" type="pcre2">^User "[^"]+" added to group "admin"$</field>
    <description>Nextcloud: $(message).</description>
    <info>Means: An account became an administrator of Nextcloud, and can now take over every user's account.</info>
    <info>Check: Ask your administrators whether one of them made this change, and for whom.</info>
    <info>Do: If not, take the account out of the group, change the password of the account that made the change, and review what both did.</info>
    <mitre><id>T1098.003</id></mitre>
    <group>admin_added,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="98282" level="0" accuracy="0" noalert="1">
    <if_sid>97560</if_sid>
    <field name="message" type="pcre2">^(?:File (?:with id "\d+" )?(?:accessed|written to|created|updated|deleted|renamed|copied)|Preview accessed|Login attempt: |Logout occurred|Console command executed|(?:Undefined (?:array key|index)|Deprecated )\b)</field>
    <description>Nextcloud: use of a file, or a notice of PHP.</description>
    <group>routine,</group>
  </rule>
</group>
