<group name="cluster_health,">
  <rule id="180" level="0" noalert="1">
    <description>The cluster reports on its own health.</description>
  </rule>

  <rule id="181" level="12">
    <if_sid>180</if_sid>
    <field name="cluster_health.severity">^critical$</field>
    <field name="cluster_health.state">^began$|^happened$</field>
    <options>alert_by_email</options>
    <description>$(cluster_health.summary)</description>
    <info>Means: Testudo itself has a critical problem, so it may miss attacks or fail to tell you of them.</info>
    <info>Check: Run 'testudo status' to see whether the problem still exists.</info>
    <info>Do: Follow the remedy in the alert's log; 'testudo doctor' has the steps for all current problems.</info>
  </rule>

  <rule id="182" level="12">
    <if_sid>180</if_sid>
    <field name="cluster_health.severity">^critical$</field>
    <field name="cluster_health.state">^ended$</field>
    <options>alert_by_email</options>
    <description>$(cluster_health.summary)</description>
    <info>Means: A critical problem of Testudo itself has ended.</info>
    <info>Check: Run 'testudo status' to see that all is well, and 'testudo alerts gaps' to see whether alerts were lost.</info>
    <info>Do: If the problem keeps returning, remove its cause with the remedy in the alert that announced it.</info>
  </rule>

  <rule id="183" level="8">
    <if_sid>180</if_sid>
    <field name="cluster_health.severity">^warning$</field>
    <field name="cluster_health.state">^began$|^happened$</field>
    <options>alert_by_email</options>
    <description>$(cluster_health.summary)</description>
  </rule>

  <rule id="184" level="8">
    <if_sid>180</if_sid>
    <field name="cluster_health.severity">^warning$</field>
    <field name="cluster_health.state">^ended$</field>
    <options>alert_by_email</options>
    <description>$(cluster_health.summary)</description>
  </rule>

  <rule id="185" level="3">
    <if_sid>180</if_sid>
    <field name="cluster_health.severity">^note$</field>
    <field name="cluster_health.state">^began$|^happened$</field>
    <description>$(cluster_health.summary)</description>
  </rule>

  <rule id="186" level="3">
    <if_sid>180</if_sid>
    <field name="cluster_health.severity">^note$</field>
    <field name="cluster_health.state">^ended$</field>
    <description>$(cluster_health.summary)</description>
  </rule>
</group>
