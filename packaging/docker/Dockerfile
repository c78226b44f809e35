# Tandem's Debian packages as an image; docs/operate/services.md explains it.  The context is a checkout, or the
# folder in which `make deb` has left the packages:
#
#     docker build -t tandem -f packaging/docker/Dockerfile .
FROM debian:12-slim AS base

FROM base AS packages
# A checkout fetches its GCC, Python and Node.js with it, and nvcc for the CUDA kernels.
COPY --from=mambaorg/micromamba:2 /bin/micromamba /usr/local/bin/
COPY . /src
RUN mkdir /packages && cd /src && if [ -f meson.build ]; then \
      apt-get update && apt-get install -y --no-install-recommends make git ca-certificates \
      && { [ "$(uname -m)" != x86_64 ] || tools/compilers.sh nvcc; } && make deb && cd build/deb; \
    fi && mv tandem*.deb /packages

FROM base
COPY --from=packages /packages/ /tmp/
# By number, since Kubernetes' runAsNonRoot cannot judge a name.
RUN groupadd --system --gid 999 tandem \
 && useradd --system --uid 999 --gid 999 --home-dir /var/lib/tandem --shell /usr/sbin/nologin tandem \
 && apt-get update \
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
USER 999:999

ENTRYPOINT ["tandem"]
CMD ["start"]
