# Three nodes and Prometheus on one machine: docker compose -f deploy/compose.yaml up --wait
name: skv

x-node: &node
  image: skv:local
  # The image is built here, by n1. A registry's image of the same name would be a stranger's.
  pull_policy: never
  restart: unless-stopped
  # The node stops within 15 s by itself: leaderships, flush, locks.
  stop_grace_period: 20s
  # Healthy once it serves. The image's own check asks only whether it lives.
  healthcheck:
    test: ["CMD", "bash", "-c", "exec 3<>/dev/tcp/127.0.0.1/8080; printf 'GET /healthz/ready HTTP/1.0\\r\\n\\r\\n' >&3; read -r _ code _ <&3; [ \"$$code\" = 200 ]"]
    interval: 5s
    timeout: 5s
    start_period: 5m

# HTTP has neither login nor encryption: its ports are this machine's alone.
services:
  n1:
    <<: *node
    # Only one service builds: parallel builds of one tag can fail. Compose builds before it creates any container.
    build:
      context: ..
      dockerfile: deploy/container/Dockerfile
    hostname: n1
    ports: ["127.0.0.1:8081:8080"]
    volumes: ["n1:/var/lib/skv"]
  n2:
    <<: *node
    hostname: n2
    ports: ["127.0.0.1:8082:8080"]
    volumes: ["n2:/var/lib/skv"]
  n3:
    <<: *node
    hostname: n3
    ports: ["127.0.0.1:8083:8080"]
    volumes: ["n3:/var/lib/skv"]

  prometheus:
    image: prom/prometheus:v3.5.0
    command: ["--config.file=/etc/skv/prometheus.yaml", "--storage.tsdb.path=/prometheus"]
    restart: unless-stopped
    ports: ["127.0.0.1:9090:9090"]
    volumes: ["./monitoring:/etc/skv:ro", "prometheus:/prometheus"]

volumes:
  n1:
  n2:
  n3:
  prometheus:
