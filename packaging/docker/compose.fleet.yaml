# Moves the proving jobs to PostgreSQL, where any number of workers reach them; docs/operate/services.md explains it.
x-queue: &queue
  TANDEM_PROVER_QUEUE: postgresql://tandem@jobs/postgres
  PGPASSWORD: "${JOBS_PASSWORD:?put JOBS_PASSWORD into the file .env}"

x-after-jobs: &after-jobs
  jobs: {condition: service_healthy}

services:
  jobs:
    image: "${POSTGRES_IMAGE:-postgres:18}"
    # The default of 100 would serve only a few GPUs.
    command: ["-c", "max_connections=1000"]
    environment:
      POSTGRES_USER: tandem
      POSTGRES_PASSWORD: "${JOBS_PASSWORD}"
    volumes: ["jobs:/var/lib/postgresql"]
    ports: ["${JOBS_ADDRESS:-127.0.0.1}:5432:5432"]
    restart: unless-stopped
    healthcheck:
      test: ["CMD", "pg_isready", "--host=127.0.0.1", "--username=tandem", "--dbname=postgres"]
      interval: 5s
      start_period: 1m

  settle:
    environment: *queue
    depends_on: *after-jobs

  prover:
    command: ["prover", "work", "--listen", "0.0.0.0:9647"]
    environment: *queue
    depends_on: *after-jobs

  fleet:
    extends: {file: compose.yaml, service: prover}
    command: ["prover", "fleet", "serve"]
    environment: *queue
    depends_on: *after-jobs
    ports: ["127.0.0.1:9646:9645"]

volumes:
  jobs:
