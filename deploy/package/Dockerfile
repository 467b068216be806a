# Build and run a lockmark image from a clone:
#
#   docker build -f deploy/package/Dockerfile -t lockmark .
#   docker run --rm lockmark run contended --on local:redis
#   docker run --rm --network host --user "$(id -u)" -v "$PWD/runs:/home/lockmark/runs" lockmark \
#     table --on redis://127.0.0.1:6379
#
# The image includes Redis. For other local servers, pass their Debian package names, for example
# --build-arg SERVERS="redis-server etcd-server". docs/local-servers.md lists the packages.
FROM debian:12 AS build
WORKDIR /lockmark
COPY . .
# git for the revision, which results carry. Its version does not matter.
# hadolint ignore=DL3008
RUN apt-get update \
 && apt-get install -y --no-install-recommends git ca-certificates \
 && git config --global --add safe.directory /lockmark \
 && deploy/package/build deb

FROM debian:12-slim
ARG SERVERS="redis-server"
COPY --from=build /lockmark/build/package/*.deb /tmp/
# The names of packages are words.
# hadolint ignore=DL3008,SC2086
RUN apt-get update \
 && apt-get install -y --no-install-recommends ca-certificates $SERVERS /tmp/*.deb \
      libsasl2-modules libsasl2-modules-gssapi-mit \
 && rm -rf /var/lib/apt/lists/* /tmp/*.deb \
 && useradd --uid 10001 --create-home lockmark
USER 10001
WORKDIR /home/lockmark
ENTRYPOINT ["lockmark"]
CMD ["--help"]
