# Builds the lockmark image from a clone. docs/containers.md explains how to run it.
#
#   docker build -f deploy/package/Dockerfile -t lockmark .
#
# To skip the compilation, add --build-context package=FOLDER, where FOLDER contains the .deb for
# Debian 12 and the image's architecture.
FROM mambaorg/micromamba:2 AS conda
COPY deploy/toolchain /tmp/
RUN /tmp/toolchain /tmp/root

FROM scratch AS toolchain
COPY --from=conda /tmp/root /

FROM debian:12 AS build
COPY --from=toolchain /opt /opt
COPY --from=toolchain /usr/local/bin /usr/local/bin
WORKDIR /lockmark
COPY . .
# git for the revision, which results carry. Its version does not matter.
# hadolint ignore=DL3008
RUN apt-get update \
 && apt-get install -y --no-install-recommends git ca-certificates \
 && git config --global --add safe.directory /lockmark \
 && deploy/package/build deb

FROM scratch AS package
COPY --from=build /lockmark/build/package/*.deb /

FROM debian:12-slim
# The Debian packages of the servers that local: targets can start.
ARG SERVERS="redis-server"
COPY --from=package /*.deb /tmp/
# The runs folder must exist in the image, or a volume mounted there would belong to root.
# hadolint ignore=DL3008,SC2086
RUN apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends \
      ca-certificates $SERVERS /tmp/*.deb libsasl2-modules libsasl2-modules-gssapi-mit \
 && rm -rf /var/lib/apt/lists/* /tmp/*.deb \
 && useradd --uid 10001 --create-home lockmark \
 && install -d -o lockmark -g lockmark /home/lockmark/runs \
 && lockmark --version
USER 10001
WORKDIR /home/lockmark
ENTRYPOINT ["lockmark"]
CMD ["--help"]
