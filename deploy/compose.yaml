# Runs three workers that elect a leader through PostgreSQL, migrate it, and cache its products in Redis.
#
#   dotnet publish Workers -t:PublishContainer
#   dotnet publish Dashboard -t:PublishContainer
#   POSTGRES_PASSWORD=… docker compose -f deploy/compose.yaml up --detach
#
# Every Compose command needs the password, so it is easier to put it into a .env file next to this one.
#
#   http://localhost:8080            the election page, which opens with the link that it prints on every start
#   http://localhost:8081/products   the products from worker-1; the other workers are at 8082 and 8083
#   http://localhost:18888           the Aspire dashboard, which logs a new login link on every start:
#
#   docker compose -f deploy/compose.yaml logs aspire dashboard

x-password: &password ${POSTGRES_PASSWORD:?set POSTGRES_PASSWORD, or write it into the file .env beside compose.yaml}

x-environment: &environment
  ELECTION_STORE: postgres
  ConnectionStrings__postgres: Host=postgres;Username=postgres
  PGPASSWORD: *password
  # Npgsql otherwise tries Kerberos first, and prints an error because the .NET images lack its library.
  PGGSSENCMODE: disable
  OTEL_EXPORTER_OTLP_ENDPOINT: http://aspire:18889
  # In milliseconds. The default of one minute is too coarse to show a failover.
  OTEL_METRIC_EXPORT_INTERVAL: 5000

x-worker-environment: &worker-environment
  <<: *environment
  ConnectionStrings__redis: redis:6379
  OTEL_SERVICE_NAME: worker

x-service: &service
  depends_on:
    postgres:
      condition: service_healthy
    redis:
      condition: service_healthy
    aspire:
      condition: service_started
  read_only: true
  tmpfs: /tmp
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  restart: unless-stopped
  # A stopping leader drains its jobs for up to DRAIN_LIMIT (4 s by default), so the grace period must be longer.
  stop_grace_period: 15s

services:
  postgres:
    image: postgres:18
    environment:
      POSTGRES_PASSWORD: *password
    volumes:
      - postgres-data:/var/lib/postgresql
    healthcheck:
      # The check uses TCP because the server listens only on its Unix socket while the database is initialized.
      test: pg_isready --host=127.0.0.1 --username=postgres
      interval: 2s
      retries: 30
    restart: unless-stopped

  # Redis has no password, so do not publish its port.
  redis:
    image: redis:8
    # Redis keeps the fencing token that rejects a former leader's writes, so a restart must not lose a write.
    command: redis-server --appendonly yes --appendfsync always
    volumes:
      - redis-data:/data
    healthcheck:
      test: redis-cli ping | grep -q PONG
      interval: 2s
      retries: 30
    restart: unless-stopped

  # The OTLP port 18889 accepts telemetry without authentication, so it is not published.
  aspire:
    image: mcr.microsoft.com/aspire/dashboard:17.0.0
    ports:
      - 127.0.0.1:18888:18888
    restart: unless-stopped

  # The worker with the highest priority leads, and takes over again after a restart.
  worker-1:
    <<: *service
    image: aspire-election-worker
    environment:
      <<: *worker-environment
      NODE_ID: worker-1
      NODE_ADDRESS: worker-1
      NODE_PRIORITY: 30
      OTEL_RESOURCE_ATTRIBUTES: service.instance.id=1
    ports:
      - 127.0.0.1:8081:8080

  worker-2:
    <<: *service
    image: aspire-election-worker
    environment:
      <<: *worker-environment
      NODE_ID: worker-2
      NODE_ADDRESS: worker-2
      NODE_PRIORITY: 20
      OTEL_RESOURCE_ATTRIBUTES: service.instance.id=2
    ports:
      - 127.0.0.1:8082:8080

  worker-3:
    <<: *service
    image: aspire-election-worker
    environment:
      <<: *worker-environment
      NODE_ID: worker-3
      NODE_ADDRESS: worker-3
      NODE_PRIORITY: 10
      OTEL_RESOURCE_ATTRIBUTES: service.instance.id=3
    ports:
      - 127.0.0.1:8083:8080

  dashboard:
    <<: *service
    image: aspire-election-dashboard
    environment:
      <<: *environment
      OTEL_SERVICE_NAME: dashboard
      ASPIRE_DASHBOARD_LINK: http://localhost:18888
    ports:
      - 127.0.0.1:8080:8080

volumes:
  postgres-data:
  redis-data:
