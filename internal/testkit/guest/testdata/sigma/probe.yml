title: Imported Sigma rule
id: 0c6f3f52-7a0e-4d55-9c5e-3d1b8a6e2f10
status: stable
level: high
logsource: {product: linux, service: sshd}
detection:
  keywords: [sigma-probe]
  condition: keywords
