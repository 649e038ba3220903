# Three nodes and Prometheus on one machine: docker compose -f deploy/compose.yaml up --wait
name: skv

x-node: &node
  image: skv:local
  # The service n1 builds the image. Never pull it: an image of this name in a registry would be someone else's.
  pull_policy: never
  restart: unless-stopped
  # The node needs up to 40 s: sharded-kv.node.hand-over-max for its replicas, and 15 s to close.
  stop_grace_period: 45s
  # The container is healthy once the node is ready to serve. The image's own health check only tests liveness.
  healthcheck:
    test: ["CMD", "skv", "probe", "--ready"]
    interval: 5s
    timeout: 5s
    start_period: 5m

# These nodes have no TLS or login, so their HTTP ports are published on loopback only.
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
