# docker build -t marmot --build-arg RELEASE=1.0.0-linux-amd64 .
FROM debian:bookworm-slim
ARG RELEASE
ADD marmot-${RELEASE}.tar.gz /opt/
RUN ln -s /opt/marmot/bin/marmot /usr/bin/marmot && marmot --version
# Run Marmot and the application as the same user, with the database on a shared volume.
USER 1000:1000
EXPOSE 8610 6010
STOPSIGNAL SIGTERM
HEALTHCHECK --interval=10s --timeout=5s --start-period=60s CMD ["marmot", "status"]
ENTRYPOINT ["marmot"]
CMD ["run"]
