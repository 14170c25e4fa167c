# Three nodes behind Caddy, at http://localhost:8080 and https://localhost. See docs/reference/containers.md.
#   docker compose up --wait
#   docker compose exec a registry-admin grant me --right write
name: hypertools

x-tool: &tool
  image: localhost/hypertools
  pull_policy: never
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: [no-new-privileges]

x-node: &node
  <<: *tool
  command: registry-admin run --cluster a,b,c --cluster-secret /secret/cluster --drives --http 0.0.0.0:8080
  depends_on:
    secret: {condition: service_completed_successfully}
  restart: unless-stopped
  # A node gives open calls 30 seconds.
  stop_grace_period: 45s
  # Podman's default format for images has no place for the check of the Containerfile.
  healthcheck:
    test: [CMD, curl, -fsS, --noproxy, "*", "http://127.0.0.1:8080/ready"]
    interval: 10s
    timeout: 5s
    start_period: 5m

services:
  # Makes the secret with which the nodes recognize each other, unless it exists.
  secret:
    <<: *tool
    build:
      context: .
      dockerfile: Containerfile
      args:
        ARCHIVE: ${ARCHIVE:-}
    command: [sh, -c, "umask 077; test -s /data/cluster || head -c 32 /dev/urandom | base64 >/data/cluster"]
    network_mode: none
    volumes: ["secret:/data"]
  a:
    <<: *node
    hostname: a
    # One node backs up the whole cluster. With its secrets, a restored cluster keeps its key, history and trash.
    command: >-
      registry-admin run --cluster a,b,c --cluster-secret /secret/cluster --drives --http 0.0.0.0:8080
      --backup /backups/hub --backup-secrets --keep-backups 30d
    volumes: ["data-a:/data", "secret:/secret:ro", "backups:/backups"]
  b:
    <<: *node
    hostname: b
    volumes: ["data-b:/data", "secret:/secret:ro"]
  c:
    <<: *node
    hostname: c
    volumes: ["data-c:/data", "secret:/secret:ro"]
  caddy:
    image: caddy:2
    restart: unless-stopped
    environment:
      DOMAIN: ${DOMAIN:-localhost}
    ports: ["127.0.0.1:8080:8080", "${HTTPS_PORT:-443}:443"]
    volumes: ["./packaging/Caddyfile:/etc/caddy/Caddyfile:ro,z", "caddy:/data"]

# A name of one letter would be taken for a drive of Windows.
volumes:
  secret:
  data-a:
  data-b:
  data-c:
  backups:
  caddy:
