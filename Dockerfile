# The image for Kubernetes: docker build -t ghcr.io/kaas-rs/kaas:0.1.0 .
# For several platforms at once: docker buildx build --platform linux/amd64,linux/arm64 …
#
# `make image` sets BINARY=built and so takes the programs that it has compiled, with nothing to download.
ARG BINARY=compiled

FROM --platform=$BUILDPLATFORM golang:1.26 AS compiled
ARG TARGETOS
ARG TARGETARCH
# What kaas --version prints.
ARG VERSION
ARG COMMIT
WORKDIR /src
COPY . .
RUN GOOS=$TARGETOS GOARCH=$TARGETARCH scripts/build-static.sh /out

FROM scratch AS built
ARG TARGETARCH
COPY bin/linux-$TARGETARCH/ /out/

FROM $BINARY AS binary

# tools/release builds the same image without an engine: change both.
FROM scratch
COPY --from=binary /out/kaas /out/kaas-operator /out/kaas-log /
COPY --from=binary --chown=65532:0 /out/writable/ /
ENV PATH=/
EXPOSE 9092
# A number, because Kubernetes cannot tell from a name that it is not root.
USER 65532
ENTRYPOINT ["/kaas"]
