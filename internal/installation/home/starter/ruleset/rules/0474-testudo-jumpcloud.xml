<!--
  Product: JumpCloud
  Send: the events of Directory Insights as JSON lines, to the HTTP input. For RADIUS, the address is the public one of the access point or VPN server
  Detects: failed and good logins at the portals, applications, devices, RADIUS and LDAP, locked users, new administrators, a removed second factor, configuration changes
  Basis: the maker's document
-->
<group name="jumpcloud,">
  <rule id="98380" level="0" noalert="1">
    <if_sid>98800</if_sid>
    <decoded_as>jumpcloud</decoded_as>
    <description>JumpCloud: event.</description>
  </rule>

  <rule id="98381" level="5">
    <if_sid>98380</if_sid>
    <field name="event_type" type="pcre2">^(?:(?:user_|admin_)?login_attempt|user_login|radius_auth(?:_attempt)?|ldap_bind|sso_auth)$</field>
    <status type="pcre2">^false$</status>
    <description>JumpCloud: failed login of $(dstuser) ($(service)).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="98382" level="3">
    <if_sid>98380</if_sid>
    <field name="event_type" type="pcre2">^(?:(?:user_|admin_)?login_attempt|user_login)$</field>
    <status type="pcre2">^true$</status>
    <description>JumpCloud: $(dstuser) logged in ($(service)).</description>
    <group>authentication_success,pci_dss_10.2.5,nist_800_53_AU.2,hipaa_164.312.b,tsc_CC6.1,</group>
  </rule>

  <!-- Programs and devices do this all day. An event of single sign-on may have no result. -->
  <rule id="98383" level="2">
    <if_sid>98380</if_sid>
    <field name="event_type" type="pcre2">^(?:radius_auth(?:_attempt)?|ldap_bind|sso_auth)$</field>
    <description>JumpCloud: $(dstuser) authenticated ($(service)).</description>
    <group>authentication_success,pci_dss_10.2.5,nist_800_53_AU.2,hipaa_164.312.b,tsc_CC6.1,</group>
  </rule>

  <rule id="98384" level="6">
    <if_sid>98380</if_sid>
    <field name="event_type" type="pcre2">^(?:user|admin)_lockout$</field>
    <description>JumpCloud: the account $(dstuser) is locked.</description>
    <mitre><id>T1110</id></mitre>
    <group>account_locked,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="98385" level="10">
    <if_sid>98380</if_sid>
    <field name="event_type" type="pcre2">^admin_create$</field>
    <description>JumpCloud: $(dstuser) added an administrator.</description>
    <info>Means: JumpCloud has a new administrator, who may be able to control your users and their devices.</info>
    <info>Check: Ask your administrators whether one of them made this change, and for whom.</info>
    <info>Do: If not, remove the new administrator, change the password of the account that made the change, and review what both did.</info>
    <mitre><id>T1098</id></mitre>
    <group>admin_added,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="98386" level="7">
    <if_sid>98380</if_sid>
    <field name="event_type" type="pcre2">^user_(?:admin_granted|group_admin_grant)$</field>
    <description>JumpCloud: $(dstuser) granted an administrator's rights on devices.</description>
    <group>account_changed,pci_dss_8.1.2,nist_800_53_AC.2,</group>
  </rule>

  <rule id="98387" level="8">
    <if_sid>98380</if_sid>
    <field name="event_type" type="pcre2">^(?:admin_totp_disable|totp_delete_enrollment)$</field>
    <description>JumpCloud: $(dstuser) removed a second factor.</description>
    <mitre><id>T1556.006</id></mitre>
    <group>mfa_removed,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="98388" level="4">
    <if_sid>98380</if_sid>
    <field name="event_type" type="pcre2">^(?:(?:application|radiusserver|policy|authn_policy|command)_(?:create|update|delete)|organization_update|admin_delete)$</field>
    <description>JumpCloud: $(dstuser) changed the configuration ($(event_type)).</description>
    <group>config_changed,nist_800_53_CM.3,</group>
  </rule>
</group>
