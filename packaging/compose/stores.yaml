# Gives the nodes keys for the sections bucket and backup of settings/testudo.yaml:
# docker compose -f compose.yaml -f stores.yaml up -d
# Put bucket.keys and backup.keys into ./stores, with group 10001 and mode 0640.
x-node: &node
  volumes: ["./stores:/run/secrets/stores:ro,z"]

services:
  node1: *node
  node2: *node
  node3: *node
