# An image with all tools, which by default runs one node. See docs/reference/containers.md.
#   docker build -f Containerfile -t localhost/hypertools .
ARG SWIFT_IMAGE=swift:6.3-bookworm
ARG BASE_IMAGE=debian:bookworm-slim
# A .tar.gz of scripts/package, in this folder or in .build/packages. With it, nothing is compiled.
ARG ARCHIVE=""

FROM ${SWIFT_IMAGE} AS package
WORKDIR /source
COPY scripts/setup scripts/
RUN scripts/setup --build-only
COPY . .
RUN scripts/package /packages

FROM ${BASE_IMAGE} AS package-given
ARG ARCHIVE
COPY ${ARCHIVE} /packages/

FROM package${ARCHIVE:+-given} AS installed
WORKDIR /unpacked
RUN tar --strip-components=1 -xf /packages/*.tar.gz && ./install.sh /installed

FROM ${BASE_IMAGE}
# curl is the health check, and brings libcurl, libssl and libcrypto, which the tools load when they need them.
# The group gets no name, so that secrets may be open to it: see docs/reference/access.md.
# A new volume gets the owner of the folder on which it is mounted.
RUN apt-get update && apt-get install -y --no-install-recommends ca-certificates curl && rm -rf /var/lib/apt/lists/* \
  && echo 'hypertools:*:9737:9737::/data:/bin/sh' >>/etc/passwd && install -d -o 9737 -g 9737 /data /backups
# --encoding loads glibc's conversion tables, which libc6 brings. A base image that was stripped of them stops the build.
RUN iconv -f CP932 -t UTF-8 /dev/null
COPY --from=installed /installed /usr/local
ENV HOME=/data HYPERTOOLS_STORE=/data/store
USER 9737:9737
WORKDIR /data
VOLUME /data
EXPOSE 8080
HEALTHCHECK --interval=10s --timeout=5s --start-period=5m CMD ["curl", "-fsS", "--noproxy", "*", "http://127.0.0.1:8080/ready"]
CMD ["registry-admin", "run", "--drives", "--http", "0.0.0.0:8080"]
