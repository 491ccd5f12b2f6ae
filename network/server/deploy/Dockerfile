# Build the image in the root of the repository:
#
#   docker build --file network/server/deploy/Dockerfile --tag quorumlab .
#
# Mount the configuration at /conf/zoo.cfg, and a volume that the user 1000 can write to at /data. The
# configuration needs dataDir=/data, and the volume a file myid with the server's number.
FROM golang:1.27 AS build
WORKDIR /source
COPY . .
RUN CGO_ENABLED=0 go build -trimpath -tags nomutants -o /quorumlab ./tui/command/quorumlab-server

FROM debian:stable-slim
COPY --from=build /quorumlab /usr/local/bin/quorumlab
RUN install -d -o 1000 -g 1000 -m 700 /data
USER 1000:1000
VOLUME /data
EXPOSE 2181 2888 8080
CMD ["quorumlab", "serve", "--config", "/conf/zoo.cfg"]
