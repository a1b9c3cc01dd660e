<group name="syslog,sudo,">
  <rule id="5400" level="0">
    <decoded_as>sudo</decoded_as>
    <description>sudo.</description>
  </rule>

  <rule id="5402" level="3">
    <if_sid>5400</if_sid>
    <regex> ; USER=root ; COMMAND=</regex>
    <description>sudo: $(srcuser) ran a command as root.</description>
  </rule>
</group>
