<!--
  Product: VMware vCenter
  Send: syslog, set up in the appliance's management interface; optionally `audit_events.log` of single sign-on
  Detects: failed and good logins at the API, single sign-on and the appliance, locked and changed accounts, changed permissions, new administrators, SSH or the shell turned on at a host
  Basis: memory; the maker's SDK for the events' types and the text of a login
-->
<group name="vmware,vmware-vcenter,">
  <rule id="98330" level="0" noalert="1">
    <if_sid>98800</if_sid>
    <decoded_as>vmware-vcenter</decoded_as>
    <description>vCenter: event.</description>
    <group>catch_all,</group>
  </rule>

  <rule id="98331" level="0" noalert="1">
    <if_sid>98800</if_sid>
    <decoded_as>vmware-sso</decoded_as>
    <description>vCenter: audit record of single sign-on.</description>
  </rule>

  <rule id="98332" level="5">
    <if_sid>98331</if_sid>
    <field name="type" type="pcre2">\.LoginFailure$</field>
    <description>vCenter: single sign-on refused $(dstuser).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <!-- vCenter's own services, monitoring and backup programs log in all day. -->
  <rule id="98333" level="2">
    <if_sid>98331</if_sid>
    <field name="type" type="pcre2">\.LoginSuccess$</field>
    <description>vCenter: single sign-on accepted $(dstuser).</description>
    <group>authentication_success,pci_dss_10.2.5,nist_800_53_AU.2,hipaa_164.312.b,tsc_CC6.1,</group>
  </rule>

  <rule id="98334" level="4">
    <if_sid>98331</if_sid>
    <field name="type" type="pcre2">(?:Management|Policy)$</field>
    <description>vCenter: $(dstuser) changed single sign-on: $(description)</description>
    <group>account_changed,pci_dss_8.1.2,nist_800_53_AC.2,</group>
  </rule>

  <rule id="98335" level="10">
    <if_sid>98334</if_sid>
    <field name="description" type="pcre2">^Add.* to (?:local )?group '?Administrators\b</field>
    <description>vCenter: $(dstuser) added an administrator: $(description)</description>
    <info>Means: An account became an administrator of vCenter, which controls your virtual machines.</info>
    <info>Check: Ask your administrators whether one of them made this change, and for whom.</info>
    <info>Do: If not, take the account out of the group, change the password of the account that made the change, and review what both did.</info>
    <mitre><id>T1098</id></mitre>
    <group>admin_added,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="98336" level="5">
    <if_sid>98330</if_sid>
    <id type="pcre2">^(?:BadUsernameSession|NoAccessUser)Event$</id>
    <description>vCenter: failed login of $(dstuser).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="98337" level="5">
    <if_sid>98330</if_sid>
    <id type="pcre2">^EventEx$</id>
    <field name="message" type="pcre2">^Failed login </field>
    <description>vCenter: failed login of $(dstuser) at single sign-on.</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <!-- The event is an echo only if the audit log has just reported the attempt. -->
  <rule id="98338" level="5" frequency="2" timeframe="120">
    <if_sid>98337</if_sid>
    <if_matched_sid>98332</if_matched_sid>
    <same_srcip />
    <description>vCenter: second line about a failed login from $(srcip).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,authentication_echo,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="98339" level="2">
    <if_sid>98330</if_sid>
    <id type="pcre2">^(?:UserLoginSessionEvent|EventEx)$</id>
    <field name="message" type="pcre2">^User .* logged in\b|^Successful login </field>
    <description>vCenter: $(dstuser) logged in.</description>
    <group>authentication_success,pci_dss_10.2.5,nist_800_53_AU.2,hipaa_164.312.b,tsc_CC6.1,</group>
  </rule>

  <rule id="98340" level="7">
    <if_sid>98330</if_sid>
    <id type="pcre2">^(?:Permission|Role)(?:Added|Updated|Removed)Event$</id>
    <description>vCenter: $(message)</description>
    <group>config_changed,nist_800_53_CM.3,</group>
  </rule>

  <rule id="98341" level="10">
    <if_sid>98340</if_sid>
    <id type="pcre2">^Permission(?:Added|Updated)Event$</id>
    <field name="message" type="pcre2">^Permission created .* role is '?Admin(?:istrator)?'?,|to role '?Admin(?:istrator)?\b(?! \w)</field>
    <description>vCenter: $(dstuser) granted the role Administrator.</description>
    <info>Means: An account or group was given full control of vCenter, or of a part of it.</info>
    <info>Check: Ask your administrators whether one of them made this change, and for whom.</info>
    <info>Do: If not, remove the permission, change the password of the account that made the change, and review what both did.</info>
    <mitre><id>T1098</id></mitre>
    <group>admin_added,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="98342" level="4">
    <if_sid>98330</if_sid>
    <id type="pcre2">^(?:Account(?:Created|Updated|Removed)|VimAccountPasswordChanged)Event$</id>
    <description>vCenter: $(message)</description>
    <group>account_changed,pci_dss_8.1.2,nist_800_53_AC.2,</group>
  </rule>

  <rule id="98343" level="4">
    <if_sid>98330</if_sid>
    <field name="message" type="pcre2">^(?:SSH|The ESXi command line shell|ESXi Shell|Administrator access)[\w ]* has been enabled</field>
    <description>vCenter: $(message)</description>
    <group>config_changed,nist_800_53_CM.3,</group>
  </rule>

  <rule id="98344" level="6">
    <if_sid>98800</if_sid>
    <decoded_as>vmware-directory</decoded_as>
    <description>vCenter: locked the account $(dstuser) after failed logins.</description>
    <mitre><id>T1110</id></mitre>
    <group>account_locked,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="98345" level="0" noalert="1">
    <if_sid>98800</if_sid>
    <decoded_as>vmware-appliance</decoded_as>
    <protocol type="pcre2">^POST$</protocol>
    <url type="pcre2">^/(?:rest/com/vmware/cis|api)/session$</url>
    <description>vCenter: login request at the appliance.</description>
  </rule>

  <rule id="98346" level="5">
    <if_sid>98345</if_sid>
    <id type="pcre2">^40[13]$</id>
    <description>vCenter: failed login at the appliance from $(srcip).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="98347" level="3">
    <if_sid>98345</if_sid>
    <id type="pcre2">^20[01]$</id>
    <description>vCenter: login at the appliance from $(srcip).</description>
    <group>authentication_success,pci_dss_10.2.5,nist_800_53_AU.2,hipaa_164.312.b,tsc_CC6.1,</group>
  </rule>

  <rule id="98348" level="0" accuracy="0" noalert="1">
    <if_sid>98330</if_sid>
    <id type="pcre2">^(?:UserLogoutSession|Task|Alarm\w+|Drs\w+|Vm\w+|ScheduledTask\w+)Event$</id>
    <description>vCenter: task, alarm or change of a guest.</description>
    <group>routine,</group>
  </rule>
</group>
