# One node, and an OpenTelemetry Collector that sends to it. See docs/install.md#docker-compose.
name: openwit

services:
  openwit:
    build:
      context: ../..
      dockerfile: packaging/docker/Dockerfile
    environment:
      # The node publishes no port. Turn on tokens before you publish one, or add a service that you do not trust.
      OPENWIT_SECURITY__ALLOW_UNAUTHENTICATED: "true"
      OPENWIT_MEMORY__MAX_MEMORY_GB: "2"
    # The memory plan, and room for a command that `docker compose exec` runs.
    mem_limit: 2304m
    volumes:
      - data:/var/lib/openwit
    tmpfs:
      # The node unpacks native libraries here.
      - /tmp:exec
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges=true"]
    healthcheck:
      # The image has no curl.
      test:
        - CMD
        - bash
        - -c
        - >-
          exec 3<>/dev/tcp/127.0.0.1/9601
          && printf 'GET /health/ready HTTP/1.0\r\n\r\n' >&3
          && grep -q '^HTTP/1.. 200' <&3
      interval: 5s
      start_period: 5m
    stop_grace_period: 60s
    restart: unless-stopped

  collector:
    image: otel/opentelemetry-collector:0.161.0
    command: [--config, /etc/otelcol/collector.yaml]
    volumes:
      - ./collector.yaml:/etc/otelcol/collector.yaml:ro
    ports:
      - 127.0.0.1:4317:4317
      - 127.0.0.1:4318:4318
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges=true"]
    depends_on:
      openwit: {condition: service_healthy}
    restart: unless-stopped

volumes:
  data:
