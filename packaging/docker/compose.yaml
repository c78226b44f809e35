# A validator with settlement and a prover; docs/operate/services.md explains it.
name: tandem

x-tandem: &tandem
  image: tandem
  # The owner of ./home and ./password.
  user: "${OWNER:-1000:1000}"
  volumes: ["./home:/var/lib/tandem"]
  environment:
    CREDENTIALS_DIRECTORY: /run/secrets
  # on-failure would leave it down after a reboot.  A safety halt is stored, and ends each later start at once.
  restart: unless-stopped
  # Process 1 would ignore a SIGTERM that comes before its handler.
  init: true
  # A node finishes the calls that have begun, and a worker waits a minute for a job store that hangs.
  stop_grace_period: 100s
  read_only: true
  tmpfs: ["/tmp"]
  cap_drop: ["ALL"]
  security_opt: ["no-new-privileges:true"]
  ulimits: {nofile: 65536, core: 0}

services:
  node:
    <<: *tandem
    command: ["start"]
    secrets: ["password"]
    ports: ["30645:30645", "127.0.0.1:8645:8645", "127.0.0.1:8646:8646", "127.0.0.1:9645:9645"]
    healthcheck:
      test: ["CMD", "tandem", "status", "--ready", "--ops.listen=127.0.0.1:9645"]
      interval: 30s
      start_period: 10m

  settle:
    <<: *tandem
    command: ["settle"]
    secrets: ["password"]
    depends_on: ["node"]

  prover:
    <<: *tandem
    command: ["prover", "work"]
    cpu_shares: 64
    depends_on: ["node"]

secrets:
  password:
    file: ./password
