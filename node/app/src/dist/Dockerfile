# In the directory of the archive, node/target after a build:
#   docker build -t marmot -f PATH/TO/Dockerfile --build-arg RELEASE=1.3.0-linux-amd64 .
FROM debian:bookworm-slim
# Remote snapshot stores need rclone, TLS needs the CAs, and the health check needs curl.
# hadolint ignore=DL3008
RUN apt-get update \
 && apt-get install -y --no-install-recommends ca-certificates curl rclone \
 && rm -rf /var/lib/apt/lists/*
ARG RELEASE
ADD marmot-${RELEASE}.tar.gz /opt/
# A new named volume takes the owner of the directory on which it is mounted.
RUN ln -s /opt/marmot/bin/marmot /usr/bin/marmot && marmot --version \
 && useradd --uid 1000 --user-group --create-home marmot \
 && install -d -o 1000 -g 1000 /data
ENV LANG=C.UTF-8
WORKDIR /data
# Run Marmot and the application as the same user, with the database on a shared volume.
USER 1000:1000
EXPOSE 8610 6010
STOPSIGNAL SIGTERM
# Healthy means that the application may use the file, with or without a quorum.
HEALTHCHECK --interval=5s --timeout=5s --start-period=1h CMD ["curl", "-fsS", "--noproxy", "*", "http://localhost:6010/usable"]
ENTRYPOINT ["marmot"]
CMD ["run"]
