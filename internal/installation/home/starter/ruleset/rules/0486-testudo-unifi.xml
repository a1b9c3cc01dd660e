<!--
  Product: UniFi
  Send: *Activity Logging* to a SIEM server, and the gateway's syslog
  Detects: administrators' logins, configuration changes, threats, port scans
-->
<group name="unifi,">
  <rule id="98900" level="0" noalert="1">
    <if_sid>98800</if_sid>
    <decoded_as>unifi</decoded_as>
    <description>UniFi: activity.</description>
    <group>catch_all,</group>
  </rule>

  <rule id="98901" level="3">
    <if_sid>98900</if_sid>
    <field name="cef.name">^Admin Accessed|^Network Accessed</field>
    <description>UniFi: $(cef.ext.UNIFIadmin) logged in from $(srcip).</description>
    <group>authentication_success,pci_dss_10.2.5,nist_800_53_AU.2,hipaa_164.312.b,tsc_CC6.1,</group>
  </rule>

  <rule id="98902" level="7">
    <if_sid>98900</if_sid>
    <field name="cef.name">^Config |^Admin Made Config</field>
    <description>UniFi: $(cef.ext.msg)</description>
    <group>config_changed,nist_800_53_CM.3,</group>
  </rule>

  <rule id="98903" level="8">
    <if_sid>98900</if_sid>
    <field name="cef.name">^Threat Detected|^Honeypot</field>
    <description>UniFi: $(cef.name) from $(srcip): $(cef.ext.UNIFIipsSignature)</description>
    <group>ids,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="98904" level="6">
    <if_sid>98903</if_sid>
    <field name="cef.name">Blocked$</field>
    <description>UniFi: stopped a threat from $(srcip): $(cef.ext.UNIFIipsSignature)</description>
    <group>ids,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="98905" level="0" noalert="1">
    <if_sid>98800</if_sid>
    <decoded_as>unifi-firewall</decoded_as>
    <description>UniFi: packet.</description>
  </rule>

  <!-- Some gateways log as the kernel, whose decoder takes the whole label for the action. -->
  <rule id="98906" level="2" accuracy="0">
    <if_sid>98905, 4100, 98250</if_sid>
    <action type="pcre2">^[DRB]$|^\w+-[DRB]-\d</action>
    <description>UniFi: blocked a connection from $(srcip).</description>
    <group>firewall_drop,nist_800_53_SC.7,</group>
  </rule>

  <rule id="98907" level="10" frequency="18" timeframe="45" ignore="240">
    <if_matched_sid>98906</if_matched_sid>
    <same_srcip />
    <description>UniFi: $(srcip) scans many ports or hosts.</description>
    <info>Means: The firewall has blocked many connections from one address, as when somebody searches for open ports.</info>
    <info>Check: See whether the address is inside your network; scans from the internet are common.</info>
    <info>Do: If it is inside and isn't your own scanner, find that machine and check it for malware or a wrong setting.</info>
    <mitre><id>T1595.001</id></mitre>
    <group>multiple_drops,distinct_targets,ignore_per_key,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="97685" level="0" noalert="1">
    <if_sid>98800</if_sid>
    <decoded_as>unifi-dropbear</decoded_as>
    <description>UniFi: message of a device's SSH server.</description>
  </rule>

  <rule id="97686" level="5">
    <if_sid>97685</if_sid>
    <action type="osmatch">^Bad password|^Login attempt</action>
    <description>UniFi: failed SSH login from $(srcip).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="97687" level="3">
    <if_sid>97685</if_sid>
    <action type="osmatch">succeeded$</action>
    <description>UniFi: $(dstuser) logged in by SSH from $(srcip).</description>
    <group>authentication_success,pci_dss_10.2.5,nist_800_53_AU.2,hipaa_164.312.b,tsc_CC6.1,</group>
  </rule>

  <rule id="98291" level="0" accuracy="0" noalert="1">
    <if_sid>98900</if_sid>
    <field name="cef.name" type="pcre2">^(?:(?:WiFi|Wired) Client (?:Connected|Disconnected|Roamed)|Device (?:Updated|Adopted))</field>
    <description>UniFi: a client comes or goes.</description>
    <group>routine,</group>
  </rule>
</group>
