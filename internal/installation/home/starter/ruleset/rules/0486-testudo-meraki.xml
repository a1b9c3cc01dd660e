<!--
  Product: Cisco Meraki MX, MR, MS
  Send: syslog with the roles for event logs, security events and flows
  Detects: failed and good logins by VPN, 802.1X and splash page, threats, malware, imitated networks,
    port scans
  Basis: the maker's document for the header and flows; memory for the rest
-->
<group name="cisco,meraki,">
  <rule id="97825" level="0" noalert="1">
    <if_sid>98800</if_sid>
    <decoded_as>meraki</decoded_as>
    <description>Meraki: message.</description>
    <group>catch_all,</group>
  </rule>

  <rule id="97826" level="5">
    <if_sid>97825</if_sid>
    <id type="pcre2">^(?:anyconnect_vpn_auth_failure|8021x_eap_failure)$</id>
    <description>Meraki: failed login of $(dstuser) from $(srcip).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="97827" level="3">
    <if_sid>97825</if_sid>
    <id type="pcre2">^(?:anyconnect_vpn_(?:auth|connection)_success|(?:anyconnect|client)_vpn_connect|8021x_auth|8021x_eap_success|splash_auth)$</id>
    <description>Meraki: $(dstuser) logged in from $(srcip).</description>
    <group>authentication_success,pci_dss_10.2.5,nist_800_53_AU.2,hipaa_164.312.b,tsc_CC6.1,</group>
  </rule>

  <rule id="97828" level="6">
    <if_sid>97825</if_sid>
    <id type="pcre2">^(?:ids-alerts|security_event)$</id>
    <field name="message" type="pcre2">^(?:ids_alerted )?signature=</field>
    <description>Meraki: threat from $(srcip): $(threat)</description>
    <group>ids,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="97829" level="8">
    <if_sid>97825</if_sid>
    <id type="pcre2">^security_event$</id>
    <field name="message" type="pcre2">^security_filtering_.* disposition=malicious</field>
    <description>Meraki: found the malware $(threat).</description>
    <group>virus,nist_800_53_SI.3,</group>
  </rule>

  <rule id="97830" level="6">
    <if_sid>97825</if_sid>
    <id type="pcre2">^ssid_spoofing_detected$</id>
    <description>Meraki: another access point imitates a network.</description>
    <group>ids,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="97831" level="2">
    <if_sid>97825</if_sid>
    <action type="pcre2">(?i)^(?:1|deny|blocked)$</action>
    <description>Meraki: blocked a connection from $(srcip).</description>
    <group>firewall_drop,nist_800_53_SC.7,</group>
  </rule>

  <rule id="97832" level="10" frequency="18" timeframe="45" ignore="240">
    <if_matched_sid>97831</if_matched_sid>
    <same_srcip />
    <description>Meraki: $(srcip) scans many ports or hosts.</description>
    <info>Means: The firewall has blocked many connections from one address, as when somebody searches for open ports.</info>
    <info>Check: See whether the address is inside your network; scans from the internet are common.</info>
    <info>Do: If it is inside and isn't your own scanner, find that machine and check it for malware or a wrong setting.</info>
    <mitre><id>T1595.001</id></mitre>
    <group>multiple_drops,distinct_targets,ignore_per_key,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="97893" level="0" accuracy="0" noalert="1">
    <if_sid>97825</if_sid>
    <id type="pcre2">^(?:flows|\w*firewall|ip_flow_\w+|urls|dhcp|content_filtering_block|(?:dis)?association|wpa_(?:de)?auth|8021x_(?:client_)?deauth|vpn_connectivity_change|(?:anyconnect|client)_vpn_disconnect|rogue_ssid_detected)$</id>
    <description>Meraki: traffic, a lease or a wireless client.</description>
    <group>routine,</group>
  </rule>
</group>
