# The Debian packages as an image; docs/operate/containers.md explains it.
#
#     make deb
#     docker build -t tandem -f packaging/docker/Dockerfile build/deb
FROM debian:12-slim

COPY tandem*.deb /tmp/
RUN apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends /tmp/tandem*.deb \
 && rm -rf /tmp/tandem*.deb /var/lib/apt/lists/*

# A published port reaches a container from outside its loopback.
ENV TANDEM_HOME=/var/lib/tandem \
    TANDEM_P2P_LISTEN=0.0.0.0:30645 \
    TANDEM_RPC_HTTP=0.0.0.0:8645 \
    TANDEM_RPC_WS=0.0.0.0:8646 \
    TANDEM_OPS_LISTEN=0.0.0.0:9645
EXPOSE 30645 8645 8646 9645
VOLUME /var/lib/tandem
WORKDIR /var/lib/tandem
USER tandem

ENTRYPOINT ["tandem"]
CMD ["start"]
