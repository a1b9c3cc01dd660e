<!--
  Product: SonicWall
  Send: syslog in the format Default, Enhanced or ArcSight
  Detects: failed and good logins, threats, port scans
-->
<group name="sonicwall,">
  <rule id="97690" level="0" noalert="1">
    <if_sid>98800</if_sid>
    <decoded_as>sonicwall</decoded_as>
    <description>SonicWall: message.</description>
    <group>catch_all,</group>
  </rule>

  <!-- SonicOS also denies logins when its directory is down, or when single sign-on knows no user. -->
  <rule id="97691" level="5">
    <if_sid>97690</if_sid>
    <field name="message" type="pcre2">(?i)^[\w -]*?(?:login (?:denied|fail)|unknown user attempted|XAUTH failed|wrong (?:admin|user) password)(?!.*(?:timeout|configuration|server down|resolution|communication|contact|policy rule|SSO|already|expired))</field>
    <description>SonicWall: failed login of $(dstuser) from $(srcip).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="97692" level="3">
    <if_sid>97690</if_sid>
    <field name="message" type="pcre2">(?i)^[\w -]*?(?:login (?:from an internal zone )?allowed|login successful|successful \w+ (?:user )?login|XAUTH succeeded)</field>
    <description>SonicWall: $(dstuser) logged in from $(srcip).</description>
    <group>authentication_success,pci_dss_10.2.5,nist_800_53_AU.2,hipaa_164.312.b,tsc_CC6.1,</group>
  </rule>

  <rule id="97693" level="6">
    <if_sid>97690</if_sid>
    <field name="message" type="pcre2">(?i)^(?:(?:IPS|Anti-Spyware) (?:Detection|Prevention) Alert|Gateway Anti-Virus Alert|Probable [\w ]*scan|[\w ]*scan probable|(?:Land|Smurf|Ping of death)[\w ]* (?:dropped|blocked)|Suspected botnet|Botnet \w+ blocked)</field>
    <description>SonicWall: $(message)</description>
    <group>ids,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="97694" level="2">
    <if_sid>97690</if_sid>
    <field name="message" type="pcre2">(?i)^(?:TCP connection|(?:TCP|UDP|ICMP(?:v6)?) packets|(?:UDP|ICMP(?:v6)?) packet|Web (?:access )?request|Unknown protocol) drop</field>
    <description>SonicWall: blocked a connection from $(srcip).</description>
    <group>firewall_drop,nist_800_53_SC.7,</group>
  </rule>

  <rule id="98260" level="2">
    <if_sid>97690</if_sid>
    <field name="message" type="pcre2">(?i)^Application Control (?:Detection|Prevention) Alert</field>
    <description>SonicWall: $(message)</description>
  </rule>

  <rule id="97695" level="10" frequency="18" timeframe="45" ignore="240">
    <if_matched_sid>97694</if_matched_sid>
    <same_srcip />
    <description>SonicWall: $(srcip) scans many ports or hosts.</description>
    <info>Means: The firewall has blocked many connections from one address, as when somebody searches for open ports.</info>
    <info>Check: See whether the address is inside your network; scans from the internet are common.</info>
    <info>Do: If it is inside and isn't your own scanner, find that machine and check it for malware or a wrong setting.</info>
    <mitre><id>T1595.001</id></mitre>
    <group>multiple_drops,distinct_targets,ignore_per_key,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="98293" level="0" accuracy="0" noalert="1">
    <if_sid>97690</if_sid>
    <field name="message" type="pcre2">(?i)^(?:Connection (?:Opened|Closed)|Web site hit|Syslog Website Accessed|(?:TCP|UDP|ICMP) packet allowed|DHCP |IKEv2 (?:Send|Received) Dead Peer|Assigned IP address)</field>
    <description>SonicWall: allowed traffic or a lease.</description>
    <group>routine,</group>
  </rule>
</group>
