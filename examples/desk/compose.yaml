# Three nodes with published ports on one machine: see README.md. Each container gets only its own secret key.
name: desk

x-node: &node
  build: .
  # A secret key must belong to the user who reads it, so the nodes run as the user who made the keys.
  user: ${DESK_USER:?set it to the owner of keys/, as in DESK_USER=$$(id -u)}
  cap_drop: [ALL]
  read_only: true
  restart: unless-stopped
  environment:
    XDG_RUNTIME_DIR: /tmp
  tmpfs: [/tmp]
  extra_hosts: ["desk-host:host-gateway"]
  configs:
    - {source: nodes, target: /desk/containers.toml}
    - {source: public-keys, target: /desk/keys/public.txt}

services:
  feed:
    <<: *node
    command: [feed]
    ports: ["7701:7727/udp", "127.0.0.1:9701:9464"]
    secrets:
      - {source: feed, target: /desk/keys/feed.key}

  strategy-1:
    <<: *node
    command: [strategy-1]
    ports: ["7702:7727/udp", "127.0.0.1:9702:9464"]
    secrets:
      - {source: strategy-1, target: /desk/keys/strategy-1.key}

  gateway:
    <<: *node
    command: [gateway]
    ports: ["7704:7727/udp", "127.0.0.1:9704:9464"]
    secrets:
      - {source: gateway, target: /desk/keys/gateway.key}
    volumes: ["./journals:/desk/journals"]

configs:
  nodes: {file: containers.toml}
  public-keys: {file: keys/public.txt}

secrets:
  feed: {file: keys/feed.key}
  strategy-1: {file: keys/strategy-1.key}
  gateway: {file: keys/gateway.key}
