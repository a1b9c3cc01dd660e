<!--
  Product: HAProxy
  Send: its log in the HTTP, TCP or default format; the web rules need `option httplog`
  Detects: scans, web attacks, servers that are down, password guessing as twelve 401s for
    one path in 100 seconds (except on the paths of Git, registries and health checks)
  Basis: the real program
-->
<group name="haproxy,">
  <rule id="97230" level="0">
    <if_sid>98800</if_sid>
    <decoded_as>haproxy</decoded_as>
    <description>HAProxy: message.</description>
  </rule>

  <rule id="97231" level="4">
    <if_sid>97230</if_sid>
    <regex type="pcre2">^(?:Backup )?Server \S+ is DOWN</regex>
    <description>HAProxy: a server is down.</description>
    <group>service_availability,</group>
  </rule>

  <rule id="97232" level="6">
    <if_sid>97230</if_sid>
    <regex type="pcre2">^(?:backend|proxy) \S+ has no server available</regex>
    <description>HAProxy: all servers of a backend are down.</description>
    <group>service_availability,</group>
  </rule>

  <!--
    The log doesn't tell a first challenge from a wrong password. Git and registry clients
    get a challenge for every fetch, as health checks do, so their paths don't count.
  -->
  <rule id="97233" level="2">
    <if_sid>97201, 97204</if_sid>
    <decoded_as>haproxy</decoded_as>
    <field name="web.path" type="pcre2" negate="yes">/info/refs$|^/v2/(?:$|.+/(?:manifests|blobs|tags)/)|/(?:health(?:z|check)?|livez|readyz?|ping|status|metrics)$</field>
    <description>HAProxy: a request lacks a valid password.</description>
  </rule>

  <!-- A client that polls another path every ten seconds stays below this rate. -->
  <rule id="97234" level="10" frequency="12" timeframe="100">
    <if_matched_sid>97233</if_matched_sid>
    <same_srcip />
    <same_field>web.path</same_field>
    <description>HAProxy: $(srcip) guesses passwords.</description>
    <info>Means: One address keeps asking for a protected page without a valid password.</info>
    <info>Check: See whether the address is a program of yours with an outdated password, and whether its later requests got status 200.</info>
    <info>Do: Correct your own program, or else block the address and change the password if it got in.</info>
    <mitre>
      <id>T1110.001</id>
    </mitre>
    <group>authentication_failures,pci_dss_10.2.4,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.7,tsc_CC6.1,</group>
  </rule>

  <rule id="97235" level="7">
    <if_sid>97230</if_sid>
    <regex type="pcre2">^[^"{]*No space left on device</regex>
    <description>HAProxy: the disk is full.</description>
    <group>low_diskspace,</group>
  </rule>
</group>
