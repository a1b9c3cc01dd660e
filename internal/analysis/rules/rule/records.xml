<group name="testudo_record,">
  <rule id="190" level="0" noalert="1">
    <description>Testudo records a login or a change.</description>
  </rule>

  <rule id="191" level="3">
    <if_sid>190</if_sid>
    <field name="testudo_record.kind">^login$</field>
    <field name="testudo_record.outcome">^success$</field>
    <description>$(testudo_record.summary)</description>
    <group>authentication_success,pci_dss_10.2.5,</group>
  </rule>

  <rule id="192" level="5">
    <if_sid>190</if_sid>
    <field name="testudo_record.kind">^login$</field>
    <field name="testudo_record.outcome">^failure$|^denied$</field>
    <description>$(testudo_record.summary)</description>
    <group>authentication_failed,pci_dss_10.2.4,</group>
  </rule>

  <rule id="193" level="10" frequency="8" timeframe="120">
    <if_matched_sid>192</if_matched_sid>
    <same_srcip/>
    <description>Password guessing at Testudo by $(srcip).</description>
    <info>Means: One address has failed to log in to Testudo many times, as in password guessing.</info>
    <info>Check: See whether the address is a script of yours with an outdated password, and whether it has logged in since.</info>
    <info>Do: Change a guessed password with 'testudo users password', and open Testudo's API only to your own network.</info>
    <group>authentication_failures,pci_dss_10.2.4,</group>
  </rule>

  <rule id="194" level="3">
    <if_sid>190</if_sid>
    <field name="testudo_record.kind">^change$</field>
    <field name="testudo_record.outcome">^success$|^partial$|^unknown$</field>
    <description>$(testudo_record.summary)</description>
    <group>pci_dss_10.2.2,</group>
  </rule>

  <rule id="195" level="5">
    <if_sid>190</if_sid>
    <field name="testudo_record.kind">^access$</field>
    <field name="testudo_record.outcome">^success$|^partial$|^unknown$</field>
    <description>$(testudo_record.summary)</description>
    <group>pci_dss_10.2.5,</group>
  </rule>

  <rule id="196" level="7">
    <if_sid>190</if_sid>
    <field name="testudo_record.kind">^sensitive$</field>
    <field name="testudo_record.outcome">^success$|^partial$|^unknown$</field>
    <description>$(testudo_record.summary)</description>
    <group>pci_dss_10.2.2,</group>
  </rule>

  <rule id="197" level="10">
    <if_sid>190</if_sid>
    <field name="testudo_record.kind">^administrator$</field>
    <field name="testudo_record.outcome">^success$|^partial$|^unknown$</field>
    <description>$(testudo_record.summary)</description>
    <info>Means: A change lets somebody manage Testudo's users, and so gain full control of it and of your agents.</info>
    <info>Check: Ask the named user whether they made the change; 'testudo users list' shows who has which roles.</info>
    <info>Do: If not, undo the change, and give that user a new password with 'testudo users password'.</info>
    <group>pci_dss_10.2.5,</group>
  </rule>

  <rule id="189" level="10">
    <if_sid>190</if_sid>
    <field name="testudo_record.kind">^anonymous$</field>
    <description>$(testudo_record.summary)</description>
    <info>Means: A machine enrolled without a password or client certificate, and can now send events and read the files of the group default.</info>
    <info>Check: See whether the agent's name and IP address belong to one of your hosts.</info>
    <info>Do: If not, remove the agent, and require a password with 'testudo config set enrolment.password'.</info>
    <group>pci_dss_10.2.5,</group>
  </rule>

  <rule id="198" level="4">
    <if_sid>190</if_sid>
    <field name="testudo_record.kind">^change$|^access$|^sensitive$|^administrator$</field>
    <field name="testudo_record.outcome">^failure$|^denied$</field>
    <description>$(testudo_record.summary)</description>
    <group>pci_dss_10.2.2,</group>
  </rule>

  <rule id="199" level="5">
    <if_sid>190</if_sid>
    <field name="testudo_record.kind">^omitted$</field>
    <description>$(testudo_record.summary)</description>
  </rule>
</group>
