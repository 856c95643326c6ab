# The image for Kubernetes: docker build -t REGISTRY/kaas:0.1.0 .
# For several platforms at once: docker buildx build --platform linux/amd64,linux/arm64 …
#
# BINARY=built takes the programs from bin/linux-ARCH instead of compiling them. Without BuildKit, it
# also needs --build-arg TARGETARCH=ARCH.
ARG BINARY=compiled

# Without BuildKit, Docker sets no platform arguments, and builds every stage whether it is used or not.
FROM --platform=${BUILDPLATFORM:-linux} golang:1.27 AS compiled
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
# A pattern may match nothing, if COPY has another source.
COPY scripts/build-static.sh bin/linu[x]-$TARGETARCH /out/

FROM $BINARY AS binary

# `make image` builds only this stage, from programs that it has compiled.
# tools/release builds the same image without an engine: change both.
FROM scratch
COPY --from=binary /out/kaas /out/kaas-operator /out/kaas-log /
COPY --from=binary --chown=65532:0 /out/writable/ /
ENV PATH=/
EXPOSE 9092
# A number, because Kubernetes cannot tell from a name that it is not root.
USER 65532
ENTRYPOINT ["/kaas"]
