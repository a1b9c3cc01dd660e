<!--
  Product: Snort
  Send: the `fast` alert file
  Detects: its alerts
-->
<!--
  Product: Squid
  Send: `access.log` in the native format, as a file or by syslog
  Detects: failed logins, forbidden requests
-->
<!-- Alerts of Snort and Suricata, Squid's access log, and Windows events in the
     text format. -->
<group name="ids,">

  <rule id="20101" level="6">
    <category>ids</category>
    <description>IDS: $(signature)</description>
    <group>pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

</group>

<group name="squid,">

  <rule id="35000" level="0">
    <category>squid</category>
    <description>Request to a proxy.</description>
  </rule>

  <rule id="35005" level="5">
    <if_sid>35000</if_sid>
    <id>^403$</id>
    <description>Squid: a request of $(srcip) was forbidden.</description>
    <group>access_denied,obeys_trust,</group>
  </rule>

  <!-- Without a user, status 407 only asks for the password. -->
  <rule id="97250" level="5">
    <if_sid>35000</if_sid>
    <id>^407$</id>
    <user type="pcre2">.</user>
    <description>Squid: the login of $(dstuser) failed.</description>
    <mitre>
      <id>T1110.001</id>
    </mitre>
    <group>authentication_failed,pci_dss_10.2.4,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.7,tsc_CC6.1,</group>
  </rule>

</group>

<group name="windows,">

  <rule id="18100" level="0">
    <category>windows</category>
    <description>Windows event in the text format.</description>
    <group>catch_all,</group>
  </rule>

  <rule id="18103" level="5">
    <if_sid>18100</if_sid>
    <status>^ERROR$</status>
    <description>Windows: error $(id) of $(extra_data).</description>
    <group>system_error,</group>
  </rule>

</group>
