<!--
  Events of the agents' modules for cloud services, with the ids and groups that
  published rules expect. Routine events have a level below 3, so that rules can count them.
-->
<group name="amazon,aws,">
  <rule id="80200" level="0" noalert="1">
    <if_sid>98800</if_sid>
    <decoded_as>json</decoded_as>
    <field name="integration">^aws$</field>
    <description>AWS: event.</description>
  </rule>

  <rule id="80202" level="2">
    <if_sid>80200</if_sid>
    <field name="aws.source">^cloudtrail$</field>
    <description>AWS: $(aws.eventName) at $(aws.eventSource).</description>
    <group>aws_cloudtrail,</group>
  </rule>

  <rule id="80203" level="2">
    <if_sid>80202</if_sid>
    <field name="aws.errorCode">\.</field>
    <description>AWS: $(aws.eventName) ended with $(aws.errorCode).</description>
    <group>aws_cloudtrail,amazon-error,</group>
  </rule>

  <rule id="80250" level="5">
    <if_sid>80203</if_sid>
    <field name="aws.errorCode">AccessDenied</field>
    <description>AWS: $(aws.eventName) was denied.</description>
    <group>aws_cloudtrail,access_denied,</group>
  </rule>

  <rule id="80253" level="3">
    <if_sid>80202</if_sid>
    <field name="aws.eventName">^ConsoleLogin$</field>
    <description>AWS: login to the console from $(aws.sourceIPAddress).</description>
    <group>aws_cloudtrail,authentication_success,pci_dss_10.2.5,nist_800_53_AU.2,hipaa_164.312.b,tsc_CC6.1,</group>
  </rule>

  <rule id="80254" level="5">
    <if_sid>80253</if_sid>
    <field name="aws.responseElements.ConsoleLogin">^Failure$</field>
    <description>AWS: failed login to the console from $(aws.sourceIPAddress).</description>
    <group>aws_cloudtrail,authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="80300" level="0" noalert="1">
    <if_sid>80200</if_sid>
    <field name="aws.source">^guardduty$</field>
    <description>GuardDuty: finding.</description>
    <group>aws_guardduty,</group>
  </rule>

  <rule id="80301" level="3">
    <if_sid>80300</if_sid>
    <field name="aws.severity" type="pcre2">^[0-3](?:\.|$)</field>
    <description>GuardDuty: $(aws.title)</description>
    <group>aws_guardduty,</group>
  </rule>

  <rule id="80302" level="6">
    <if_sid>80300</if_sid>
    <field name="aws.severity" type="pcre2">^[4-6]</field>
    <description>GuardDuty: $(aws.title)</description>
    <group>aws_guardduty,</group>
  </rule>

  <rule id="80303" level="10">
    <if_sid>80300</if_sid>
    <field name="aws.severity" type="pcre2">^(?:[7-9]|10)</field>
    <description>GuardDuty: $(aws.title)</description>
    <group>aws_guardduty,</group>
  </rule>
</group>

<group name="office365,">
  <rule id="91531" level="0" noalert="1">
    <if_sid>98800</if_sid>
    <decoded_as>json</decoded_as>
    <field name="integration">^office365$</field>
    <description>Microsoft 365: event.</description>
  </rule>

  <rule id="91532" level="2">
    <if_sid>91531</if_sid>
    <field name="office365.RecordType">\d</field>
    <description>Microsoft 365: $(office365.Operation) in $(office365.Workload).</description>
  </rule>

  <rule id="91533" level="3">
    <if_sid>91532</if_sid>
    <field name="office365.RecordType">^1$</field>
    <description>Microsoft 365: $(office365.Operation) in Exchange's administration.</description>
    <group>ExchangeAdmin,</group>
  </rule>

  <rule id="91539" level="3">
    <if_sid>91532</if_sid>
    <field name="office365.RecordType">^8$</field>
    <description>Microsoft 365: $(office365.Operation) in Entra ID.</description>
    <group>AzureActiveDirectory,</group>
  </rule>

  <rule id="91545" level="2">
    <if_sid>91532</if_sid>
    <field name="office365.RecordType">^15$</field>
    <description>Microsoft 365: $(office365.Operation) in a sign-in.</description>
    <group>AzureActiveDirectoryStsLogon,</group>
  </rule>
</group>

<group name="azure,">
  <rule id="87801" level="2">
    <if_sid>98800</if_sid>
    <decoded_as>json</decoded_as>
    <field name="azure_tag">azure-log-analytics</field>
    <description>Azure: record of Log Analytics.</description>
  </rule>

  <rule id="87802" level="2">
    <if_sid>98800</if_sid>
    <decoded_as>json</decoded_as>
    <field name="azure_tag">azure-ad-graph</field>
    <description>Azure: record of Entra ID.</description>
  </rule>

  <rule id="87803" level="2">
    <if_sid>98800</if_sid>
    <decoded_as>json</decoded_as>
    <field name="azure_tag">azure-storage</field>
    <description>Azure: record from a storage account.</description>
  </rule>

  <rule id="87810" level="2">
    <if_sid>87801</if_sid>
    <field name="Type">^AzureActivity$</field>
    <description>Azure: entry of the activity log.</description>
  </rule>
</group>

<group name="ms-graph,">
  <rule id="99500" level="0" noalert="1">
    <if_sid>98800</if_sid>
    <decoded_as>json</decoded_as>
    <field name="integration">^ms-graph$</field>
    <description>Microsoft Graph: event.</description>
  </rule>

  <rule id="99501" level="3">
    <if_sid>99500</if_sid>
    <field name="ms-graph.relationship">^alerts</field>
    <description>Microsoft Graph: security alert.</description>
  </rule>
</group>

<group name="github,git,">
  <rule id="91100" level="0" noalert="1">
    <if_sid>98800</if_sid>
    <decoded_as>json</decoded_as>
    <field name="integration">^github$</field>
    <description>GitHub: entry of the audit log.</description>
  </rule>
</group>

<group name="gcp,">
  <rule id="65000" level="0" noalert="1">
    <if_sid>98800</if_sid>
    <decoded_as>json</decoded_as>
    <field name="integration">^gcp$</field>
    <description>Google Cloud: event.</description>
  </rule>
</group>
