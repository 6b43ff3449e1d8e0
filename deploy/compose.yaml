# Runs PostgreSQL, three workers that elect a leader through it, and the election page at http://localhost:8080.
#
#   dotnet publish Workers -t:PublishContainer
#   dotnet publish Dashboard -t:PublishContainer
#   POSTGRES_PASSWORD=… docker compose -f deploy/compose.yaml up
#
# You can also put the password into a .env file next to this one.

x-password: &password ${POSTGRES_PASSWORD:?set POSTGRES_PASSWORD, or write it into the file .env beside compose.yaml}

x-store: &store
  ConnectionStrings__postgres: Host=postgres;Username=postgres
  PGPASSWORD: *password

x-service: &service
  depends_on:
    postgres:
      condition: service_healthy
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

  # The worker with the highest priority leads, and takes over again after a restart.
  worker-1:
    <<: *service
    image: aspire-election-worker
    environment:
      <<: *store
      NODE_ID: worker-1
      NODE_ADDRESS: worker-1
      NODE_PRIORITY: 30

  worker-2:
    <<: *service
    image: aspire-election-worker
    environment:
      <<: *store
      NODE_ID: worker-2
      NODE_ADDRESS: worker-2
      NODE_PRIORITY: 20

  worker-3:
    <<: *service
    image: aspire-election-worker
    environment:
      <<: *store
      NODE_ID: worker-3
      NODE_ADDRESS: worker-3
      NODE_PRIORITY: 10

  dashboard:
    <<: *service
    image: aspire-election-dashboard
    environment:
      <<: *store
      DASHBOARD_WORKER_HOSTS: worker-1,worker-2,worker-3
    ports:
      - 127.0.0.1:8080:8080

volumes:
  postgres-data:
