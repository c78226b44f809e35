# Gives the prover all of the host's GPUs; docs/operate/services.md explains it.
services:
  prover:
    environment:
      NVIDIA_DRIVER_CAPABILITIES: compute,utility
      # It exits without a GPU, where the default would prove on the CPU.
      TANDEM_PROVER_MODE: cuda
    deploy:
      resources:
        reservations:
          devices:
            - {driver: nvidia, count: all, capabilities: [gpu]}
