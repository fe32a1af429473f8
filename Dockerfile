# The first stage builds the distribution, with its bundled JRE; the second copies it into a minimal image.

FROM maven:3.10-eclipse-temurin-25 AS build
WORKDIR /src
# Maven's repository is a build cache, not a layer, so a changed pom downloads only the new dependencies.
COPY . .
RUN --mount=type=cache,target=/root/.m2 \
    mvn -B -T 2 -Dmaven.test.skip -Dmaven.source.skip -Dmaven.javadoc.skip -Dmanual.skip -Djdeb.skip \
        -Darchive.format=dir -Pdist -pl dist -am package

FROM debian:12-slim
RUN groupadd --gid 10001 kv \
    && useradd --uid 10001 --gid kv --no-create-home --home-dir /data --shell /usr/sbin/nologin kv \
    # A new named volume inherits the ownership of its mount point.
    && install -d -o kv -g kv /data /certs /secret /archive
COPY --from=build /src/dist/target/raftkv-*/raftkv-*/ /opt/raftkv/
ENV PATH=/opt/raftkv/bin:$PATH
# Does nothing unless the builder has changed the time stamps.
RUN make-archives --if-missing
USER kv
WORKDIR /data
ENV KV_DATA_DIR=/data KV_LOG_TO=console
VOLUME /data
EXPOSE 9001 9002 9003
# Reads the node's health file without starting a JVM. The start period allows for a long WAL replay.
HEALTHCHECK --interval=5s --timeout=5s --retries=3 --start-period=120s CMD ["kv-server", "health"]
# No ENTRYPOINT, so that `docker run IMAGE kv-cli ...` works too. The launcher execs java, which becomes PID 1.
CMD ["kv-server"]
