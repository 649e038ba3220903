# docker build -f deploy/container/Dockerfile -t skv .
FROM --platform=$BUILDPLATFORM mcr.microsoft.com/dotnet/sdk:11.0 AS build
ARG TARGETARCH
WORKDIR /source
COPY global.json .editorconfig ./
COPY src src
# Without analyzers, so that a new rule in a newer SDK image cannot break this build.
RUN dotnet publish -c Release -a $TARGETARCH -p:RunAnalyzers=false src/ShardedKv.Cli -o /opt/skv

FROM mcr.microsoft.com/dotnet/aspnet:11.0
COPY --from=build /opt/skv /opt/skv
COPY hocon/container.conf /etc/skv/node.conf
# APP_UID is the base image's non-root user. A new volume inherits the owner of the directory that it is mounted on.
RUN ln -s /opt/skv/skv /usr/local/bin/skv && install -d -o $APP_UID -g $APP_UID /var/lib/skv
# Collect garbage less often, which raises throughput in virtual machines. See deploy/skv@.service for details.
ENV DOTNET_GCgen0size=0x2000000
USER $APP_UID
VOLUME /var/lib/skv
EXPOSE 8080 9080 10080
# The node answers the check on this socket, whatever its port and TLS settings are. /dev/shm is writable even in a
# read-only container. The long start period lets a node replay its Raft log.
ENV SKV_PROBE_SOCKET=/dev/shm/skv-probe
HEALTHCHECK --interval=10s --timeout=5s --start-period=5m CMD ["skv", "probe"]
ENTRYPOINT ["skv"]
CMD ["node", "--config", "/etc/skv/node.conf"]
