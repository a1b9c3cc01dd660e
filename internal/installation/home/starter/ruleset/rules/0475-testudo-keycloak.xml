<!--
  Product: Keycloak
  Send: its log as text or JSON. Good logins and changes need `success-level=info` for the listener
    `jboss-logging`; new administrators and logging also need `include-representation`, there and in the
    realm
  Detects: failed and good logins, granted roles, new administrators and keys, a removed second factor,
    logging turned off
-->
<group name="keycloak,">
  <rule id="97500" level="0" noalert="1">
    <if_sid>98800</if_sid>
    <decoded_as>keycloak</decoded_as>
    <description>Keycloak: event.</description>
  </rule>

  <rule id="97501" level="5">
    <if_sid>97500</if_sid>
    <field name="keycloak.type" type="pcre2">^(?:CLIENT_)?LOGIN_ERROR$</field>
    <field name="keycloak.error" type="pcre2">^(?:invalid_(?:user|client)_credentials|user_(?:not_found|disabled|temporarily_disabled))$</field>
    <description>Keycloak: failed login ($(keycloak.error)).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="97502" level="5">
    <if_sid>97501</if_sid>
    <field name="keycloak.error" type="pcre2">^user_not_found$</field>
    <description>Keycloak: login attempt of the unknown user $(dstuser).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,invalid_login,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="97503" level="3">
    <if_sid>97500</if_sid>
    <field name="keycloak.type" type="pcre2">^LOGIN$</field>
    <description>Keycloak: $(dstuser) logged in.</description>
    <group>authentication_success,pci_dss_10.2.5,nist_800_53_AU.2,hipaa_164.312.b,tsc_CC6.1,</group>
  </rule>

  <rule id="97504" level="2">
    <if_sid>97500</if_sid>
    <field name="keycloak.type" type="pcre2">^CLIENT_LOGIN$</field>
    <description>Keycloak: the service account $(dstuser) logged in.</description>
    <group>authentication_success,pci_dss_10.2.5,nist_800_53_AU.2,hipaa_164.312.b,tsc_CC6.1,</group>
  </rule>

  <rule id="97505" level="4">
    <if_sid>97500</if_sid>
    <field name="keycloak.completedOperation" type="pcre2">^CREATE$</field>
    <field name="keycloak.resourcePath" type="pcre2">/role-mappings/</field>
    <description>Keycloak: $(dstuser) granted a role: $(keycloak.resourcePath).</description>
    <group>account_changed,</group>
  </rule>

  <rule id="97506" level="10">
    <if_sid>97505</if_sid>
    <field name="message" type="pcre2">"name\\?":\\?"(?:admin|realm-admin|manage-realm|manage-users)\\?"</field>
    <description>Keycloak: $(dstuser) granted an administrator's role: $(keycloak.resourcePath).</description>
    <info>Means: Somebody was given a role that manages Keycloak's users or settings, and so the logins to your applications.</info>
    <info>Check: Ask your administrators whether one of them made this change, and for whom.</info>
    <info>Do: If not, take the role away, change the password of the account that made the change, and review what both did.</info>
    <mitre><id>T1098.003</id></mitre>
    <group>admin_added,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="97507" level="7">
    <if_sid>97500</if_sid>
    <field name="keycloak.completedOperation" type="pcre2">^ACTION$</field>
    <field name="keycloak.resourcePath" type="pcre2">^clients/[^/]+/(?:client-secret$|certificates/[^/]+/(?:generate|upload))</field>
    <description>Keycloak: $(dstuser) gave a client a new secret or key.</description>
    <mitre><id>T1098.001</id></mitre>
    <group>key_added,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <!-- For a one-time password, Keycloak writes both REMOVE_TOTP and REMOVE_CREDENTIAL. -->
  <rule id="97508" level="8">
    <if_sid>97500</if_sid>
    <field name="message" type="pcre2">^type="?(?:REMOVE_TOTP"?,|REMOVE_CREDENTIAL"?,.* credential_type="?(?:webauthn|recovery))</field>
    <description>Keycloak: $(dstuser) removed a second factor.</description>
    <mitre><id>T1556.006</id></mitre>
    <group>mfa_removed,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="97509" level="8">
    <if_sid>97500</if_sid>
    <field name="keycloak.completedOperation" type="pcre2">^(?:ACTION|DELETE)$</field>
    <field name="keycloak.resourcePath" type="pcre2">^users/[^/]+/(?:credentials/[^/]+|remove-totp)$</field>
    <description>Keycloak: $(dstuser) removed a second factor or password: $(keycloak.resourcePath).</description>
    <mitre><id>T1556.006</id></mitre>
    <group>mfa_removed,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="97510" level="10">
    <if_sid>97500</if_sid>
    <field name="keycloak.completedOperation" type="pcre2">^UPDATE$</field>
    <field name="keycloak.resourcePath" type="pcre2">^events/config$</field>
    <field name="message" type="pcre2">"eventsListeners\\?":\[(?![^\]]*"jboss-logging\\?")</field>
    <description>Keycloak: $(dstuser) turned off the logging of events.</description>
    <info>Means: Keycloak no longer writes logins and changes to its log, so Testudo can't see them.</info>
    <info>Check: Ask the named user whether they meant to remove the event listener jboss-logging.</info>
    <info>Do: Add the listener again, and if nobody meant to remove it, change that user's password and review Keycloak's administrators.</info>
    <mitre><id>T1562.008</id></mitre>
    <group>logging_disabled,pci_dss_10.2.6,hipaa_164.312.b,</group>
  </rule>
</group>
