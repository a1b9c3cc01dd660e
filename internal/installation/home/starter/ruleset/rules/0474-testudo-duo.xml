<!--
  Product: Duo
  Send: the authentication, administrator and activity logs of the Admin API as JSON lines, or with Duo Log Sync as JSON or CEF
  Detects: failed and good logins of users and administrators, reported fraud, locked users, new administrators and keys, bypassed second factors, changed policies
  Basis: the maker's clients for the fields; memory for most of their values
-->
<group name="duo,">
  <rule id="98360" level="0" noalert="1">
    <if_sid>98800</if_sid>
    <decoded_as>duo</decoded_as>
    <description>Duo: event.</description>
  </rule>

  <rule id="98361" level="5">
    <if_sid>98360</if_sid>
    <status type="pcre2">(?i)^(?:denied|failure)$</status>
    <description>Duo: failed login of $(dstuser).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="98362" level="6">
    <if_sid>98361</if_sid>
    <field name="reason" type="pcre2">(?i)^locked.out$</field>
    <description>Duo: the account $(dstuser) is locked.</description>
    <mitre><id>T1110</id></mitre>
    <group>authentication_failed,account_locked,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <!-- Somebody else knows the user's password. -->
  <rule id="98363" level="10">
    <if_sid>98360</if_sid>
    <status type="pcre2">(?i)^fraud$</status>
    <description>Duo: $(dstuser) reported a login from $(srcip) as fraud.</description>
    <info>Means: A user refused a Duo request as not their own, so somebody else probably knows their password.</info>
    <info>Check: Ask the user whether they pressed the button by mistake, and look for other logins from this address.</info>
    <info>Do: Unless it was a mistake, change the user's password and end their sessions.</info>
    <mitre><id>T1078</id></mitre>
    <group>authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,despite_trust,</group>
  </rule>

  <rule id="98364" level="3">
    <if_sid>98360</if_sid>
    <status type="pcre2">(?i)^success$</status>
    <description>Duo: $(dstuser) logged in.</description>
    <group>authentication_success,pci_dss_10.2.5,nist_800_53_AU.2,hipaa_164.312.b,tsc_CC6.1,</group>
  </rule>

  <rule id="98365" level="3">
    <if_sid>98364</if_sid>
    <field name="event_type" type="pcre2">^enrollment$</field>
    <description>Duo: $(dstuser) enrolled a second factor.</description>
    <group>account_changed,pci_dss_8.1.2,nist_800_53_AC.2,</group>
  </rule>

  <rule id="98366" level="5">
    <if_sid>98360</if_sid>
    <action type="pcre2">^admin_(?:login|2fa)_error$</action>
    <description>Duo: failed login of the administrator $(dstuser).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="98367" level="3">
    <if_sid>98360</if_sid>
    <action type="pcre2">^admin_login$</action>
    <description>Duo: the administrator $(dstuser) logged in.</description>
    <group>authentication_success,pci_dss_10.2.5,nist_800_53_AU.2,hipaa_164.312.b,tsc_CC6.1,</group>
  </rule>

  <rule id="98368" level="10">
    <if_sid>98360</if_sid>
    <action type="pcre2">^admin_create$</action>
    <description>Duo: $(dstuser) added an administrator.</description>
    <info>Means: Duo has a new administrator, who may be able to turn off the second factor for your users.</info>
    <info>Check: Ask your administrators whether one of them made this change, and for whom.</info>
    <info>Do: If not, remove the new administrator, change the password of the account that made the change, and review what both did.</info>
    <mitre><id>T1098</id></mitre>
    <group>admin_added,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="98369" level="8">
    <if_sid>98360</if_sid>
    <action type="pcre2">^bypass_create$</action>
    <description>Duo: $(dstuser) created a code that bypasses the second factor.</description>
    <mitre><id>T1556.006</id></mitre>
    <group>mfa_removed,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="98370" level="8">
    <if_sid>98360</if_sid>
    <action type="pcre2">^(?:user|group)_update$</action>
    <field name="description" type="pcre2">(?i)[{,] ?"status": ?"bypass"</field>
    <description>Duo: $(dstuser) exempted $(object) from the second factor.</description>
    <mitre><id>T1556.006</id></mitre>
    <group>mfa_removed,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="98371" level="7">
    <if_sid>98360</if_sid>
    <action type="pcre2">^integration_(?:create|skey_view)$</action>
    <description>Duo: $(dstuser) created or viewed an application's secret key.</description>
    <mitre><id>T1098.001</id></mitre>
    <group>key_added,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="98372" level="7">
    <if_sid>98360</if_sid>
    <action type="pcre2">^(?:policy_(?:create|update|delete)|integration_(?:update|delete|\w*policy_\w+)|customer_update|admin_delete)$</action>
    <description>Duo: $(dstuser) changed the configuration ($(action)).</description>
    <group>config_changed,nist_800_53_CM.3,</group>
  </rule>
</group>
