# Two stages: Maven builds the same content as for an archive, with its own Java runtime, and the image gets that.

FROM maven:3.9-eclipse-temurin-25 AS build
WORKDIR /src
# What Maven fetches stays in a cache of the builder, not in a layer: a changed pom fetches only what is new.
COPY . .
RUN --mount=type=cache,target=/root/.m2 \
    mvn -B -q -Dmaven.test.skip -Dmanual.skip -Djdeb.skip -Pdist -pl dist -am package

FROM debian:12-slim
RUN groupadd --gid 10001 kv \
    && useradd --uid 10001 --gid kv --no-create-home --home-dir /data --shell /usr/sbin/nologin kv \
    # Owned in the image, so that a new named volume is owned too.
    && install -d -o kv -g kv /data /certs /secret
COPY --from=build /src/dist/target/raftkv-*/raftkv-*/ /opt/raftkv/
ENV PATH=/opt/raftkv/bin:$PATH
# Here, since what this prepares holds for one place of the jars.
RUN make-archives
USER kv
WORKDIR /data
ENV KV_DATA_DIR=/data KV_LOG_TO=console
VOLUME /data
EXPOSE 9001 9002 9003
# Reads a file that the node writes each second, without Java. A start may replay a long log first.
HEALTHCHECK --interval=5s --timeout=5s --retries=3 --start-period=120s CMD ["kv-server", "health"]
# No ENTRYPOINT: `docker run IMAGE kv-cli ...` works as well. The launcher execs java, which is PID 1.
CMD ["kv-server"]
