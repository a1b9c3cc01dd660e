<!--
  Product: Okta
  Send: the System Log as JSON lines, also from EventBridge, to the HTTP input
  Detects: failed and good logins, locked accounts, new administrators and keys, new identity providers,
    a removed second factor or policy, impersonation, reported fraud, logging turned off
-->
<group name="okta,">
  <rule id="97480" level="0" noalert="1">
    <if_sid>98800</if_sid>
    <decoded_as>okta</decoded_as>
    <description>Okta: event.</description>
  </rule>

  <rule id="97481" level="5">
    <if_sid>97480</if_sid>
    <field name="eventType" type="pcre2">^user\.(?:session\.start|authentication\.(?:auth\w*|verify)|mfa\.okta_verify\.deny_push)$</field>
    <field name="outcome.result" type="pcre2">^FAILURE$</field>
    <description>Okta: failed login of $(dstuser).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <!-- user.session.start reports the same attempt. -->
  <rule id="97482" level="5">
    <if_sid>97481</if_sid>
    <field name="eventType" type="pcre2">\.auth_via_(?:AD|LDAP)_agent$</field>
    <description>Okta: the directory refused $(dstuser).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,authentication_echo,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="97483" level="3">
    <if_sid>97480</if_sid>
    <field name="eventType" type="pcre2">^user\.session\.(?:start|access_admin_app)$</field>
    <field name="outcome.result" type="pcre2">^SUCCESS$</field>
    <description>Okta: $(dstuser) logged in.</description>
    <group>authentication_success,pci_dss_10.2.5,nist_800_53_AU.2,hipaa_164.312.b,tsc_CC6.1,</group>
  </rule>

  <rule id="97484" level="2">
    <if_sid>97480</if_sid>
    <field name="eventType" type="pcre2">^user\.authentication\.(?:auth\w*|verify|sso)$</field>
    <field name="outcome.result" type="pcre2">^SUCCESS$</field>
    <description>Okta: $(dstuser) authenticated ($(eventType)).</description>
    <group>authentication_success,pci_dss_10.2.5,nist_800_53_AU.2,hipaa_164.312.b,tsc_CC6.1,</group>
  </rule>

  <rule id="97485" level="4">
    <if_sid>97480</if_sid>
    <field name="eventType" type="pcre2">^user\.account\.lock(?:\.limit)?$</field>
    <description>Okta: the account $(dstuser) is locked.</description>
    <group>access_denied,</group>
  </rule>

  <rule id="97486" level="10">
    <if_sid>97480</if_sid>
    <field name="eventType" type="pcre2">^(?:user\.account|group)\.privilege\.grant$</field>
    <field name="outcome.result" type="pcre2">^SUCCESS$</field>
    <description>Okta: $(dstuser) granted an administrator's role.</description>
    <info>Means: An account or group can now administer Okta, and so reach the applications behind it.</info>
    <info>Check: Ask the person who granted it whether it was planned.</info>
    <info>Do: If not, take it back, and lock both accounts and end their sessions.</info>
    <mitre><id>T1098.003</id></mitre>
    <group>admin_added,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="97487" level="7">
    <if_sid>97480</if_sid>
    <field name="eventType" type="pcre2">^(?:system\.api_token|app\.oauth2\.credentials\.lifecycle)\.create$</field>
    <field name="outcome.result" type="pcre2">^SUCCESS$</field>
    <description>Okta: $(dstuser) created an API token or a client secret.</description>
    <mitre><id>T1098.001</id></mitre>
    <group>key_added,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="97488" level="8">
    <if_sid>97480</if_sid>
    <field name="eventType" type="pcre2">^(?:user|system)\.mfa\.factor\.(?:deactivate|reset_all|suspend)$|^security\.authenticator\.lifecycle\.deactivate$</field>
    <field name="outcome.result" type="pcre2">^SUCCESS$</field>
    <description>Okta: $(dstuser) removed a second factor.</description>
    <mitre><id>T1556.006</id></mitre>
    <group>mfa_removed,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="97489" level="10">
    <if_sid>97480</if_sid>
    <field name="eventType" type="pcre2">^system\.log_stream\.lifecycle\.(?:deactivate|delete)$</field>
    <field name="outcome.result" type="pcre2">^SUCCESS$</field>
    <description>Okta: $(dstuser) turned off a log stream.</description>
    <info>Means: Okta's System Log no longer reaches its store.</info>
    <info>Check: Ask the person who did it whether it was planned.</info>
    <info>Do: If not, turn it on again, lock that account, and review all that it did before.</info>
    <mitre><id>T1562.008</id></mitre>
    <group>logging_disabled,pci_dss_10.2.6,hipaa_164.312.b,</group>
  </rule>

  <rule id="97995" level="10">
    <if_sid>97480</if_sid>
    <field name="eventType" type="pcre2">^system\.idp\.lifecycle\.create$</field>
    <field name="outcome.result" type="pcre2">^SUCCESS$</field>
    <description>Okta: $(dstuser) added an identity provider.</description>
    <info>Means: Whoever runs the new provider may be able to log in as any of your users.</info>
    <info>Check: Ask the person who did it whether it was planned.</info>
    <info>Do: If not, deactivate the provider, lock that account, and end all sessions.</info>
    <mitre><id>T1484.002</id></mitre>
    <group>key_added,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="97996" level="7">
    <if_sid>97480</if_sid>
    <field name="eventType" type="pcre2">^(?:policy\.(?:lifecycle|rule)|zone)\.(?:deactivate|delete)$</field>
    <field name="outcome.result" type="pcre2">^SUCCESS$</field>
    <description>Okta: $(dstuser) removed a policy, one of its rules, or a network zone.</description>
    <mitre><id>T1556.009</id></mitre>
    <group>policy_changed,</group>
  </rule>

  <rule id="97997" level="8">
    <if_sid>97480</if_sid>
    <field name="eventType" type="pcre2">^user\.session\.impersonation\.(?:grant|initiate)$</field>
    <field name="outcome.result" type="pcre2">^SUCCESS$</field>
    <description>Okta: $(dstuser) allowed or began a session in another user's name.</description>
    <mitre><id>T1199</id></mitre>
  </rule>

  <rule id="97998" level="8">
    <if_sid>97480</if_sid>
    <field name="eventType" type="pcre2">^(?:user\.account\.report_suspicious_activity_by_enduser|user\.mfa\.attempt_bypass|security\.breached_credential\.detected)$</field>
    <description>Okta: the account $(dstuser) is at risk: $(eventType).</description>
    <mitre><id>T1078.004</id></mitre>
  </rule>
</group>
